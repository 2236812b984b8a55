package api

import (
	"testing"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/iam"
)

func (w *world) join(token string) {
	w.propose(iam.TakeEnrolment{ID: token, Hash: make([]byte, 32), Name: "s3-1", Key: make([]byte, 32)})
}

func TestDeletingAnUnusedTokenRemovesNoHost(t *testing.T) {
	t.Parallel()
	for name, row := range map[string]struct {
		before       func(*world)
		query, code  string
		status       int
		stillPresent bool
	}{
		"an unused token is deleted":               {func(*world) {}, "?unused=true", "", 200, false},
		"a host has joined":                        {func(w *world) { w.join("TOKEN") }, "?unused=true", "DeleteConflict", 409, true},
		"a host joins during the deletion":         {func(w *world) { w.amid(func() { w.join("TOKEN") }) }, "?unused=true", "DeleteConflict", 409, true},
		"without the parameter, a host is removed": {func(w *world) { w.join("TOKEN") }, "", "", 200, false},
		"the token is gone": {
			func(w *world) { w.propose(iam.DeleteEnrolment{ID: "TOKEN"}) }, "?unused=true", "NoSuchEntity", 404, false,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorldAs(t, call.Config{Cluster: tokens{}})
			w.mustJSON(w.root, "POST", "/v1/cluster/tokens", `{"kind":"sidecar"}`)
			row.before(w)
			w.want(w.json(w.root, "DELETE", "/v1/cluster/tokens/TOKEN"+row.query, ""), row.status, row.code)
			if _, isPresent := w.store.View().Enrolment("TOKEN"); isPresent != row.stillPresent {
				t.Errorf("the token is present: %v", isPresent)
			}
		})
	}
}

func TestTheAuditLogNamesARemovedHost(t *testing.T) {
	t.Parallel()
	w, dir := audited(t)
	w.server.node.Cluster = &numberedTokens{}
	w.mustJSON(w.root, "POST", "/v1/cluster/tokens", `{"kind":"sidecar"}`)
	w.mustJSON(w.root, "POST", "/v1/cluster/tokens", `{"kind":"sidecar"}`)
	w.join("TOKEN1")
	for token, want := range map[string]string{"TOKEN1": "s3-1", "TOKEN2": ""} {
		w.mustJSON(w.root, "DELETE", "/v1/cluster/tokens/"+token, "")
		records := w.recorded(dir)
		if got := records[len(records)-1].Parameters["RemovedHost"]; got != want {
			t.Errorf("%s: the removed host is %q, want %q", token, got, want)
		}
	}
	page := w.mustJSON(w.root, "GET", "/v1/audit?search=removed&show=changes", "")
	if changes, _ := page["changes"].([]any); len(changes) != 2 {
		t.Errorf("a search for removals finds %v", page)
	}
}
