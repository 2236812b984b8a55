package cli

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/printable"
)

// warnOfExpiringKey warns once that the signing key expires soon, with a remedy that its owner is allowed to apply.
func (a *app) warnOfExpiringKey(c *client.Client, at string) {
	if a.warned {
		return
	}
	a.warned = true
	warning := fmt.Sprintf("The access key %s expires at %s.", a.signer, at)
	if caller := findCaller(a.ctx, c); !caller.IsShortLived { // such a key is meant to expire
		warning += " " + adviseRenewal(caller, a.signer.AccessKeyID)
	}
	a.say("%s", warning)
}

func adviseRenewal(caller *v1.Caller, key string) string {
	isServiceAccount := caller.Kind == iam.KindServiceAccount.String()
	switch user := printable.ShellWord(caller.User); {
	case caller.User == "", caller.SecretExpires == nil:
		return "Replace it before then."
	case isServiceAccount && *caller.SecretExpires:
		return fmt.Sprintf("As the user %s, replace its secret with `doorward service-account rotate %s`.", user, printable.ShellWord(key))
	case isServiceAccount:
		return fmt.Sprintf("As the user %s, extend it with `doorward service-account update %s --expires 90d`.", user, printable.ShellWord(key))
	case !*caller.SecretExpires:
		return "It cannot create a key that lasts longer. Ask an administrator for a new key."
	case string(caller.SecretKeyID) == key && hasPermission(caller, "iam:ChangePassword"):
		return fmt.Sprintf("Replace its secret with `doorward user secret %s --generate`.", user)
	case hasPermission(caller, "iam:CreateAccessKey"):
		return "Replace it with `doorward access-key rotate`."
	}
	return "You are not allowed to replace it. Ask an administrator for a new key, or for the policy self-service."
}

// adviseServiceAccounts returns the hint for a command on the caller's own service accounts, or "" if the usual one applies.
func (a *app) adviseServiceAccounts(cmd *cobra.Command, failed *client.Error) string {
	switch {
	case !cmd.HasParent(), cmd.Parent().Name() != "service-account", cmd.Flags().Changed("user"), cmd.Flags().Changed("all"):
	case failed.Code == iam.LimitExceeded && failed.Reason != iam.ReasonPolicyTooLarge:
		return "Find an unused one with `doorward service-account list`, and run `doorward service-account delete ACCESS-KEY-ID`. Only the operator can raise the limit."
	case failed.Code == iam.AccessDenied && a.signer.SessionToken != "" && cmd.Flags().NArg() == 0:
		return "Unset AWS_SESSION_TOKEN, and set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY to your user's own key. With SSO or LDAP, use the --profile of your login."
	}
	return ""
}
