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

func newOIDCMap(a *app) *cobra.Command {
	return a.changeMapping(v1.MapGroup, "mapped", "to", &cobra.Command{
		Use:   "map URL VALUE --group NAME",
		Short: "Make the SSO users whose token has a value members of a group",
		Long: `Make the SSO users whose token has a value members of a group. They have the policies of the role
and of all their mapped groups, and any Deny wins.

If the role does not exist, it is created without policies, and admits only users with a mapped
value. The trust policy of an existing role is not changed. Users whose last sign-in did not record
the claim are suspended until they sign in with it.`,
		Example: `  doorward oidc map https://login.example.com /proj-a --group proj-a
  doorward oidc map https://login.example.com readonly --group readers --claim policy`,
	})
}

func newOIDCUnmap(a *app) *cobra.Command {
	return a.changeMapping(v1.UnmapGroup, "unmapped", "from", &cobra.Command{
		Use:     "unmap URL VALUE --group NAME",
		Short:   "Remove a mapping, and with it the memberships of its SSO users",
		Long:    "Remove a mapping. Its SSO users lose the permissions of the group, and its Deny statements no longer apply to them.",
		Example: `  doorward oidc unmap https://login.example.com /proj-a --group proj-a`,
	})
}

// changeMapping adds the flags and the action that map and unmap share.
func (a *app) changeMapping(route v1.Call[v1.MappingChange, v1.MappingResult], verb, preposition string, cmd *cobra.Command) *cobra.Command {
	var change v1.MappingChange
	var group string
	var yes bool
	cmd.RunE = a.call(func(ctx context.Context, c *client.Client, args []string) error {
		if group == "" {
			return withHint(errors.New("--group is missing"), "Name a group that `doorward group list` shows.")
		}
		change.Provider, change.Value = args[0], args[1]
		if !change.DryRun && !yes {
			trial := change
			trial.DryRun = true
			preview, _, err := client.Do(ctx, c, route, trial, v1.GroupName.Is(group))
			if err == nil && preview.Suspended > 0 {
				a.say("Users that this change suspends: %s", formatSuspended(preview))
				if !a.isTerminal() {
					return withHint(errors.New("nothing was changed"), "A token needs every claim that its role maps. To suspend these users, add --yes.")
				}
				err = a.promptYesNo(ctx, "Suspend them? [y/N] ", "nothing was changed")
			}
			if err != nil {
				return err
			}
		}
		result, meta, err := client.Do(ctx, c, route, change, v1.GroupName.Is(group))
		if err != nil {
			return err
		}
		role := change.Role
		if result.RoleCreated {
			role += " (new)"
		}
		if change.DryRun {
			return a.record(result, field{"Role", role}, field{"Users to suspend", formatSuspended(result)})
		}
		if result.Suspended > 0 {
			a.say("Users that this change has suspended: %s", formatSuspended(result))
		}
		return a.done(meta, nil, verb, group, "%s %q %s group %s in role %s", verb, change.Value, preposition, group, role)
	})
	flags := cmd.Flags()
	flags.StringVar(&group, "group", "", "`NAME` of the group in the store")
	flags.StringVar(&change.Claim, "claim", v1.DefaultMappedClaim, "`NAME` of the claim that has the value")
	flags.StringVar(&change.Role, "role", v1.DefaultMappedRole, "`NAME` of the role that the users sign in with")
	flags.BoolVar(&change.DryRun, "dry-run", false, "show the users that would be suspended, and change nothing")
	flags.BoolVarP(&yes, "yes", "y", false, "do not ask before suspending users")
	return cmd
}

func formatSuspended(r v1.MappingResult) string {
	if len(r.SuspendedUsers) == 0 {
		return fmt.Sprint(r.Suspended)
	}
	return fmt.Sprintf("%d, including %s", r.Suspended, strings.Join(r.SuspendedUsers, ", "))
}

func formatMappings(all []v1.SSOMapping) string {
	return strings.Join(names(all, func(m v1.SSOMapping) string {
		return fmt.Sprintf("%s=%q of %s in role %s", m.Claim, m.Value, m.Provider, m.Role)
	}), ", ")
}

func mappingFields(all []v1.SSOMapping) (fields []field) {
	for _, m := range all {
		fields = append(fields, field{"Group " + m.Group, fmt.Sprintf("%s=%q in role %s", m.Claim, m.Value, m.Role)})
	}
	return fields
}
