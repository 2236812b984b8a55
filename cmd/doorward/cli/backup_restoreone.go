package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/cluster"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/wire"
	backupitem "github.com/doorward/doorward/iam/wire/backup"
)

// restoreOne restores one item from a backup into a running store.
type restoreOne struct {
	name       string
	check, yes bool

	allowUnauthenticated bool
}

func (r *restoreOne) add(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringVar(&r.name, "only", "", "restore only `KIND/NAME` into the running store: user/alice, group/staff, role/backup, policy/reports or bucket/photos")
	f.BoolVar(&r.check, "check", false, "with --only: only show what would be done")
	f.BoolVarP(&r.yes, "yes", "y", false, "with --only: skip the confirmation prompt")
	f.BoolVar(&r.allowUnauthenticated, "allow-unauthenticated", false, "accept a backup that has no MAC or, with --only, whose encryption key the store no longer has")
}

// restoreWords has no hint, because the remedy depends on the conflict, whose text names it.
var restoreWords = revertWords{question: "Restore it? [y/N] ", done: "restored"}

func (r *restoreOne) run(ctx context.Context, a *app, keys *backupKeys, path string) error {
	if kind, name, _ := strings.Cut(r.name, "/"); name == "" || !slices.Contains(backupitem.Kinds, kind) {
		return withHint(fmt.Errorf("--only %s is not a record that can be restored individually", r.name), "Use %s/NAME.", strings.Join(backupitem.Kinds, "/NAME, "))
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
	request, err := r.extract(s, caller.Account)
	if err != nil {
		return err
	}
	a.say("The backup contains the state as of %s.", s.Header.Time.ISO())
	return a.revertRecords(ctx, func(dryRun bool) (v1.Undone, client.Meta, error) {
		request.DryRun = dryRun
		return client.Do(ctx, c, v1.Restore, request)
	}, r.check, r.yes, restoreWords)
}

// extract returns the records of the item with their MAC, which only the node can verify.
func (r *restoreOne) extract(s *wire.Snapshot, account iam.AccountID) (v1.BackupRecords, error) {
	records, err := backupitem.Records(s.View, s.Header.Time, account, r.name)
	if err != nil {
		return v1.BackupRecords{}, err
	}
	request := v1.BackupRecords{ClusterID: s.Header.Cluster, Of: r.name, Records: records}
	switch {
	case s.Header.HasMAC():
		request.MAC, request.AllowUnauthenticated = backupitem.FindMAC(s, records), r.allowUnauthenticated
		if request.MAC == nil {
			return request, withHint(fmt.Errorf("the backup was altered after it was saved: none of its MACs matches %s", r.name), "Restore from another backup.")
		}
	case !r.allowUnauthenticated:
		return request, errNoMAC
	}
	return request, nil
}
