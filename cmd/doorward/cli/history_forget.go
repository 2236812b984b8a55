package cli

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
)

func newForget(a *app) *cobra.Command {
	var check, yes bool
	cmd := &cobra.Command{
		Use:   "forget KIND/NAME",
		Short: "Permanently remove a deleted user or account from the history of every node",
		Long: `Remove a deleted user or account from the history: all changes to it, and its name in the
changes that it made to other records. The removed changes can no longer be viewed or
undone. Nodes that are down apply the removal when they return. The command reports what
remains in backups and the audit log.`,
		Example: `  doorward history forget user/alice
  doorward history forget account/123456789012`,
		RunE: a.call(func(ctx context.Context, c *client.Client, args []string) error {
			return a.forget(ctx, c, args[0], check, yes)
		}),
	}
	cmd.Flags().BoolVar(&check, "check", false, "only show what would be removed")
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "skip the confirmation prompt")
	return cmd
}

func (a *app) forget(ctx context.Context, c *client.Client, of string, check, yes bool) error {
	plan, _, err := client.Do(ctx, c, v1.Forget, v1.ToForget{Of: of, DryRun: true})
	if err != nil {
		return err
	}
	if check || !yes && a.isTerminal() {
		a.say("%d changes were made by %s or to it.", plan.Changes, of)
	}
	if !check {
		if err := a.confirm(ctx, yes, "Remove them permanently? [y/N] ", "nothing was removed"); err != nil {
			return err
		}
		if plan, _, err = client.Do(ctx, c, v1.Forget, v1.ToForget{Of: of, DryRun: false}); err != nil {
			return err
		}
	}
	if a.output == outputJSON {
		return a.json(plan)
	}
	if !check {
		a.say("%s was removed from the history (%d changes)", of, plan.Changes)
	}
	for _, line := range plan.Stays {
		a.say("%s", line)
	}
	return nil
}
