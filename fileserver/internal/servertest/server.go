// Package servertest runs a file server in a test, and has the conformance suite that every mode must pass.
package servertest

import (
	"context"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/doorward/doorward/fileserver"
	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/internal/wait"
)

// The access key of every server of a test.
const (
	AccessKey = "key"
	Secret    = "secret"
)

// Must ends the test if err is not nil.
func Must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// NewSocket returns an unused path that is short enough for a socket.
func NewSocket(t testing.TB) string {
	dir, err := os.MkdirTemp("", "s3")
	Must(t, err)
	t.Cleanup(func() { os.RemoveAll(dir) })
	return filepath.Join(dir, "s")
}

// NewConfig returns the configuration of a server at a socket.
func NewConfig(socket string) fileserver.Config {
	return fileserver.Config{Address: socket, SocketMode: 0o600, AccessKey: AccessKey, Secret: Secret}
}

// watchedExpiry calls onEnd after each expiry of uploads.
type watchedExpiry struct {
	fileserver.Backend
	onEnd func()
}

func (w watchedExpiry) ExpireUploads(ctx context.Context, cutoff time.Time) {
	w.Backend.ExpireUploads(ctx, cutoff)
	w.onEnd()
}

// Serve serves files until stop is called or the test ends. It returns after the server's first expiry of uploads, because an expiry
// that the test starts would skip the bucket at which that one is.
func Serve(t testing.TB, files fileserver.Backend, config fileserver.Config) (c *Client, stop func()) {
	t.Helper()
	config.Log = NewLogger(t.Output())
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	expired := make(chan struct{})
	go func() {
		ended <- fileserver.Serve(ctx, watchedExpiry{files, sync.OnceFunc(func() { close(expired) })}, config)
	}()
	Await(t, config.Address, ended)
	<-expired
	c = NewClient(t, config.Address)
	stop = sync.OnceFunc(func() {
		c.CloseConnections()
		cancel()
		Must(t, <-ended)
	})
	t.Cleanup(stop)
	return c, stop
}

// Await returns when a server accepts connections. ended receives the server's result.
func Await(t testing.TB, socket string, ended <-chan error) {
	t.Helper()
	wait.For(t, func() error {
		if len(ended) > 0 {
			t.Fatalf("the server did not start: %v", <-ended)
		}
		conn, err := net.Dial("unix", socket)
		if err != nil {
			return err
		}
		return conn.Close()
	})
}

// RequireRoot skips a test that mounts file systems or acts as other users.
func RequireRoot(t testing.TB) {
	t.Helper()
	tier.CI(t) // root cannot do that in a container, where `make test` has to pass
	if os.Geteuid() != 0 {
		t.Skip("NOT TESTED: only root can mount file systems and act as other users")
	}
}

// NewLogger returns a logger with the format of the server.
func NewLogger(w io.Writer) *slog.Logger { return slog.New(slog.NewTextHandler(w, nil)) }
