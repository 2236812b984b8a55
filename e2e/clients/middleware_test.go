package clients_test

import (
	"crypto/tls"
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"

	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/middleware"
	"github.com/doorward/doorward/middleware/middlewaretest"
)

// travelThroughMiddleware sends clients to gofakes3, whose middleware queries a sidecar's socket.
func travelThroughMiddleware(t *testing.T, name string, hasTLS bool, only ...string) {
	t.Parallel()
	config := middleware.Config{Store: inside.IAM, Socket: serveSocket(t)}
	s3 := &http.Server{Handler: gofakes3.New(s3mem.New()).Server()}
	listener, url := middlewaretest.Listen(t)
	front := httptest.NewUnstartedServer(nil) // only for its certificate and its client
	t.Cleanup(front.Close)
	where := inside
	where.name, where.Dir = name, t.TempDir()
	if hasTLS {
		front.EnableHTTP2 = true
		front.TLS = &tls.Config{NextProtos: []string{"h2", "http/1.1"}}
		front.StartTLS()
		s3.TLSConfig, url = front.TLS.Clone(), "https://"+listener.Addr().String()
		where.Authority = filepath.Join(where.Dir, "ca.pem")
		if err := os.WriteFile(where.Authority, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: front.Certificate().Raw}), 0o600); err != nil {
			t.Fatal(err)
		}
	} else {
		front.Start()
	}
	middlewaretest.Serve(t, s3, listener, config)
	where.S3 = url
	travel(t, where, server{files: true, turns: true, isBasic: true, lacksPartCopy: true, only: only, client: front.Client()})
}

func TestBoto3ThroughTheMiddleware(t *testing.T) {
	travelThroughMiddleware(t, "middleware-boto3", true, "boto3")
}

func TestRoundTripsThroughTheMiddleware(t *testing.T) {
	tier.Long(t, tier.Clients)
	t.Run("plain", func(t *testing.T) { travelThroughMiddleware(t, "middleware-plain", false) })
	t.Run("TLS", func(t *testing.T) {
		travelThroughMiddleware(t, "middleware-tls", true, "awscli", "rclone", "restic", "sdk")
	})
}
