package console

import (
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/doorward/doorward/bench/process"
	"github.com/doorward/doorward/internal/freeport"
	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/internal/wait"
)

func TestTheConsoleOfStandaloneUploadsAtLocalhost(t *testing.T) {
	tier.Long(t, tier.Console)
	t.Parallel()
	addresses, err := freeport.Addresses(2)
	if err != nil {
		t.Fatal(err)
	}
	s := store{Endpoint: "http://" + addresses[0], Gateway: "http://" + addresses[1], AccessKeyID: "admin", SecretAccessKey: "minioadmin"}
	server, err := process.Start(t.Context(), filepath.Join(t.TempDir(), "log"), nil, "env", "-i", "DOORWARD_ADMIN_SECRET=minioadmin", "DOORWARD_BUCKETS=app",
		"../../bin/doorward", "standalone", "--data", shortTempDir(t), "--listen", addresses[0], "--gateway", addresses[1])
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { server.Stop() })
	wait.Until(t, "the server responds", func() bool {
		response, err := http.Get(s.Endpoint + "/readyz")
		return err == nil && response.Body.Close() == nil
	})
	b := open(t, strings.Replace(s.Endpoint, "127.0.0.1", "localhost", 1))
	b.signIn("admin", "minioadmin")
	b.see("Buckets")
	b.openFolder("app", "")
	b.see("Drop files anywhere")
	b.drop(s.file(t, "results"))
	b.see("1 file uploaded")
	s.wantFiles(t, "app/text", "results")
}
