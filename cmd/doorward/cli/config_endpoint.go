package cli

import (
	"github.com/spf13/cobra"

	"github.com/doorward/doorward/cmd/doorward/server"
)

func newConfigEndpoint(a *app) *cobra.Command {
	var flags serverFlags
	cmd := &cobra.Command{
		Use:   "endpoint",
		Short: "Print the endpoint at which commands on this host reach its node",
		Long: `Print the endpoint at which commands on this host reach its node, for --endpoint or
DOORWARD_ENDPOINT. The nightly backup job finds the store in this way.

With TLS, the endpoint ends with the SHA-256 fingerprint of the node's certificate. Commands
then accept only that certificate, and need neither its host name nor a CA bundle. Such an
endpoint works until the certificate is renewed, and only with doorward.`,
		Example: `  doorward config endpoint --config /etc/doorward/server.yaml`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			loaded, err := flags.load(a, cmd)
			if err != nil {
				return err
			}
			endpoint, err := server.LocalEndpoint(&loaded.Server)
			if err != nil {
				return err
			}
			if a.output != outputTable {
				return a.record(struct {
					Endpoint string `json:"endpoint"`
				}{endpoint}, field{"Endpoint", endpoint})
			}
			return a.text(endpoint)
		},
	}
	flags.add(a, cmd)
	return cmd
}
