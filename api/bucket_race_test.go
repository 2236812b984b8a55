package api

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/doorward/doorward/iam"
)

// bucketStep sends one step of a gateway's request for the bucket photos. It can run in the middle of another step.
func (w *world) bucketStep(c credentials, method, attempt, state string) answer {
	w.t.Helper()
	defer func(sent http.Header) { w.sent = sent }(w.sent)
	w.sent = http.Header{"X-Doorward-Attempt": {attempt}, stateHeader: {state}}
	return w.s3(c, method, "/photos", "")
}

// beforeEachCommand runs others before each command that others does not propose itself.
func (w *world) beforeEachCommand(others func()) {
	w.amid(func() {
		others()
		w.beforeEachCommand(others)
	})
}

func TestParallelCreationsOfOneBucketSucceed(t *testing.T) {
	t.Parallel()
	w := newBucketWorld(t)
	bob := w.tenant("bob", allow("s3:*", "*"))
	w.beforeEachCommand(func() { w.want(w.bucketStep(bob, "PUT", fmt.Sprint(w.store.index), ""), 200, "") })
	w.want(w.bucketStep(bob, "PUT", "mine", ""), 200, "")
	w.want(w.bucketStep(bob, "PUT", "mine", "created"), 200, "")
	if b, ok := w.store.View().Bucket("photos"); !ok || b.Account != "111111111111" {
		t.Errorf("the record is %+v", b)
	}
}

func TestNewSessionsDoNotStopTheCreationOfABucket(t *testing.T) {
	t.Parallel()
	w := newBucketWorld(t)
	alice := w.user("alice", allow("s3:*", "*"))
	w.loadWithSessions()
	w.want(w.bucketStep(alice, "PUT", "mine", ""), 200, "")
}

func TestACreationOverwritesOnlyAnotherCreation(t *testing.T) {
	t.Parallel()
	const tenant = "111111111111"
	for name, row := range map[string]struct {
		change iam.Command
		want   iam.Bucket
	}{
		"the bucket changes tenants": {iam.PutBucket{Bucket: iam.Bucket{Name: "photos", Account: account}}, iam.Bucket{Account: account}},
		"the bucket gets a policy": {
			iam.PutBucket{Bucket: iam.Bucket{Name: "photos", Account: tenant, Policy: publicRead}}, iam.Bucket{Account: tenant, Policy: publicRead},
		},
	} {
		for _, state := range []string{"", "created"} {
			w := newBucketWorld(t)
			bob := w.tenant("bob", allow("s3:*", "*"))
			w.want(w.bucketStep(bob, "PUT", "first", ""), 200, "")
			w.amid(func() { w.propose(row.change) })
			w.bucketStep(bob, "PUT", "second", state)
			if b, _ := w.store.View().Bucket("photos"); b.Account != row.want.Account || b.Policy != row.want.Policy {
				t.Errorf("%s during the step %q: the record is %+v", name, state, b)
			}
		}
	}
}

func TestARollbackOrDeletionKeepsTheRecordOfAConcurrentCreation(t *testing.T) {
	t.Parallel()
	for name, row := range map[string]struct{ method, firstState, lastState string }{
		"a rollback": {"PUT", "", "refused"},
		"a deletion": {"DELETE", "missing", "absent"},
	} {
		for _, isOvertaken := range []bool{false, true} {
			w := newBucketWorld(t)
			bob := w.tenant("bob", allow("s3:*", "*"))
			w.want(w.bucketStep(bob, "PUT", "earlier", ""), 200, "")
			w.bucketStep(bob, row.method, "mine", row.firstState)
			if isOvertaken {
				w.amid(func() { w.want(w.bucketStep(bob, "PUT", "later", ""), 200, "") })
			}
			a := w.bucketStep(bob, row.method, "mine", row.lastState)
			if _, isRecorded := w.store.View().Bucket("photos"); a.status >= 300 || isRecorded != isOvertaken {
				t.Errorf("%s, overtaken %v: status %d, recorded %v", name, isOvertaken, a.status, isRecorded)
			}
		}
	}
}
