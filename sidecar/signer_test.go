package sidecar

import (
	"encoding/hex"
	"testing"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
)

// attestWithoutToken returns a valid signature as an S3 server that does not forward session tokens reports it.
func (w *world) attestWithoutToken(c sigv4.Credentials) *sigv4.Attestation {
	day := w.now().Format("20060102")
	key := []byte("AWS4" + c.Secret)
	for _, part := range []string{day, "us-east-1", "s3", "aws4_request"} {
		key = hmacSHA256(key, part)
	}
	text := "AWS4-HMAC-SHA256\n" + w.now().Format("20060102T150405Z") + "\n" + day + "/us-east-1/s3/aws4_request\n" + hex.EncodeToString(make([]byte, 32))
	return &sigv4.Attestation{AccessKeyID: c.AccessKeyID, StringToSign: text, Signature: hex.EncodeToString(hmacSHA256(key, text)), Payload: sigv4.UnsignedPayload}
}

func TestSignerAcceptsOnlyAValidSessionWithoutItsToken(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	alice := w.user("alice")
	disabled := *w.user("bob")
	disabled.Status = iam.Inactive
	w.store.Write(iam.Change{User: &disabled})
	expire := func(s *iam.Session) { s.Expires = iam.At(noon.Add(-time.Second)) }
	replaceUser := func(s *iam.Session) { s.ParentID = "AIDAFORMER" }
	rows := map[string]struct {
		session    sigv4.Credentials
		isAccepted bool
	}{
		"a valid session":                {w.session(alice, "ASIAVALID"), true},
		"an expired session":             {w.session(alice, "ASIAEXPIRED", expire), false},
		"the session of a disabled user": {w.session(&disabled, "ASIADISABLED"), false},
		"the session of a replaced user": {w.session(alice, "ASIAREPLACED", replaceUser), false},
	}
	w.caughtUp(w.auth)
	for name, row := range rows {
		var d Decision
		if err := w.auth.Signer(t.Context(), w.attestWithoutToken(row.session), &d); (err == nil) != row.isAccepted {
			t.Errorf("%s: got %v, want accepted: %v", name, err, row.isAccepted)
		}
	}
}
