package api

import (
	"net/http"
	"testing"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
)

func (w *world) direct(c credentials, method, path, state, proof string) answer {
	w.t.Helper()
	defer func() { w.sent = nil }()
	w.sent = http.Header{}
	for name, value := range map[string]string{stateHeader: state, witnessHeader: proof} {
		if value != "" {
			w.sent.Set(name, value)
		}
	}
	return w.send(c, sigv4.S3, method, path, "application/octet-stream", nil)
}

// TestBucketStateIsTrustedOnlyFromGateway has callers send the store what a gateway passes on: for a
// bucket that the S3 server had before the store, and one that is full.
func TestBucketStateIsTrustedOnlyFromGateway(t *testing.T) {
	t.Parallel()
	w := newBucketWorld(t)
	bob := w.tenant("bob", allow("*", "*"))
	alice, admin := w.user("alice", allow("s3:*", "*")), w.user("admin", `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["doorward:AssignBucket","s3:*"],"Resource":"*"}]}`)
	w.propose(iam.PutBucket{Bucket: iam.Bucket{Name: "full", Account: account, Policy: bucketPolicy("Deny", `{"AWS":"111111111111"}`, "s3:*")}})
	w.propose(iam.PutBucket{Bucket: iam.Bucket{Name: "bobs", Account: "111111111111"}})
	for _, step := range []struct {
		name                       string
		who                        credentials
		method, path, state, proof string
		status                     int
		recorded                   bool
	}{
		{"a tenant creates an old bucket", bob, "PUT", "/old", "", "", 403, false},
		{"with a proof that is none", bob, "PUT", "/old", "", "00ff", 403, false},
		{"with a proof that is no number", bob, "PUT", "/old", "", "a gateway", 403, false},
		{"a user of the operator does", alice, "PUT", "/old", "", "", 403, false},
		{"a user deletes a full bucket", alice, "DELETE", "/full", "", "", 403, true},
		{"a tenant deletes its own full bucket", bob, "DELETE", "/bobs", "", "", 403, true},
		{"a bucket that the server has", bob, "PUT", "/old", "exists", "", 409, false},
		{"who may assign the bucket deletes its record", admin, "DELETE", "/full", "", "", 204, false},
		{"and makes one", admin, "PUT", "/old", "", "", 200, true},
	} {
		w.pass(time.Second)
		a := w.direct(step.who, step.method, step.path, step.state, step.proof)
		if _, recorded := w.store.View().Bucket(step.path[1:]); a.status != step.status || recorded != step.recorded {
			t.Errorf("%s: %d %s, recorded %v; want %d, %v", step.name, a.status, a.body, recorded, step.status, step.recorded)
		}
	}
}
