package sidecar

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/lockout"
)

var guessedKey = sigv4.Credentials{AccessKeyID: "AKIAALICE", Secret: "guess"}

// newLockingWorld has a key that three wrong signatures lock, and a bucket that allows everything to any caller.
func newLockingWorld(t *testing.T) *world {
	w := newWorld(t, func(c *Config) { c.Lockout = lockout.Config{Attempts: 3, Lock: time.Minute} })
	w.key(w.user("alice", document(readAll)).Ref(), "AKIAALICE")
	public := document(`{"Effect":"Allow","Principal":"*","Action":"s3:*","Resource":"*"}`)
	w.store.Write(iam.Change{Bucket: &iam.Bucket{Name: "bucket", Account: iam.FirstAccount, Policy: public}})
	w.caughtUp(w.auth)
	return w
}

// askPresigned sends method to a URL that is presigned for signedMethod.
func (w *world) askPresigned(c sigv4.Credentials, signedMethod, method string) Decision {
	r, err := http.NewRequest(signedMethod, "http://s3.example/bucket/x", nil)
	if err != nil {
		w.t.Fatal(err)
	}
	if err := sigv4.Presign(r, c, "us-east-1", sigv4.S3, 60, iam.At(w.now())); err != nil {
		w.t.Fatal(err)
	}
	return w.ask(w.auth, sigv4.Credentials{}, method, r.URL.RequestURI())
}

func TestPreflightsAreDeniedAndLockNoKey(t *testing.T) {
	t.Parallel()
	w := newLockingWorld(t)
	for range 4 {
		w.want(w.askPresigned(cred("AKIAALICE"), "PUT", "OPTIONS"), iam.AccessDenied)
	}
	w.want(w.askPresigned(cred("AKIAALICE"), "PUT", "PUT"), "")
}

func TestAPreflightDoesNotHelpToGuessASecret(t *testing.T) {
	t.Parallel()
	w := newLockingWorld(t)
	for _, c := range []sigv4.Credentials{cred("AKIAALICE"), guessedKey, cred("AKIAUNKNOWN")} {
		if d := w.askPresigned(c, "OPTIONS", "OPTIONS"); d.Message() != "Access Denied" || d.Principal != "" {
			t.Errorf("the secret %q gets %q as %q, want an anonymous denial", c.Secret, d.Message(), d.Principal)
		}
	}
	w.want(w.ask(w.auth, cred("AKIAALICE"), "OPTIONS", "/bucket/x?tagging"), iam.AccessDenied)
	for range 3 { // a signature in a header is verified, so it counts; a preflight does not reset the count
		w.want(w.ask(w.auth, guessedKey, "OPTIONS", "/bucket/x"), iam.SignatureDoesNotMatch)
		w.askPresigned(guessedKey, "PUT", "OPTIONS")
	}
	if d := w.ask(w.auth, cred("AKIAALICE"), "GET", "/bucket/x"); !strings.HasPrefix(d.Message(), "Too many requests with a wrong signature") {
		t.Errorf("the key is not locked: %q", d.Message())
	}
}
