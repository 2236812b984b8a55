package versitygw

import (
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/internal/wait"
	"github.com/doorward/doorward/sidecar/frontend"
)

// TestAStockGatewayTellsWhichBucketsItMade has the binary named by DOORWARD_VERSITYGW send its audit log, as
// docs/reference/buckets.md says.
func TestAStockGatewayTellsWhichBucketsItMade(t *testing.T) {
	tier.CI(t)
	binary := os.Getenv("DOORWARD_VERSITYGW")
	if binary == "" {
		t.Skip("DOORWARD_VERSITYGW names no versitygw binary")
	}
	w := newWorld(t, Config{})
	w.serve()
	audit := httptest.NewServer(frontend.New(frontend.Config{MinIOToken: "Bearer hook"}, w.auth))
	defer audit.Close()
	t.Setenv("VGW_LOG_WEBHOOK_URL", audit.URL+"/versitygw/audit?token=hook")
	url := w.gateway(binary)
	for _, step := range []struct {
		method, path string
		status       int
	}{{"PUT", "/made", 200}, {"PUT", "/made", 409}, {"PUT", "/made/object", 200}, {"DELETE", "/made/object", 204}, {"DELETE", "/made", 204}} {
		r, err := http.NewRequest(step.method, url+step.path, http.NoBody)
		if err != nil {
			t.Fatal(err)
		}
		sign(t, r, cred("root2"), sigv4.S3, "")
		response, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		response.Body.Close()
		if response.StatusCode != step.status {
			t.Errorf("%s %s: %s, want %d", step.method, step.path, response.Status, step.status)
		}
	}
	// Each entry comes by itself, in any order.
	var told []string
	wait.Until(t, "the store has both changes", func() bool {
		told = append(told, w.store.BucketsChanged()...)
		return len(told) >= 2
	})
	slices.Sort(told)
	key := string(cred("root2").AccessKeyID)
	if want := []string{key + " deleted made", key + " made made"}; !slices.Equal(told, want) {
		t.Errorf("the store hears %q, want %q", told, want)
	}
}
