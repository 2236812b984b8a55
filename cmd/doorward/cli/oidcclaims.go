package cli

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
)

func newOIDCMFA(a *app) *cobra.Command {
	var trust v1.ProviderMFA
	var off bool
	cmd := &cobra.Command{
		Use:   "mfa URL",
		Short: "Trust an identity provider for multi-factor authentication (MFA)",
		Long: `Trust an identity provider for multi-factor authentication (MFA). In new sessions, the condition
key aws:MultiFactorAuthPresent is then true if the token's claim amr has one of the methods.`,
		Example: `  doorward oidc mfa https://login.example.com
  doorward oidc mfa https://login.example.com --method otp --method hwk
  doorward oidc mfa https://login.example.com --off`,
		RunE: func(cmd *cobra.Command, args []string) error {
			c, p, err := a.findProvider(cmd, args[0])
			if err != nil {
				return err
			}
			result := "is trusted for MFA if the claim amr has " + strings.Join(trust.Methods, " or ")
			if off {
				trust.Methods, result = []string{}, "is not trusted for MFA"
			}
			meta, err := client.Change(cmd.Context(), c, v1.SetProviderMFA, trust, v1.ProviderARN.Is(string(p.ARN)))
			return a.done(meta, err, "updated", p.URL, "identity provider %s %s", p.URL, result)
		},
	}
	cmd.Flags().StringArrayVar(&trust.Methods, "method", []string{"mfa"}, "`VALUE` of the claim amr that counts as MFA; may be repeated")
	cmd.Flags().BoolVar(&off, "off", false, "stop trusting this provider for MFA")
	cmd.MarkFlagsMutuallyExclusive("method", "off")
	return cmd
}

func newOIDCPOSIX(a *app) *cobra.Command {
	var source v1.POSIXSource
	var off bool
	cmd := &cobra.Command{
		Use:   "posix URL --uids RANGE",
		Short: "Take the POSIX IDs of SSO users from the tokens of an identity provider",
		Long: `Take the POSIX IDs of SSO users from the tokens of an identity provider, from their next sign-in
on. A user whose IDs are outside the ranges gets none. Only the store's operator can run this command.`,
		Example: `  doorward oidc posix https://login.example.com --uids 10000-59999 --gids 100-59999
  doorward oidc posix https://login.example.com --off`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if !off && source.UIDs == "" {
				return withHint(errors.New("--uids is missing"), "Specify the user IDs that the provider can assign, such as --uids 10000-59999.")
			}
			c, p, err := a.findProvider(cmd, args[0])
			if err != nil {
				return err
			}
			provider := v1.ProviderARN.Is(string(p.ARN))
			if off {
				meta, err := client.Change(cmd.Context(), c, v1.DeleteProviderPOSIX, v1.None{}, provider)
				return a.done(meta, err, "updated", p.URL, "identity provider %s supplies no POSIX IDs", p.URL)
			}
			meta, err := client.Change(cmd.Context(), c, v1.SetProviderPOSIX, source, provider)
			return a.done(meta, err, "updated", p.URL, "identity provider %s supplies POSIX IDs", p.URL)
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&source.UIDs, "uids", "", "`RANGE` of allowed user IDs, such as 10000-59999")
	flags.StringVar(&source.GIDs, "gids", "", "`RANGE` of allowed group IDs (default: the same as --uids)")
	flags.StringVar(&source.UIDClaim, "uid-claim", "", "`CLAIM` with the user ID (default: uidNumber)")
	flags.StringVar(&source.GIDClaim, "gid-claim", "", "`CLAIM` with the group ID (default: gidNumber)")
	flags.BoolVar(&off, "off", false, "stop taking POSIX IDs from this provider")
	for _, name := range []string{"uids", "gids", "uid-claim", "gid-claim"} {
		cmd.MarkFlagsMutuallyExclusive(name, "off")
	}
	return cmd
}

func formatPOSIXSource(s *v1.POSIXSource) string {
	if s == nil {
		return ""
	}
	return fmt.Sprintf("%s in %s, %s in %s", s.UIDClaim, s.UIDs, s.GIDClaim, s.GIDs)
}
