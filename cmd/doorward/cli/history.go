package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
)

func newHistory(a *app) *cobra.Command {
	q := client.HistoryQuery{}
	cmd := &cobra.Command{
		Use:   "history",
		Short: "Show the change history, with authors and previous values",
		Long: `Show the changes to users, groups, roles, policies, access keys, buckets and settings,
newest first, each with its caller and call. + marks an addition, - a removal, and ~ a
modification. For policies, the statements that differ are shown.

` + "`doorward undo`" + ` undoes a change by its number.`,
		Example: `  doorward history
  doorward history --about user/alice
  doorward history --about bucket/photos --from 2026-12-01 --to 2026-12-24`,
		RunE: a.call(func(ctx context.Context, c *client.Client, _ []string) error {
			if q.Limit < 1 {
				return withHint(fmt.Errorf("cannot show %d changes", q.Limit), "Set --lines to 1 or more.")
			}
			changes, since, err := c.History(ctx, q)
			if err != nil {
				return err
			}
			if since != "" {
				defer a.say("The history begins at %s. Older changes have exceeded the node setting history.keep_days or history.keep_mib, or were lost with a disk or in a recovery.", since)
			}
			return a.listChanges(changes)
		}),
	}
	cmd.AddCommand(newForget(a))
	f := cmd.Flags()
	f.IntVarP(&q.Limit, "lines", "n", 20, "show the newest `N` changes")
	f.StringVar(&q.About, "about", "", "only changes to `KIND/NAME`, such as user/alice, group/staff, role/backup, policy/reports, bucket/photos, account/physics or settings")
	f.StringVar(&q.From, "from", "", "only changes since a `DAY`, such as 2026-12-24, or a time, such as 2026-12-24T10:00:00Z")
	f.StringVar(&q.To, "to", "", "only changes until a `DAY` or a time")
	f.StringVar(&q.Search, "search", "", "only changes with `TEXT` in the name of the caller, the call or the changed record")
	return cmd
}

func (a *app) listChanges(changes []v1.PastChange) error {
	if a.output == outputJSON {
		return a.json(changes)
	}
	if a.output == outputCSV {
		if err := a.csv([]string{"CHANGE", "TIME", "CALLER", "CALL", "EFFECT"}); err != nil {
			return err
		}
	}
	for _, x := range changes {
		call := x.Action
		if call == "" {
			call = "automatic"
		}
		if a.output == outputTable {
			if err := a.print("%s  %s  %s: %s", x.ID, x.Time, x.Caller, call); err != nil {
				return err
			}
		}
		for _, e := range x.Effects {
			err := error(nil)
			if a.output == outputCSV {
				err = a.csv([]string{x.ID, x.Time, string(x.Caller), call, e.Lines()[0]})
			} else {
				err = a.showEffect(e)
			}
			if err != nil {
				return err
			}
		}
		if x.More > 0 && a.output == outputTable {
			a.print("  … and %d more", x.More)
		}
	}
	return nil
}

func (a *app) showEffect(e v1.Effect) error {
	for _, line := range e.Lines() {
		if err := a.print("  %s", line); err != nil {
			return err
		}
	}
	return nil
}

func newUndo(a *app) *cobra.Command {
	var check, yes, enableSecrets bool
	cmd := &cobra.Command{
		Use:   "undo CHANGE...",
		Short: "Undo changes, restoring the previous state",
		Long: `Undo changes by the numbers that ` + "`doorward history`" + ` shows, or undo all changes of one call
by its request id. Users, access keys, policies and memberships are restored as they were,
so applications keep working.

The command first shows its plan and any conflicts with later changes. On a terminal, it
prompts for confirmation. It requires the same permissions as making the changes manually.

Sessions and links that have expired or were revoked are not restored. Neither are access
keys that have since been individually deleted or disabled, or that their user has revoked.

A secret that was replaced, deleted without its user, or deleted more than 30 days ago may have
leaked. It is restored as disabled unless you pass --enable-secrets.`,
		Example: `  doorward undo 4711
  doorward undo 4711 4713 --check
  doorward undo 4712 --enable-secrets`,
		Args:   atLeastOne("CHANGE"),
		PreRun: a.allowLongCall,
		RunE: a.call(func(ctx context.Context, c *client.Client, args []string) error {
			return a.undo(ctx, c, v1.ChangesToUndo{Changes: args, EnableSecrets: enableSecrets}, check, yes)
		}),
	}
	cmd.Flags().BoolVar(&check, "check", false, "only show what would be done")
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "skip the confirmation prompt")
	cmd.Flags().BoolVar(&enableSecrets, "enable-secrets", false, "restore all secrets with their former status, not as disabled")
	return cmd
}

func (a *app) undo(ctx context.Context, c *client.Client, changes v1.ChangesToUndo, check, yes bool) error {
	return a.revertRecords(ctx, func(dryRun bool) (v1.Undone, client.Meta, error) {
		changes.DryRun = dryRun
		verb := "undoing"
		if dryRun {
			verb = "planning the undo"
		}
		defer a.showElapsed(verb)()
		return client.Do(ctx, c, v1.Undo, changes)
	}, check, yes, undoWords)
}

// revertWords holds the messages of a command that restores records to an earlier state.
type revertWords struct{ question, done, hint string }

var undoWords = revertWords{"Undo? [y/N] ", "undone", "Undo the later changes in the same command, or make the remaining changes manually."}

// revertRecords runs a call as a dry run, shows the plan, prompts for confirmation, and then runs the call.
func (a *app) revertRecords(ctx context.Context, ask func(dryRun bool) (v1.Undone, client.Meta, error), check, yes bool, words revertWords) error {
	plan, _, err := ask(true)
	if err != nil {
		return err
	}
	if a.output != outputJSON {
		for _, e := range plan.Effects {
			if err := a.showEffect(e); err != nil {
				return err
			}
		}
		if plan.More > 0 {
			a.print("  … and %d more", plan.More)
		}
	}
	for _, line := range plan.Stays {
		a.say("%s", line)
	}
	if len(plan.Disabled) > 0 {
		a.say("If the secrets have not leaked, pass --enable-secrets, or enable them afterwards.")
	}
	switch {
	case len(plan.InTheWay) > 0:
		return withHint(errors.New("nothing was "+words.done+": "+strings.Join(plan.InTheWay, " ")), "%s", words.hint)
	case len(plan.Effects) == 0 && len(plan.Stays) > 0:
		a.say("Nothing was %s, for the reasons above.", words.done)
		return nil
	case len(plan.Effects) == 0:
		a.say("Nothing to change: the records are already in their previous state.")
		return nil
	case check && a.output == outputJSON:
		return a.json(plan)
	case check:
		return nil
	}
	if err := a.confirm(ctx, yes, words.question, "nothing was "+words.done); err != nil {
		return err
	}
	done, _, err := ask(false)
	if err != nil {
		return err
	}
	if a.output == outputJSON {
		return a.json(done)
	}
	switch ids := strings.Join(done.RecordedAs, " "); len(done.RecordedAs) {
	case 0:
		a.say("%s", words.done)
	case 1:
		a.say("%s, as change %s", words.done, ids)
	default:
		a.say("%s, as changes %s", words.done, ids)
	}
	return nil
}

// printUndoHint prints one command that undoes all requests of a multi-step operation.
func (a *app) printUndoHint(requests []string) {
	if len(requests) > 1 {
		a.say("To undo all %d steps: doorward undo %s", len(requests), strings.Join(requests, " "))
	}
}
