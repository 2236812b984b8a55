package cli

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
)

func newPolicyUnused(a *app) *cobra.Command {
	var days int
	var narrow bool
	cmd := &cobra.Command{
		Use:   "unused [POLICY]",
		Short: "List unused permissions, or print a policy without them",
		Long:  "List the actions that policies, including inline and built-in policies, allow but that no principal of your account with the policy used within a period. With --narrow, print the policy without those actions, for you to review and save.",
		Example: `  doorward policy unused
  doorward policy unused uploads --days 180
  doorward policy unused uploads --narrow > uploads.json`,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 && !narrow {
				return nil
			}
			return exactly("POLICY")(cmd, args)
		},
		RunE: a.call(func(ctx context.Context, c *client.Client, args []string) error {
			unused, err := c.UnusedAccess(ctx, optional(args), days)
			if err != nil {
				return err
			}
			a.warnIncomplete(&unused, days)
			if narrow {
				return a.printNarrowed(args[0], unused.Policies)
			}
			t := &table{
				header:    []string{"POLICY", "HOLDERS", "UNUSED ACTION", "LAST USED", "USED ACTIONS", "INLINE POLICY OF"},
				csvHeader: []string{"POLICY", "HOLDERS", "ACTION", "LAST USED", "IN USE", "INLINE OF"},
			}
			for _, p := range unused.Policies {
				name := nameUnused(&p, unused.Policies)
				for _, entry := range p.Actions {
					t.add(name, strconv.Itoa(p.Holders), entry.Action, orDash(entry.LastUsed), orDash(strings.Join(entry.Used, " ")), orDash(p.User+p.Group+p.Role))
				}
			}
			return a.list(unused, t)
		}),
	}
	cmd.Flags().IntVar(&days, "days", 90, "`NUMBER` of days without use, at most 365")
	cmd.Flags().BoolVar(&narrow, "narrow", false, "print the policy without the unused actions")
	return cmd
}

// nameUnused returns the name of a policy, or the ARN of a built-in policy whose name a listed policy of the account has too.
func nameUnused(p *v1.UnusedPolicy, all []v1.UnusedPolicy) string {
	isNamesake := func(other v1.UnusedPolicy) bool {
		return other.ARN != "" && other.ARN != p.ARN && strings.EqualFold(other.Policy, p.Policy)
	}
	if p.Builtin && slices.ContainsFunc(all, isNamesake) {
		return string(p.ARN)
	}
	return p.Policy
}

// warnIncomplete warns if the usage data is incomplete, because a listed action may then be in use.
func (a *app) warnIncomplete(u *v1.Unused, days int) {
	if u.Complete {
		return
	}
	a.say("Usage data for the last %d days is incomplete: recording started at %s.", days, u.Since)
	if len(u.SilentNodes) > 0 {
		a.say("These nodes did not report their usage: %s.", strings.Join(u.SilentNodes, ", "))
	}
}

func (a *app) printNarrowed(policy string, unused []v1.UnusedPolicy) error {
	switch {
	case len(unused) == 0:
		return withHint(fmt.Errorf("policy %s has no unused actions, or is not attached to any principal", policy), "See `doorward policy holders %s`.", policy)
	case unused[0].People:
		return withHint(fmt.Errorf("LDAP users have the policy %s, and their usage data for this period is incomplete", policy), "List the policy's LDAP attachments with `doorward ldap list`, or choose a shorter period with `--days`.")
	case unused[0].Document == "" && unused[0].ARN == "":
		return withHint(fmt.Errorf("no action that the inline policy %s allows was used", policy), "Delete it with `aws iam delete-user-policy`, or the equivalent command for a group or role.")
	case unused[0].Document == "" && unused[0].Builtin:
		return withHint(fmt.Errorf("no action that the built-in policy %s allows was used", policy), "Detach it from the principals that `doorward policy holders %s` lists.", policy)
	case unused[0].Document == "":
		return withHint(fmt.Errorf("no action that policy %s allows was used", policy), "Detach and delete it with `doorward policy delete %s --cascade`.", policy)
	}
	return a.text(unused[0].Document)
}
