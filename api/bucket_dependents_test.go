package api

import (
	"encoding/hex"
	"fmt"
	"slices"
	"testing"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

// newLinkedWorld has links to the buckets photos and photos2, a service account for photos, and approvers for both buckets.
func newLinkedWorld(t *testing.T, links int) *world {
	w := newWorldAs(t, call.Config{S3: "https://s3.example.org", Endpoints: []string{"s3.example.org"}})
	w.changeSettings(`{"service_accounts":1000}`)
	sharer := w.user("sharer", allow("*", "*"))
	for n := range links {
		w.want(w.link(sharer, fmt.Sprint("s3://photos/", n), 3600), 200, "")
	}
	w.want(w.link(sharer, "s3://photos2/a", 3600), 200, "")
	w.mustJSON(sharer, "POST", "/v1/service-accounts", fmt.Sprintf(`{"policy":%q}`, allow("s3:GetObject", "arn:aws:s3:::photos/*")))
	for _, place := range []string{`"photos"`, `"photos","prefix":"a/"`, `"photos2"`} {
		w.mustJSON(w.root, "PUT", "/v1/approvers", `{"users":["sharer"],"bucket":`+place+`}`)
	}
	return w
}

// wantDependents checks the buckets of the remaining service accounts and approvers.
func (w *world) wantDependents(want ...string) {
	w.t.Helper()
	var got []string
	for s := range w.store.View().ServiceAccounts("") {
		got = append(got, fmt.Sprint("link ", s.IsLink(), " ", policy.LinkedBucket(s.Policy)))
	}
	for a := range w.store.View().ApproversIn(account, "") {
		got = append(got, "approvers "+a.Bucket)
	}
	if got = slices.Compact(slices.Sorted(slices.Values(got))); !slices.Equal(got, want) {
		w.t.Errorf("got %q, want %q", got, want)
	}
}

var (
	allDependents   = []string{"approvers photos", "approvers photos2", "link false photos", "link true photos", "link true photos2"}
	otherDependents = []string{"approvers photos2", "link false photos", "link true photos2"}
)

func TestLinksAndApproversAreDeletedWithTheirBucket(t *testing.T) {
	t.Parallel()
	for name, row := range map[string]struct {
		links      int
		isRecorded bool
		state      string
	}{
		"a bucket without a record":      {1, false, "deleted"},
		"a retry after the deletion":     {1, false, "missing"},
		"a bucket with a record":         {1, true, "deleted"},
		"more than one log entry's work": {300, true, "deleted"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newLinkedWorld(t, row.links)
			if row.isRecorded {
				w.want(w.s3(w.root, "PUT", "/photos", ""), 200, "")
			}
			deleter := w.user("deleter", allow("s3:DeleteBucket", "arn:aws:s3:::photos"))
			if a := w.bucketStep(deleter, "DELETE", "1", row.state); a.status >= 300 {
				t.Fatal(a.body)
			}
			w.wantDependents(otherDependents...)
		})
	}
}

func TestOnlyAnAuthorizedDeletionAtAGatewayDeletesLinks(t *testing.T) {
	t.Parallel()
	w := newLinkedWorld(t, 1)
	witness := hex.EncodeToString([]byte(aGateway))
	w.direct(w.user("other", allow("s3:DeleteBucket", "arn:aws:s3:::photos2")), "DELETE", "/photos", "deleted", witness)
	w.direct(w.tenant("tenant", allow("*", "*")), "DELETE", "/photos", "deleted", witness)
	w.direct(w.root, "DELETE", "/photos", "deleted", "")
	w.direct(w.root, "DELETE", "/photos", "", witness)
	w.wantDependents(allDependents...)
}

func TestABucketDeletionSurvivesAConcurrentlyDeletedLink(t *testing.T) {
	t.Parallel()
	w := newLinkedWorld(t, 2)
	w.amid(func() {
		for s := range w.store.View().ServiceAccounts("") {
			if s.IsLink() && policy.LinkedBucket(s.Policy) == "photos" {
				w.propose(iam.DeleteServiceAccount{ServiceAccount: s.Ref()})
				return
			}
		}
	})
	w.want(w.bucketStep(w.root, "DELETE", "1", "deleted"), 204, "")
	w.wantDependents(otherDependents...)
}

func TestOnlyAnAuthorizedDeletionForgetsTheSizeOfABucket(t *testing.T) {
	t.Parallel()
	var forgotten []string
	w := newWorldAs(t, call.Config{ForgetStored: func(bucket string) { forgotten = append(forgotten, bucket) }})
	witness := hex.EncodeToString([]byte(aGateway))
	w.direct(w.tenant("tenant", allow("*", "*")), "DELETE", "/foreign", "deleted", witness)
	w.direct(w.root, "DELETE", "/unwitnessed", "deleted", "")
	w.direct(w.root, "DELETE", "/photos", "deleted", witness)
	if !slices.Equal(forgotten, []string{"photos"}) {
		t.Errorf("the sizes of %q were forgotten", forgotten)
	}
}
