package cli

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// Until the floor is 21: a node of the previous release cannot list the matches.
func TestSCIMShowWorksAtANodeOfThePreviousRelease(t *testing.T) {
	t.Parallel()
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("X-Amzn-RequestId", "1")
		w.Header().Set("Content-Type", "application/json")
		if r.URL.Query().Has("show") {
			w.WriteHeader(http.StatusBadRequest)
			fmt.Fprint(w, `{"error":{"code":"InvalidQueryParameter","message":"The parameter show is not supported by the call."}}`)
			return
		}
		fmt.Fprint(w, `{"url":"/scim/v2","enabled":true,"users":7,"matched":1}`)
	}))
	t.Cleanup(node.Close)
	env := map[string]string{"AWS_ACCESS_KEY_ID": "AKIAEXAMPLE", "AWS_SECRET_ACCESS_KEY": "secret", "HOME": t.TempDir()}
	var out, notes strings.Builder
	code := Main(t.Context(), Process{
		Args: []string{"--endpoint", node.URL, "scim", "show"}, Out: &out, Err: &notes, Getenv: func(name string) string { return env[name] },
	})
	if code != 0 || !strings.Contains(out.String(), "active") || !strings.Contains(notes.String(), "cannot list the matches") {
		t.Errorf("exit code %d: %s%s", code, &out, &notes)
	}
}
