package middleware

import (
	"context"
	"net"
	"net/http"
	"path/filepath"
	"runtime"
	"sync/atomic"
	"testing"

	"github.com/doorward/doorward/internal/service"
	"github.com/doorward/doorward/sidecar"
)

type countingListener struct {
	net.Listener
	accepted atomic.Int32
}

func (l *countingListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err == nil {
		l.accepted.Add(1)
	}
	return conn, err
}

func TestConnectionsToTheSidecarGrowWithTheCores(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(0))
	s := startSite(t, true)
	s.config.Authorizer = nil
	for cores, want := range map[int]int32{4: 2, 20: 5} {
		runtime.GOMAXPROCS(cores)
		s.config.Socket = filepath.Join(t.TempDir(), "s")
		socket, err := sidecar.Socket{Path: s.config.Socket, Group: -1}.Listen()
		must(t, err)
		listener := &countingListener{Listener: socket}
		server := service.Start("socket", func(ctx context.Context) error {
			return sidecar.NewServer(sidecar.DefaultServerConfig(), s.authorizer).Serve(ctx, listener)
		})
		s.url = s.serve(s.objects).URL
		for range 2 * cores {
			s.expect(s.newRequest(s.Root, "HEAD /docs", ""), http.StatusOK)
		}
		if got := listener.accepted.Load(); got != want {
			t.Errorf("%d connections with %d cores, want %d", got, cores, want)
		}
		must(t, server.Stop())
	}
}
