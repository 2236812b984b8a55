package api

import (
	"testing"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/nodeapi"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

func TestFiltersFindRejectedCredentials(t *testing.T) {
	t.Parallel()
	follows := new(refusing)
	w := newWorldAs(t, call.Config{Sidecars: follows})
	ann := w.user("ann", allow("s3:*", "*"))
	w.mustJSON(w.root, "PUT", "/v1/buckets/photos", `{"account":"`+string(account)+`"}`)
	for _, row := range []struct {
		name, filter string
		record       iam.RefusedRequest
		want         int
	}{
		{"the path from an older sidecar", "bucket=photos", iam.RefusedRequest{Resource: "GET /photos/a"}, 1},
		{"the bucket in the host", "bucket=photos", iam.RefusedRequest{Resource: "GET /2026/a", Bucket: "photos"}, 1},
		{"a folder is no bucket", "bucket=2026", iam.RefusedRequest{Resource: "GET /2026/a", Bucket: "photos"}, 0},
		{"another account's caller", "bucket=photos", iam.RefusedRequest{Resource: "GET /photos/a", Bucket: "photos", Account: "111122223333"}, 0},
		{"the user of a credential", "user=ann", iam.RefusedRequest{AccessKey: iam.AccessKeyID(ann.id)}, 1},
		{"another user", "user=bob", iam.RefusedRequest{AccessKey: iam.AccessKeyID(ann.id)}, 0},
	} {
		follows.all.Requests = []nodeapi.Refusal{{RefusedRequest: row.record}}
		if got := decodeAnswer[v1.Refused](t, w.json(w.root, "GET", "/v1/refused-requests?"+row.filter, "")).Requests; len(got) != row.want {
			t.Errorf("%s: %+v, want %d requests", row.name, got, row.want)
		}
	}
}
