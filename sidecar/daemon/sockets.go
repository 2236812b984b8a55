package daemon

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"net"
	"net/http"

	"github.com/doorward/doorward/internal/service"
	"github.com/doorward/doorward/sidecar"
	"github.com/doorward/doorward/sidecar/frontend"
)

// Sockets are where S3 servers ask an authorizer. Those that are nil are not served.
type Sockets struct {
	Frames  net.Listener // of sidecar/protocol, a unix socket
	HTTP    net.Listener // of proxies, webhooks, health and metrics, on loopback
	Metrics net.Listener // of health and metrics, for other hosts

	MaxConnections int64 // at HTTP, before questions are refused; zero: maxConnections

	Server   sidecar.ServerConfig
	Frontend frontend.Config
	Log      *slog.Logger
}

// maxConnections is the default for Sockets.MaxConnections. A proxy has one connection for each request
// that it asks about at the moment, so there are as many only while requests come faster than they
// are answered. It leaves room beside the requests that wait for the store, of which sidecar.Config
// allows half as many: unknown access keys keep nobody else out.
const maxConnections = 8192

// Open serves all sockets until the part is stopped or one of them fails; the others
// stop then too. What has been read is answered first.
func (s Sockets) Open(a *sidecar.Authorizer) *service.Part {
	var serve []func(context.Context) error
	if s.Frames != nil {
		server := sidecar.NewServer(s.Server, a)
		serve = append(serve, func(ctx context.Context) error { return server.Serve(ctx, s.Frames) })
	}
	if s.HTTP != nil {
		open := new(service.Connections)
		most := cmp.Or(s.MaxConnections, maxConnections)
		s.Frontend.Busy = func() bool { return open.Open() > most }
		server := s.overHTTP(frontend.New(s.Frontend, a))
		serve = append(serve, func(ctx context.Context) error { return service.ServeHTTP(ctx, server, s.HTTP, open) })
	}
	if s.Metrics != nil {
		server := s.overHTTP(frontend.Health(a, s.Frontend.Ready, s.Frontend.Metrics))
		serve = append(serve, func(ctx context.Context) error { return service.ServeHTTP(ctx, server, s.Metrics, nil) })
	}
	return service.Start("doors", func(ctx context.Context) error { return together(ctx, serve) })
}

func (s Sockets) overHTTP(handler http.Handler) *http.Server {
	server := service.NewServer(handler, s.Log)
	server.MaxHeaderBytes = 64 << 10
	return server
}

// Close closes sockets that were never served.
func (s Sockets) Close() error {
	var failed error
	for _, l := range []net.Listener{s.Frames, s.HTTP, s.Metrics} {
		if l != nil {
			failed = errors.Join(failed, l.Close())
		}
	}
	return failed
}

// together runs functions until the first ends, and then the others.
func together(ctx context.Context, run []func(context.Context) error) error {
	ctx, cancel := context.WithCancel(ctx)
	ended := make(chan error, len(run))
	for _, one := range run {
		// Ended by cancel.
		go func() { ended <- one(ctx) }()
	}
	var failed error
	for range run {
		err := <-ended
		cancel()
		if !errors.Is(err, context.Canceled) {
			failed = errors.Join(failed, err)
		}
	}
	cancel()
	return failed
}
