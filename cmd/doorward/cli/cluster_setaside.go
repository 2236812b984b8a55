package cli

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/doorward/doorward/cluster/changes"
	"github.com/doorward/doorward/cmd/doorward/setup"
)

func newSetAside(a *app) *cobra.Command {
	var flags serverFlags
	cmd := &cobra.Command{
		Use:   "set-aside",
		Short: "Move the store of a stopped node aside, so that the node can join as a new one",
		Long: `Move the store of a stopped node into a folder former-TIME in its data directory. Nothing is
deleted, and the files that the settings name stay. After a restore on one node, run this
on each other node before it starts. Start that node without the setting init, which would
create a new store.`,
		Example: `  doorward cluster set-aside --config /etc/doorward/server.yaml`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			loaded, err := flags.load(a, cmd)
			if err != nil {
				return err
			}
			aside, err := setup.SetStoreAside(&loaded.Server, flags.file)
			if err == nil && aside == "" {
				dir, _ := filepath.Abs(loaded.Data) // it is only shown
				a.say("Warning: %s has no store, so nothing was changed. Check the setting data.", dir)
			}
			a.sayAside(aside)
			return err
		},
	}
	flags.add(a, cmd)
	return cmd
}

func (a *app) sayAside(folder string) {
	if folder == "" {
		return
	}
	a.say("The former store is in %s.", folder)
	dir := filepath.Dir(folder)
	earlier, _ := fs.Glob(os.DirFS(dir), changes.AsidePrefix+"*") // the pattern is valid
	if len(earlier) > 1 {
		a.say("If a restore was interrupted, the original store is in an earlier folder. %s has %s.", dir, strings.Join(earlier, ", "))
	}
}
