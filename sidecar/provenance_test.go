package sidecar

import (
	"testing"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar/protocol"
)

func TestOnlyAGenuineTokenIdentifiesAnEndedSession(t *testing.T) {
	t.Parallel()
	const tenant = "111111111111"
	w := newWorld(t)
	alice := w.user("alice", document(readAll))
	index := w.store.Write(iam.Change{Bucket: &iam.Bucket{Name: "theirs", Account: tenant}})
	unswept := w.session(alice, "ASIAUNSWEPT", func(s *iam.Session) { s.Expires = iam.At(noon.Add(-time.Minute)) })
	w.caughtUp(w.auth)
	absent := func(id, of iam.AccessKeyID, left time.Duration) sigv4.Credentials {
		return sigv4.Credentials{AccessKeyID: id, Secret: "x", Token: w.store.Token(of, index, iam.At(noon.Add(left)))}
	}
	for name, test := range map[string]struct {
		who      sigv4.Credentials
		isLogged bool
	}{
		"a revoked session":                  {absent("ASIAGONE", "ASIAGONE", time.Hour), true},
		"an expired session":                 {absent("ASIAGONE", "ASIAGONE", -time.Hour), true},
		"an expired session that is stored":  {unswept, true},
		"the token of another session":       {absent("ASIAINVENTED", "ASIAGONE", time.Hour), false},
		"another session's expired token":    {absent("ASIAINVENTED", "ASIAGONE", -time.Hour), false},
		"an invented token":                  {sigv4.Credentials{AccessKeyID: "ASIAGONE", Secret: "x", Token: "invented"}, false},
		"an invented key that has no tokens": {cred("AKIAINVENTED"), false},
	} {
		q := w.signed(test.who, "PUT", "/theirs/a")
		q.SourceRewritten = true
		var d Decision
		w.auth.Authorize(t.Context(), q, &d)
		got := [...]any{d.Allowed(), d.Provenance.Unpack(), string(d.BucketAccount), d.Key}
		want := [...]any{false, protocol.Credential{}, "", ""}
		if test.isLogged {
			want = [...]any{false, protocol.Credential{AccessKey: string(test.who.AccessKeyID)}, tenant, "a"}
		}
		if got != want {
			t.Errorf("%s: %+v, want %+v", name, got, want)
		}
	}
	q := w.signed(unswept, "PUT", "/bucket/a")
	q.SourceRewritten = true
	var d Decision
	w.auth.Authorize(t.Context(), q, &d)
	if c := d.Provenance.Unpack(); c.PrincipalID != string(alice.ID) {
		t.Errorf("the session's own account gets only %+v", c)
	}
}
