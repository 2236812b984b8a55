package sidecar

import (
	"testing"

	"github.com/doorward/doorward/iam"
)

func TestAnUnknownAccessKeyIsNotRecordedIfItMayBeASecret(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	alice := w.user("alice", document(readAll))
	w.key(alice.Ref(), "deleted-key")
	w.store.Write(iam.Change{AccessKey: &iam.AccessKey{ID: "disabled-key", Owner: alice.Ref(), Status: iam.Inactive}})
	w.store.Write(iam.Change{AccessKey: &iam.AccessKey{ID: "expired-key", Owner: alice.Ref(), Status: iam.Active, Expires: 1}})
	w.caughtUp(w.auth)
	w.store.Write(iam.Change{Delete: &iam.Deletion{Table: iam.TableAccessKeys, Name: "deleted-key"}})
	w.caughtUp(w.auth)
	for id, want := range map[iam.AccessKeyID]iam.AccessKeyID{
		"seven77": "seven77", "eight888": "eig...", "wJalrXUtnFEMI/K7MDENG": "wJa...",
		"0123456789ABCDEFGHIJ": "0123456789ABCDEFGHIJ", "AKIA456789aBCDEFGHIJ": "AKI...", "0123456789ABCDEFGHIJK": "012...",
		"deleted-key": "deleted-key", "disabled-key": "disabled-key", "expired-key": "expired-key",
	} {
		w.ask(w.auth, cred(string(id)), "GET", "/bucket/report")
		if got := w.auth.Refusals(1)[0].AccessKey; got != want {
			t.Errorf("a request with %s is recorded with %s", id, got)
		}
		var d Decision // as in the decision log
		if _, err := w.auth.Inspect(t.Context(), &Question{AccessKey: id}, &d); err == nil || d.AccessKey != want {
			t.Errorf("a query about %s is decided for %s: %v", id, d.AccessKey, err)
		}
		if got := w.auth.Refusals(1)[0].AccessKey; got != want {
			t.Errorf("a query about %s is recorded with %s", id, got)
		}
	}
}
