package sidecar

import (
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
)

// TestAListOfObjectsIsOneRefusal deletes many objects at once, which must not push out what else was refused.
func TestAListOfObjectsIsOneRefusal(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	alice := w.user("alice", document(readAll))
	w.key(alice.Ref(), "AKIAALICE")
	w.caughtUp(w.auth)
	for _, row := range []struct {
		objects int
		reason  string
	}{
		{1000, "no identity policy allows; 999 more objects of this request were denied"}, {1, "no identity policy allows"},
	} {
		body := []byte("<Delete>" + strings.Repeat("<Object><Key>a/b</Key></Object>", row.objects) + "</Delete>")
		q := w.signed(cred("AKIAALICE"), "POST", "/bucket?delete")
		q.Body, q.HasBody, q.BodyHash = body, true, sigv4.HashBody(body)
		before, denied := len(w.auth.Refusals(1<<20)), 0
		var d Decision
		w.auth.AuthorizeObjects(t.Context(), q, &d, func(d *Decision) {
			if !d.Allowed() {
				denied++
			}
		})
		all := w.auth.Refusals(1 << 20)
		if denied != row.objects || len(all) != before+1 || all[0].Reason != row.reason || all[0].Resource != "arn:aws:s3:::bucket/a/b" || !all[0].NoAllow {
			t.Errorf("%d objects refused in %d rows: %+v", denied, len(all)-before, all[0])
		}
	}
}
