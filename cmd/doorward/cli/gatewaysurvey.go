package cli

import (
	"encoding/json"
	"log/slog"

	"github.com/spf13/cobra"

	"github.com/doorward/doorward/cmd/doorward/config"
	"github.com/doorward/doorward/cmd/doorward/gateway"
)

// newGatewaySurvey returns the command that setup runs as the gateway's user: a key file can name a program, which root must not run.
func newGatewaySurvey(a *app) *cobra.Command {
	return &cobra.Command{
		Use:     "survey FILE",
		Short:   "Check that the S3 servers have the buckets on standard input",
		Example: `  doorward gateway survey /etc/doorward/gateway.yaml`,
		Hidden:  true,
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			var assigned map[string]string
			if err := json.NewDecoder(a.In).Decode(&assigned); err != nil {
				return err
			}
			loaded, err := config.LoadGateway(args[0], a.Getenv, nil)
			if err != nil {
				return err
			}
			settings, err := gateway.Settings(cmd.Context(), &loaded.Gateway, slog.New(slog.DiscardHandler))
			if err != nil {
				return err
			}
			survey, err := settings.SurveyBuckets(cmd.Context(), assigned)
			if err != nil {
				return err
			}
			line, _ := json.Marshal(survey) // cannot fail: it has only strings and a number
			return a.text(string(line) + "\n")
		},
	}
}
