package console

import (
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"

	"github.com/doorward/doorward/internal/wait"
	"github.com/doorward/doorward/middleware"
)

func TestTheFileBrowserWorksWithTheMiddleware(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	url := "http://" + listener.Addr().String()
	s := start(t, "--s3-url", url)
	s.Gateway = url
	handler, err := middleware.New(t.Context(), gofakes3.New(s3mem.New()).Server(), middleware.Config{Store: s.Endpoint, Socket: filepath.Join(s.Data, "sidecar.sock")})
	if err != nil {
		t.Fatal(err)
	}
	server := &httptest.Server{Listener: listener, Config: &http.Server{Handler: handler}}
	server.Start()
	t.Cleanup(server.Close)
	s.object(t, "PUT", "photos", "", "")
	s.object(t, "PUT", "photos/first.txt", "", "one")
	file := filepath.Join(t.TempDir(), "second.txt")
	if err := os.WriteFile(file, []byte("two"), 0o600); err != nil {
		t.Fatal(err)
	}

	b := open(t, s.Endpoint)
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("Needs attention")
	b.visit("#/buckets/photos")
	b.see("first.txt")
	b.drop(file)
	wait.Until(t, "the upload has arrived", func() bool { return strings.Contains(s.object(t, "GET", "photos", "", ""), "second.txt") })
}
