package api

import (
	"encoding/hex"
	"slices"
	"testing"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

func (w *world) showRequest(viewer credentials, id string) v1.AccessRequest {
	w.t.Helper()
	return decodeAnswer[v1.AccessRequest](w.t, w.json(viewer, "GET", "/v1/access-requests/"+id, ""))
}

func TestAnApprovedRequestNamesTheAccessThatOutlastsIt(t *testing.T) {
	t.Parallel()
	w, zoe, ann := askingWorld(t)
	id := w.ask(zoe, `{"resource":"s3://photos/2026/","access":["read","write"]}`)
	w.mustJSON(ann, "POST", "/v1/access-requests/"+id+"/approve", `{}`)
	if got := w.showRequest(ann, id).Retained; len(got) > 0 {
		t.Errorf("without other access, zoe retains %q", got)
	}
	w.mustJSON(w.root, "POST", "/v1/grants", `{"user":"zoe","bucket":"photos","prefix":"2026/","access":["read"]}`)
	for _, viewer := range []credentials{ann, zoe} {
		if got := w.showRequest(viewer, id); !slices.Equal(got.Retained, []string{"read"}) || got.Status != "approved" {
			t.Errorf("with a grant: %+v", got)
		}
	}
}

func TestARequestWhoseExpirationHasPassedIsNotPending(t *testing.T) {
	t.Parallel()
	w, zoe, ann := askingWorld(t)
	u, _ := w.store.View().User(account, "zoe")
	w.propose(iam.PutAccessRequest{Request: iam.AccessRequest{
		Account: account, UserID: u.RequesterID(), User: "zoe", ID: "old", Bucket: "photos", Prefix: "2026/", Access: []string{"read"},
		Until: 2000, Created: 1000, Status: iam.RequestPending,
	}})
	if got := decodeAnswer[v1.AccessRequests](t, w.json(ann, "GET", "/v1/access-requests?show=pending", "")); got.Pending+len(got.Requests) > 0 {
		t.Errorf("the pending requests are %+v", got)
	}
	if got := w.showRequest(zoe, "old").Status; got != "expired" {
		t.Errorf("the status is %s", got)
	}
	w.mustJSON(zoe, "DELETE", "/v1/access-requests/old", "")
}

func TestDeletingABucketDeniesItsPendingRequests(t *testing.T) {
	t.Parallel()
	w := newLinkedWorld(t, 1)
	zoe := w.user("zoe", allow("sts:AssumeRole", "*"))
	pending, other := w.ask(zoe, someReads), w.ask(zoe, `{"resource":"s3://photos2","access":["read"]}`)
	approved := w.ask(zoe, `{"resource":"s3://photos","access":["write"]}`)
	w.mustJSON(w.root, "POST", "/v1/access-requests/"+approved+"/approve", `{}`)
	w.direct(w.user("other", allow("s3:DeleteBucket", "arn:aws:s3:::third")), "DELETE", "/photos", "deleted", hex.EncodeToString([]byte(aGateway)))
	if got := w.showRequest(zoe, pending).Status; got != "pending" {
		t.Errorf("after a denied deletion, the request is %s", got)
	}
	w.want(w.bucketStep(w.user("deleter", allow("s3:DeleteBucket", "arn:aws:s3:::photos")), "DELETE", "1", "deleted"), 204, "")
	for id, want := range map[string]string{pending: "denied", other: "pending", approved: "approved"} {
		if got := w.showRequest(zoe, id); got.Status != want {
			t.Errorf("want %s: %+v", want, got)
		}
	}
}
