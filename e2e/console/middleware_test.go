package console

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"

	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/internal/wait"
	"github.com/doorward/doorward/middleware"
	"github.com/doorward/doorward/middleware/middlewaretest"
)

func TestTheFileBrowserWorksWithTheMiddleware(t *testing.T) {
	tier.Long(t, tier.Console)
	listener, url := middlewaretest.Listen(t)
	s := start(t, "--s3-url", url)
	s.Gateway = url
	server := &http.Server{Handler: gofakes3.New(s3mem.New()).Server()}
	middlewaretest.Serve(t, server, listener, middleware.Config{Store: s.Endpoint, Socket: filepath.Join(s.Data, "sidecar.sock")})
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
