package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/doorward/doorward/api/client"
	"github.com/doorward/doorward/api/history"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/cluster"
	"github.com/doorward/doorward/iam/wire"
)

// restoreOne restores one thing of a backup into a running store.
type restoreOne struct {
	name       string
	check, yes bool
}

func (r *restoreOne) add(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringVar(&r.name, "only", "", "restore only `KIND/NAME` into the running store: user/alice, group/staff, role/backup, policy/reports or bucket/photos")
	f.BoolVar(&r.check, "check", false, "with --only: only show what would be done")
	f.BoolVarP(&r.yes, "yes", "y", false, "with --only: do not ask")
}

var restoreWords = putBackWords{"Restore it? [y/N] ", "restored", "Restore or remove first what is in the way."}

func (r *restoreOne) run(ctx context.Context, a *app, keys *backupKeys, path string) error {
	if kind, name, _ := strings.Cut(r.name, "/"); name == "" || !slices.Contains(history.Restorable, kind) {
		return withHint(fmt.Errorf("--only %s does not name anything that can be restored by itself", r.name), "Say %s/NAME.", strings.Join(history.Restorable, "/NAME, "))
	}
	c, err := a.client()
	if err != nil {
		return err
	}
	caller, err := client.Get(ctx, c, v1.GetCaller)
	if err != nil {
		return err
	}
	plain, file, err := keys.open(a, path)
	if err != nil {
		return err
	}
	s, err := wire.ReadSnapshot(plain, cluster.SideBySide)
	file.Close()
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	records, err := history.BackupOf(s, caller.Account, r.name)
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	a.say("The backup is of %s.", s.Header.Time.ISO())
	return a.putBack(ctx, func(dryRun bool) (v1.Undone, client.Meta, error) {
		return client.Do(ctx, c, v1.Restore, v1.BackupRecords{ClusterID: s.Header.Cluster, Of: r.name, Records: records, DryRun: dryRun})
	}, r.check, r.yes, restoreWords)
}
