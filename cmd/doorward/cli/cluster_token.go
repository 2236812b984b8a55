package cli

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
)

func newClusterToken(a *app) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "token",
		Short: "Manage single-use join tokens for nodes and sidecars",
		Example: `  doorward cluster token create --kind sidecar --name s3-host-1
  doorward cluster token list`,
	}
	cmd.AddCommand(newTokenCreate(a), newTokenList(a), newTokenDelete(a))
	return cmd
}

func newTokenCreate(a *app) *cobra.Command {
	var kind, name string
	var ttl time.Duration
	cmd := &cobra.Command{
		Use:   "create --kind KIND",
		Short: "Create a join token for one member, and show it once",
		Long: `Create a token that lets one node, gateway or sidecar join. It is shown only once: the store
retains only its hash. The token identifies the store's certificate authority, which the new
member uses to authenticate the store. Pass the token in a file or a variable, not on a
command line.`,
		Example: `  (umask 077; doorward cluster token create --kind node >join.token)
  doorward cluster token create --kind sidecar --name s3-host-1 --ttl 10m`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if ttl < time.Second || ttl > 7*24*time.Hour {
				return fmt.Errorf("--ttl is %v: it must be between one second and seven days", ttl)
			}
			c, err := a.client()
			if err != nil {
				return err
			}
			wanted := v1.NewJoinToken{Kind: kind, Name: name, TTL: uint32(ttl / time.Second)}
			if kind == "gateway" { // it joins as the sidecar that it contains
				wanted.Kind = "sidecar"
			}
			token, _, err := client.Do(cmd.Context(), c, v1.CreateJoinToken, wanted)
			if err != nil {
				return err
			}
			a.protectOutput()
			if a.output == outputJSON {
				return a.json(token)
			}
			if err := a.print("%s", token.Token); err != nil {
				return err
			}
			a.say("This token lets one %s join until %s, and is shown only once (id %s).", kind, token.Expires, token.ID)
			return nil
		},
	}
	cmd.Flags().StringVar(&kind, "kind", "", "`KIND` of member: node, gateway or sidecar; the last two are the same token")
	cmd.MarkFlagRequired("kind")
	cmd.Flags().StringVar(&name, "name", "", "`NAME` to assign to the member; empty: the member chooses its name")
	periodVar(cmd.Flags(), &ttl, "ttl", time.Hour, "`DURATION` for which the token is valid")
	cmd.RegisterFlagCompletionFunc("kind", cobra.FixedCompletions([]string{"node", "gateway", "sidecar"}, cobra.ShellCompDirectiveNoFileComp))
	return cmd
}

func newTokenList(a *app) *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Short:   "List the unused tokens and the members that used one",
		Example: `  doorward cluster token list`,
		RunE: a.call(func(ctx context.Context, c *client.Client, _ []string) error {
			all, err := client.Get(ctx, c, v1.ListJoinTokens)
			return rows(a, all.Tokens, err, []string{"ID", "KIND", "NAME", "STATE", "EXPIRES", "USED"}, func(token v1.JoinToken) []string {
				return []string{token.ID, token.Kind, token.Name, token.State, token.Expires, token.Used}
			})
		}),
	}
}

func newTokenDelete(a *app) *cobra.Command {
	return &cobra.Command{
		Use:   "delete ID",
		Short: "Delete a token, or the membership of the sidecar that used it",
		Long: `Delete an unused token. If a sidecar used it, the sidecar is disconnected within a second,
cannot connect again, and serves from memory until max_staleness is exceeded. If a node used
it, remove the node instead (doorward cluster remove). A token that belongs to no current
node of the cluster is retained as removed, and the certificate issued for it is rejected.`,
		Example: `  doorward cluster token delete 0f3b9c7tqk2m8z4d`,
		RunE: a.call(func(ctx context.Context, c *client.Client, args []string) error {
			meta, err := client.Change(ctx, c, v1.DeleteJoinToken, v1.None{}, v1.ID.Is(args[0]))
			return a.done(meta, err, "deleted", args[0], "token %s deleted", args[0])
		}),
	}
}
