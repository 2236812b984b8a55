package gateway

import (
	"context"
	"errors"
	"log/slog"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/doorward/doorward/cmd/doorward/config"
	follow "github.com/doorward/doorward/cmd/doorward/sidecar"
	"github.com/doorward/doorward/embed"
	"github.com/doorward/doorward/gateway"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/health"
	"github.com/doorward/doorward/internal/service"
	"github.com/doorward/doorward/sidecar/client"
	"github.com/doorward/doorward/sidecar/frontend"
	"github.com/doorward/doorward/sidecar/metrics"
	"github.com/doorward/doorward/sidecar/protocol"
)

// decider authorizes requests, with the sidecar on this host or with one embedded in this process.
type decider struct {
	gateway.Sidecar
	proof    func(context.Context) (string, error) // nil for a separate sidecar
	findings func() []health.Finding
	report   func(context.Context, iam.GatewayStatus)
	counters []prometheus.Collector
	while    func(context.Context) (context.Context, context.CancelFunc) // derives a context that is canceled when the decider stops
	stop     func() error
	host     *embed.Host // nil for a separate sidecar
}

func (d *decider) checkDisk() error {
	if d.host == nil {
		return nil
	}
	return follow.CheckDisk(d.host)
}

func newDecider(ctx context.Context, s *config.Gateway, p follow.Process) (*decider, error) {
	if len(s.Nodes) == 0 {
		return newSocketDecider(s, p.Log)
	}
	return newEmbeddedDecider(ctx, s, p)
}

func newSocketDecider(s *config.Gateway, log *slog.Logger) (*decider, error) {
	asker, err := client.New(client.Config{Socket: s.Socket, Name: "doorward gateway", Connections: client.ScaleConnections()})
	if err != nil {
		return nil, err
	}
	socket := gateway.NewSocket(asker, log)
	return &decider{
		Sidecar: socket, findings: socket.Diagnose, while: context.WithCancel, stop: asker.Close,
		report: func(ctx context.Context, s iam.GatewayStatus) {
			_ = asker.ReportGateway(ctx, (*protocol.GatewayStatus)(&s)) // fails if the sidecar is older, or down, which the status shows too
		},
	}, nil
}

func newEmbeddedDecider(ctx context.Context, s *config.Gateway, p follow.Process) (*decider, error) {
	counters := metrics.New(nil)
	follower := s.Follower()
	host, err := embed.Open(ctx, follow.Embedding(&follower, p, counters, nil))
	if err != nil {
		return nil, err
	}
	counters.Of(host.Authorizer())
	counters.Certified = host.Certified
	part := service.Start("sidecar", host.Run)
	if err := follow.AwaitFirstView(ctx, host); err != nil {
		return nil, errors.Join(err, part.Stop())
	}
	return &decider{
		Sidecar: gateway.Inside{Authorizer: host.Authorizer()}, proof: host.Authorizer().GatewayProof,
		findings: func() []health.Finding { return frontend.Diagnose(host.Authorizer(), host.Ready) },
		report:   func(_ context.Context, s iam.GatewayStatus) { host.Authorizer().RecordGateway(s) },
		counters: []prometheus.Collector{counters}, while: part.While, stop: part.Stop, host: host,
	}, nil
}
