package cli

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/doorward/doorward/api/client"
)

func newPolicyVersions(a *app) *cobra.Command {
	return &cobra.Command{
		Use:     "versions POLICY",
		Short:   "List the versions of a managed policy, the newest first",
		Example: `  doorward policy versions reports`,
		RunE: a.call(func(ctx context.Context, c *client.Client, args []string) error {
			versions, err := withPolicyARN(ctx, a, c, args[0], c.ListPolicyVersions)
			return rows(a, versions, err, []string{"VERSION", "CREATED", "DEFAULT"}, func(v client.PolicyVersion) []string {
				return []string{v.ID, v.Created, yesNo(v.Default)}
			})
		}),
	}
}

func newPolicyRestore(a *app) *cobra.Command {
	return &cobra.Command{
		Use:   "restore POLICY VERSION",
		Short: "Restore a previous version of a managed policy as the default version",
		Long:  "Restore a previous version of a managed policy as the default version, for all principals that have the policy. No version is deleted.",
		Example: `  doorward policy versions reports
  doorward policy restore reports v2`,
		RunE: a.call(func(ctx context.Context, c *client.Client, args []string) error {
			arn, err := a.policyARN(ctx, c, args[0])
			if err != nil {
				return err
			}
			meta, err := c.SetDefaultPolicyVersion(ctx, arn, args[1])
			if err != nil {
				return withHint(err, "See `doorward policy versions %s`.", args[0])
			}
			return a.done(meta, nil, "restored", args[0], "policy %s restored to version %s", args[0], args[1])
		}),
	}
}
