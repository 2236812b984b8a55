package api

import (
	"strings"
	"testing"

	"github.com/doorward/doorward/iam"
)

func TestATenantsBucketsAreTransferredOnlyOnRequest(t *testing.T) {
	t.Parallel()
	w := newBucketWorld(t)
	w.want(w.s3(w.tenant("bob", allow("*", "*")), "PUT", "/theirs", ""), 200, "")
	for query, text := range map[string]string{"": "readonly", "?cascade=true": "readonly", "?take_buckets=true": "1 user"} {
		if a := w.json(w.root, "DELETE", "/v1/accounts/other"+query, ""); a.status != 409 || !strings.Contains(a.message, text) {
			t.Errorf("%q: %d %s", query, a.status, a.body)
		}
		if a, ok := w.store.View().Account("111111111111"); !ok || a.Status != iam.Active {
			t.Fatalf("after %q, the account is %+v", query, a)
		}
	}
	w.mustJSON(w.root, "DELETE", "/v1/accounts/other?cascade=true&take_buckets=true", "")
	w.mustJSON(w.root, "POST", "/v1/accounts", `{"id":"222222222222","name":"bare"}`)
	w.mustJSON(w.root, "PUT", "/v1/buckets/theirs", `{"account":"bare"}`)
	w.mustJSON(w.root, "DELETE", "/v1/accounts/bare?take_buckets=true", "")
	if b, ok := w.store.View().Bucket("theirs"); ok && b.Account != iam.FirstAccount {
		t.Errorf("the bucket is %+v", b)
	}
}

func TestUndoingTheCreationOfATenantTransfersNoBucket(t *testing.T) {
	t.Parallel()
	w := newBucketWorld(t)
	w.mustJSON(w.root, "POST", "/v1/accounts", `{"id":"222222222222","name":"bare"}`)
	creation := w.newest()
	w.mustJSON(w.root, "PUT", "/v1/buckets/theirs", `{"account":"bare"}`)
	a := w.undo(w.root, creation)
	if b, ok := w.store.View().Bucket("theirs"); a.status != 409 || !ok || b.Account != "222222222222" {
		t.Errorf("the bucket is %+v after %d %s", b, a.status, a.body)
	}
}

func TestABucketThatATenantGetsDuringItsDeletionIsNotTransferred(t *testing.T) {
	t.Parallel()
	w := newBucketWorld(t)
	w.tenant("bob", allow("*", "*"))
	w.amid(func() { w.mustJSON(w.root, "PUT", "/v1/buckets/theirs", `{"account":"other"}`) })
	a := w.json(w.root, "DELETE", "/v1/accounts/other?cascade=true", "")
	if b, ok := w.store.View().Bucket("theirs"); a.status != 409 || !ok || b.Account != "111111111111" {
		t.Errorf("the bucket is %+v after %d %s", b, a.status, a.body)
	}
}
