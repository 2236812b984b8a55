package cli

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/gateway/accesslog"
)

func newBucketLogReads(a *app) *cobra.Command {
	return &cobra.Command{
		Use:   "log-reads BUCKET on|off",
		Short: "Turn the logging of a bucket's reads on or off",
		Long: `Make the gateways write the downloads and listings of a bucket to the access log, which
doorward activity searches. The setting stays if the bucket changes its owner.

A gateway also logs the reads of the buckets in its setting access_log.reads. The gateway of
doorward dev logs all reads.`,
		Example: `  doorward bucket log-reads payroll on`,
		RunE: a.call(func(ctx context.Context, c *client.Client, args []string) error {
			bucket, isOn := parseBucketName(args[0]), args[1] == "on"
			if !isOn && args[1] != "off" {
				return fmt.Errorf("%q is neither on nor off", args[1])
			}
			logged, meta, err := client.Do(ctx, c, v1.SetReadLogging, v1.ReadLogging{Enabled: &isOn}, v1.BucketName.Is(bucket))
			if !isOn {
				return a.done(meta, err, "read logging off", bucket, "bucket %s: reads are logged only by gateways that list it in access_log.reads, and by `doorward dev`", bucket)
			}
			if err := a.done(meta, err, "read logging on", bucket, "bucket %s: reads are logged since %s", bucket, logged.Since); err != nil {
				return err
			}
			a.say("%s", describeRetention(logged.KeepDays))
			return nil
		}),
	}
}

// describeRetention explains [v1.LoggedReads.KeepDays].
func describeRetention(days *int) string {
	const advice = "To retain them longer, the operator raises access_log.keep_days at each gateway."
	switch {
	case days == nil:
		return fmt.Sprintf("The log retains events for %d days, unless a gateway has recorded a longer retention. %s", accesslog.DefaultKeepDays, advice)
	case *days == 0:
		return "The log retains events without a limit, because access_log.keep_days is 0."
	}
	return fmt.Sprintf("The log retains events for %d days. %s", *days, advice)
}
