package cli

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestAuditTailWarnsOfAnIncompleteLog(t *testing.T) {
	t.Parallel()
	for _, isIncomplete := range []bool{false, true} {
		node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("X-Amzn-RequestId", "1")
			w.Header().Set("Content-Type", "application/json")
			fmt.Fprintf(w, `{"entries":[],"incomplete":%t}`, isIncomplete)
		}))
		t.Cleanup(node.Close)
		env := map[string]string{"AWS_ACCESS_KEY_ID": "AKIAEXAMPLE", "AWS_SECRET_ACCESS_KEY": "secret", "HOME": t.TempDir()}
		for _, format := range [][]string{nil, {"--output", "csv"}, {"--output", "json"}} {
			var warnings strings.Builder
			code := Main(t.Context(), Process{
				Args: append([]string{"--endpoint", node.URL, "audit", "tail"}, format...), Out: io.Discard, Err: &warnings, Getenv: func(name string) string { return env[name] },
			})
			if code != 0 || strings.Contains(warnings.String(), "audit log of this node is incomplete") != isIncomplete {
				t.Errorf("%q, incomplete %t: exit code %d: %s", format, isIncomplete, code, &warnings)
			}
		}
	}
}
