package cli

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestEveryFormatOfUsageNamesIncompletePeriods(t *testing.T) {
	t.Parallel()
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("X-Amzn-RequestId", "1")
		w.Header().Set("Content-Type", "application/json")
		io.WriteString(w, `{"usage":[],"incomplete":[{"from":"2026-05-10T00:00:00Z","to":"2026-05-10T01:00:00Z"}]}`)
	}))
	defer node.Close()
	env := map[string]string{"AWS_ACCESS_KEY_ID": "AKIAEXAMPLE", "AWS_SECRET_ACCESS_KEY": "secret", "HOME": t.TempDir()}
	for _, format := range [][]string{nil, {"--output", "csv"}, {"--output", "json"}} {
		var warnings strings.Builder
		code := Main(t.Context(), Process{
			Args: append([]string{"--endpoint", node.URL, "usage"}, format...), Out: io.Discard, Err: &warnings, Getenv: func(name string) string { return env[name] },
		})
		if code != 0 || !strings.Contains(warnings.String(), "from 2026-05-10T00:00:00Z to 2026-05-10T01:00:00Z may be incomplete") {
			t.Errorf("%q: exit code %d: %s", format, code, &warnings)
		}
	}
}
