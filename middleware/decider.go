package middleware

import (
	"context"
	"log/slog"
	"net"
	"os"
	"path/filepath"

	"github.com/doorward/doorward/gateway"
	"github.com/doorward/doorward/gateway/monitor"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar/client"
	"github.com/doorward/doorward/sidecar/protocol"
)

// decider is the sidecar or the embedded authorizer. It also passes reports on to `doorward status`.
type decider struct {
	sidecar    gateway.Sidecar
	fetchProof func(context.Context) (string, error) // nil for a sidecar
	report     func(context.Context, iam.GatewayStatus)
	close      func() error
}

func newDecider(config *Config) (*decider, error) {
	if a := config.Authorizer; a != nil {
		return &decider{
			sidecar: gateway.Inside{Authorizer: a}, fetchProof: a.GatewayProof,
			report: func(_ context.Context, s iam.GatewayStatus) { a.RecordGateway(s) },
			close:  func() error { return nil },
		}, nil
	}
	socket, err := client.New(client.Config{Socket: config.Socket, Name: "middleware", Connections: client.ScaleConnections()}) // it connects on first use
	if err != nil {
		return nil, err
	}
	return &decider{
		sidecar: gateway.NewSocket(socket, slog.Default()), close: socket.Close,
		report: func(ctx context.Context, s iam.GatewayStatus) {
			_ = socket.ReportGateway(ctx, (*protocol.GatewayStatus)(&s)) // the status shows a missing report
		},
	}, nil
}

// attach makes a gateway use the decider, and returns its monitors.
func (d *decider) attach(c *gateway.Config) monitor.Group {
	status := monitor.NewGroup(c, d.report)
	c.Sidecar, c.FetchProof, c.Observe = d.sidecar, d.fetchProof, status.Observe
	return status
}

// run runs the gateway's background tasks until ctx is done, and then disconnects from the sidecar.
func (d *decider) run(ctx context.Context, g *gateway.Gateway, status monitor.Group) error {
	monitoring := status.Start(g, program{})
	_ = g.Run(ctx) // neither has an error to report
	_ = monitoring.Stop()
	return d.close()
}

// program stands for the server in the status, because the middleware does not know its address. Unlike a process ID, the
// program's name stays the same after a restart.
type program struct{}

func (p program) Addr() net.Addr { return p }
func (program) Network() string  { return "program" }
func (program) String() string   { return filepath.Base(os.Args[0]) }
