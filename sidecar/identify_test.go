package sidecar

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
)

func TestATokenIsRejectedWithAKeyThatIsNotItsOwn(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		alice := w.user("alice", document(readAll))
		w.key(alice.Ref(), "AKIAALICE")
		session := w.session(alice, "ASIAALICE")
		w.caughtUp(w.auth)
		w.store.Stop() // neither decision needs the store
		for _, c := range []sigv4.Credentials{cred("AKIAALICE"), cred("ASIAUNKNOWN")} {
			c.Token = session.Token
			w.want(w.ask(w.auth, c, "GET", "/bucket/x"), sigv4.InvalidToken)
		}
	})
}

// A wrong signature is verified again in the newest view, because its secret may be new.
func TestAWrongSignatureStaysRejectedInANewerView(t *testing.T) {
	t.Parallel()
	for name, row := range map[string]struct {
		meanwhile func(*kept)
		want      iam.Code
	}{
		"the store is down":    {func(k *kept) { k.store.Stop() }, iam.SignatureDoesNotMatch},
		"another user changes": {func(k *kept) { k.user("bob") }, iam.SignatureDoesNotMatch},
		"the user changes":     {func(k *kept) { k.user("alice", document(readAll, writeAll)) }, iam.SignatureDoesNotMatch},
		"the key is deleted": {func(k *kept) {
			k.store.Write(iam.Change{Delete: &iam.Deletion{Table: iam.TableAccessKeys, Name: "AKIAALICE"}})
		}, sigv4.InvalidAccessKeyID},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				k := newKept(t)
				k.caughtUp(k.auth)
				k.want(k.ask(k.auth, cred("AKIAALICE"), "GET", "/bucket/x"), "")
				k.store.Hold()
				row.meanwhile(k)
				guess := sigv4.Credentials{AccessKeyID: "AKIAALICE", Secret: "guess"}
				if k.auth.AuthorizeNow(k.signed(guess, "GET", "/bucket/x"), new(Decision)) {
					t.Error("the request is decided without a query to the store")
				}
				defer time.AfterFunc(time.Second, k.store.Release).Stop()
				k.want(k.ask(k.auth, guess, "GET", "/bucket/x"), row.want)
			})
		})
	}
}
