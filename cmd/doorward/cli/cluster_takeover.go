package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/doorward/doorward/api/audit"
	"github.com/doorward/doorward/cmd/doorward/server"
)

// siteCommand is a command that the node on this host runs together with the nodes that it can reach.
type siteCommand struct {
	serverFlags
	check, yes bool
	timeout    time.Duration
}

// add makes cmd call run with the node's data directory, and adds the shared flags.
func (s *siteCommand) add(a *app, cmd *cobra.Command, run func(ctx context.Context, data string) error) *cobra.Command {
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		loaded, err := s.load(a, cmd)
		if err != nil {
			return err
		}
		if err = run(cmd.Context(), loaded.Data); errors.Is(err, server.ErrNotRunning) {
			return withHint(err, "Run this command on the host of a running node, as root or as the node's user, with the node's settings: --config FILE.")
		}
		return err
	}
	cmd.Flags().BoolVar(&s.check, "check", false, "show what would be done, and change nothing")
	cmd.Flags().BoolVar(&s.yes, "yes", false, "skip the confirmation prompt")
	cmd.Flags().DurationVar(&s.timeout, "wait-timeout", 10*time.Minute, "maximum `DURATION` to wait for the nodes")
	s.serverFlags.add(a, cmd)
	return cmd
}

// confirmAndRun prompts for confirmation and calls do. Takeover and rejoin cannot be undone, so a script must
// pass --yes.
func (s *siteCommand) confirmAndRun(ctx context.Context, a *app, question string, do func(context.Context) error) error {
	const refusal = "nothing was changed"
	switch {
	case s.check:
		return nil
	case s.yes:
	case !a.isTerminal():
		return withHint(errors.New(refusal), "Run the command in a terminal, or add --yes.")
	default:
		if err := a.promptYesNo(ctx, question+" [y/N] ", refusal); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, s.timeout)
	defer cancel()
	return do(ctx)
}

func newTakeover(a *app) *cobra.Command {
	var s siteCommand
	return s.add(a, &cobra.Command{
		Use:   "takeover",
		Short: "Continue with the surviving nodes after quorum is lost",
		Long: `Form a store from this node and all nodes that it can reach, when too many nodes are lost
for the rest to elect a leader. Run the command once, on the host of any surviving node,
while all surviving nodes are running. They continue with the longest log among them.
Changes that only the lost nodes had are missing.

Make sure that the other nodes are down and not just partitioned. Otherwise they continue as
a second store (split brain). When they return, add them with doorward cluster rejoin.`,
		Example: `  doorward cluster takeover --check --config /etc/doorward/server.yaml
  doorward cluster takeover --config /etc/doorward/server.yaml`,
	}, func(ctx context.Context, data string) error {
		t, err := server.PlanTakeover(ctx, data)
		if err != nil {
			return err
		}
		a.say("Unreachable: %s\nSurviving:   %s", nodeList(t.Lost), nodeList(t.Nodes))
		a.say("The surviving nodes have the changes up to %s. Later changes that only the unreachable nodes acknowledged are missing.", t.Until)
		err = s.confirmAndRun(ctx, a, "Are the unreachable nodes down? Take over?", func(ctx context.Context) (err error) {
			if t, err = server.TakeOver(ctx, data); err != nil {
				return err
			}
			a.say("The store accepts changes again, at %s.", nodeList(t.Nodes))
			if len(slices.DeleteFunc(slices.Clone(t.Nodes), func(m server.Member) bool { return m.NeverVotes })) < 3 {
				a.say("Warning: fewer than three nodes can vote, so writes stop if one fails. Recover the other site, add nodes, or remove peer.vote from the nodes' settings.")
			}
			a.showChecklist("that were made after " + t.Until)
			return nil
		})
		if err != nil || a.output != outputJSON {
			return err
		}
		return a.json(t)
	})
}

func newRejoin(a *app) *cobra.Command {
	var s siteCommand
	return s.add(a, &cobra.Command{
		Use:   "rejoin",
		Short: "Rejoin nodes to the store that replaced theirs",
		Long: `Join this node, and the reachable nodes of its store, to the store that replaced theirs
through a takeover, recovery or restore. Run the command once, on the host of any of these
nodes, while all of them are running. They need no join token.

The command first lists the changes that only these nodes have. Those changes are lost:
repeat them, especially revocations. Each node retains its previous log and audit log in the
folder former-DATE of its data directory until you delete the folder.`,
		Example: `  doorward cluster rejoin --check --config /etc/doorward/server.yaml
  doorward cluster rejoin --config /etc/doorward/server.yaml`,
	}, func(ctx context.Context, data string) error {
		r, err := server.PlanRejoin(ctx, data)
		if err != nil {
			return err
		}
		a.say("Another store took over at %s. These nodes will join it: %s", r.Since, nodeList(r.Nodes))
		if err := a.showLost(r); err != nil {
			return err
		}
		return s.confirmAndRun(ctx, a, "Abandon this store and join the other store?", func(ctx context.Context) error {
			joined, err := server.JoinAgain(ctx, data)
			if err == nil {
				a.say("Rejoined: %s. Nodes that can vote become voters within a minute.", nodeList(joined.Nodes))
				a.showChecklist("that only these nodes had, as listed above")
			}
			return err
		})
	})
}

// showLost lists the changes that only the replaced store has.
func (a *app) showLost(r server.Rejoin) error {
	switch {
	case a.output == outputJSON:
		return a.json(r)
	case !r.Compared:
		a.say("Cannot determine which changes only these nodes have: no common record was found in the audit logs of the two stores. Compare the logs with `doorward audit tail --show changes`.")
	case len(r.Lost) == 0:
		a.say("These nodes have no changes that the other store lacks.")
	default:
		a.say("Only these nodes have the following changes, which will be lost:")
	}
	var lost []audit.Record
	for _, e := range r.Lost {
		var call audit.Record
		if err := json.Unmarshal(e.Record, &call); err != nil {
			return fmt.Errorf("audit record: %w", err)
		}
		lost = append(lost, call)
		if err := a.print("%s  %s: %s", call.Time, call.Caller, strings.Join(callWords(&call), " ")); err != nil {
			return err
		}
	}
	if r.More > 0 {
		a.say("… and %d more, which are in the audit log of these nodes.", r.More)
	}
	a.showSwitchedBuckets(lost)
	return nil
}

// callWords returns a call's action, parameters and account from its audit record, so that the user can
// repeat the call.
func callWords(call *audit.Record) []string {
	words := []string{call.Action}
	for _, name := range slices.Sorted(maps.Keys(call.Parameters)) {
		words = append(words, name+"="+word(call.Parameters[name]))
	}
	if call.Account != "" {
		words = append(words, "in account", string(call.Account))
	}
	return words
}

func nodeList(nodes []server.Member) string {
	var all []string
	for _, m := range nodes {
		if m.Site != "" {
			m.Address += " (" + m.Site + ")"
		}
		all = append(all, m.Address)
	}
	return strings.Join(all, ", ")
}
