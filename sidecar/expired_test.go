package sidecar

import (
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
)

// TestAKeyThatHasExpiredIsToldSince, also when it is the setting key_max_age that ends it.
func TestAKeyThatHasExpiredIsToldSince(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	alice := w.user("alice", document(readAll))
	w.key(alice.Ref(), "AKIAALICE")
	age := uint32((noon.Sub(noon.Add(longAgo)) + 10*time.Second) / time.Second)
	w.store.Write(iam.Change{Settings: &iam.Settings{KeyMaxAge: age}})
	w.caughtUp(w.auth)
	w.want(w.ask(w.auth, cred("AKIAALICE"), "GET", "/bucket/a"), "")
	w.pass(20 * time.Second)
	d := w.ask(w.auth, cred("AKIAALICE"), "GET", "/bucket/a")
	w.want(d, sigv4.InvalidAccessKeyID)
	if ended := iam.At(noon.Add(10 * time.Second)).ISO(); !strings.Contains(d.Message(), "expired on "+ended) {
		t.Errorf("the client is told %q, and not that the key expired on %s", d.Message(), ended)
	}
	d = w.ask(w.auth, cred("AKIANOBODY"), "GET", "/bucket/a")
	w.want(d, sigv4.InvalidAccessKeyID)
	if strings.Contains(d.Message(), "expired") {
		t.Errorf("of a key that never was, the client is told %q", d.Message())
	}
}
