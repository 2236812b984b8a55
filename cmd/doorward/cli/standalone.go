package cli

import (
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/doorward/doorward/api/client"
	"github.com/doorward/doorward/cmd/doorward/config"
	"github.com/doorward/doorward/cmd/doorward/dev"
	"github.com/doorward/doorward/internal/debugsocket"
	"github.com/doorward/doorward/internal/service"
)

func newStandalone(a *app) *cobra.Command {
	settings := dev.Config{S3: true, UploadExpiry: 7 * 24 * time.Hour}
	cmd := &cobra.Command{
		Use:   "standalone",
		Short: "Run S3, IAM, STS and the console in one container",
		Long: `Run one store node, a gateway and the built-in S3 server, without TLS. Each start applies
these variables before it serves any client:

  DOORWARD_ADMIN_SECRET       the administrator's secret key, of at least 8 characters
  DOORWARD_ADMIN_SECRET_FILE  a file with that secret instead
  DOORWARD_ADMIN_USER         the administrator's name and access key ID (default admin)
  DOORWARD_BUCKETS            comma-separated buckets to create; none is ever deleted
  DOORWARD_DOMAIN             comma-separated host names for virtual-hosted-style requests
  DOORWARD_EXPIRE_VERSIONS    remove versions that were replaced this long ago, such as 90d
  DOORWARD_AES256_REQUESTS    the gateway's setting aes256_requests
  DOORWARD_S3_URL             S3 as browsers reach it (default http://localhost:9000)
  DOORWARD_CONSOLE_URL        the console as browsers reach it (default http://localhost:8470)
  DOORWARD_TRUSTED_PROXIES    comma-separated addresses or networks of reverse proxies

The secret is applied only when its variable has changed. A deleted administrator is then created
again, and a disabled one stays disabled. Commands in the container sign with that variable,
unless they have other credentials or another endpoint.
Multipart uploads expire after 7 days without a new part. See docs/container.md.`,
		Example: `  doorward standalone
  doorward standalone --data ./data --gateway 127.0.0.1:9000 --listen 127.0.0.1:8470`,
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			for _, line := range config.DescribeMinIOVariables(a.Environ) {
				fmt.Fprintln(a.Err, "doorward: warning:", line)
			}
			if settings.Standalone, err = config.LoadStandalone(a.Getenv, a.Environ); err != nil {
				return err
			}
			settings.Log = a.logger("warn", "text")
			settings.FindDrift = a.serverLog.Findings
			settings.Out, settings.Err = a.Out, a.serverLog
			settings.Version = buildVersion()
			defer service.IgnoreHangup(settings.Log, "")()
			ctx, stop := startDebugSocket(cmd, debugsocket.Dev, discloseFlags(cmd), settings.Log)
			defer stop()
			return dev.Run(ctx, settings)
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&settings.Dir, "data", "/data", "`DIR` of the store and the objects")
	flags.StringVar(&settings.Listen, "listen", ":8470", "`ADDRESS` of the API and the console")
	flags.StringVar(&settings.Gateway, "gateway", ":9000", "`ADDRESS` for S3 clients")
	return cmd
}

// useStandaloneAdmin returns the administrator's credentials inside the container of a standalone server. It returns notFound
// elsewhere, and if the caller has chosen an identity or a store.
func (a *app) useStandaloneAdmin(notFound error) (client.Credentials, error) {
	chosen := a.endpointFrom + a.profile + a.Getenv("AWS_PROFILE") + a.Getenv("AWS_DEFAULT_PROFILE") + a.Getenv("AWS_ACCESS_KEY_ID")
	name, secret, err := config.ReadAdmin(a.Getenv)
	if chosen != "" || errors.Is(err, config.ErrNoAdminSecret) {
		return client.Credentials{}, notFound
	}
	a.localS3 = "http://127.0.0.1:9000" // a published port does not exist in the container
	return client.Credentials{AccessKeyID: name, SecretAccessKey: secret, Source: "DOORWARD_ADMIN_SECRET"}, err
}
