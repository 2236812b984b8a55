package api

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/nodeapi"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

func TestADenialIsEvaluatedWithItsRecordedValues(t *testing.T) {
	t.Parallel()
	follows := new(refusing)
	w := newWorldAs(t, call.Config{Sidecars: follows})
	const denyIf = `{"Effect":"Deny","Action":"s3:*","Resource":"arn:aws:s3:::`
	ann := w.user("ann", policyWith(`{"Effect":"Allow","Action":"s3:GetObject","Resource":"*"}`,
		denyIf+`tls*","Condition":{"Bool":{"aws:SecureTransport":"false"}}}`, denyIf+`night/*","Condition":{"DateLessThan":{"aws:CurrentTime":"2020-01-01T00:00:00Z"}}}`))
	w.must(w.root, "UpdateUser", "UserName", "ann", "NewUserName", "renamed")
	w.user("ann", allow("s3:*", "*"))
	for _, row := range []struct {
		name, resource string
		change         func(*iam.RefusedRequest)
		want           string // the explanation, whether it is allowed now, and what is undetermined
	}{
		{"a value that still denies", "tls/a", func(r *iam.RefusedRequest) { r.Conditions = "aws:SecureTransport\tfalse\n" }, "DENY false []"},
		{"a value that no longer denies", "tls/a", func(r *iam.RefusedRequest) { r.Conditions = "aws:SecureTransport\ttrue\n" }, "ALLOW true []"},
		{"the record of an older sidecar", "tls/a", func(*iam.RefusedRequest) {}, "NEED false [aws:SecureTransport]"},
		{"a time that has passed", "night/a", func(r *iam.RefusedRequest) { r.Conditions = "aws:CurrentTime\t2019-01-01T00:00:00Z\n" }, "DENY true []"},
		{"the S3 server's own policy", "b/a", func(r *iam.RefusedRequest) { r.External = true }, " false []"},
		{"a quota", "b/a", func(r *iam.RefusedRequest) { r.Code = "QuotaExceeded" }, " false []"},
		{"an expired session with a policy", "b/a", func(r *iam.RefusedRequest) { r.AccessKey, r.HasSessionPolicy = "ASIAGONE", true }, " false []"},
		{"a deleted key of a namesake", "b/a", func(r *iam.RefusedRequest) { r.AccessKey = "AKIAGONE" }, " false []"},
	} {
		follows.all.Requests = []nodeapi.Refusal{refusalTo(home+"user/ann", "arn:aws:s3:::"+row.resource, func(r *iam.RefusedRequest) {
			r.AccessKey, r.NoAllow = iam.AccessKeyID(ann.id), false
			row.change(r)
		})}
		r, effect := decodeAnswer[v1.Refused](t, w.json(w.root, "GET", "/v1/refused-requests", "")).Requests[0], ""
		if r.Explain != nil {
			body, _ := json.Marshal(r.Explain)
			effect = decodeAnswer[v1.Explanation](t, w.json(w.root, "POST", "/v1/explain", string(body))).Effect
		}
		if got := fmt.Sprint(effect, " ", r.AllowedNow, r.Undetermined); got != row.want {
			t.Errorf("%s: %s, want %s", row.name, got, row.want)
		}
	}

	list := func(bucket string, conditions iam.Conditions) v1.RefusedRequest {
		follows.all.Requests = []nodeapi.Refusal{refusalTo(home+"user/renamed", "arn:aws:s3:::"+bucket, func(r *iam.RefusedRequest) {
			r.AccessKey, r.Action, r.Conditions = iam.AccessKeyID(ann.id), "s3:ListBucket", conditions
		})}
		return decodeAnswer[v1.Refused](t, w.json(w.root, "GET", "/v1/refused-requests", "")).Requests[0]
	}
	if r := list("b", "s3:prefix\ta*/\n"); !strings.Contains(compactJSON(string(r.Allow)), `"Condition":{"StringEquals":{"s3:prefix":"a${*}/"}}`) || r.Undetermined != nil {
		t.Errorf("the listing of a folder: %s, %q", r.Allow, r.Undetermined)
	}
	if still, unknown := list("tls", "aws:SecureTransport\tfalse\n"), list("tls", ""); still.Allow != nil || unknown.Allow == nil || len(unknown.Undetermined) != 1 {
		t.Errorf("under a Deny: %+v, and without the value: %+v", still, unknown)
	}
}

func TestADenialIsFoundByItsIDBeyondTheLimit(t *testing.T) {
	t.Parallel()
	follows := new(refusing)
	w := newWorldAs(t, call.Config{Sidecars: follows})
	for _, user := range []string{"flood", "flood", "ann", "ann"} {
		follows.all.Requests = append(follows.all.Requests, refusalTo(home+"user/"+user, "arn:aws:s3:::b/a", func(*iam.RefusedRequest) {}))
	}
	id := decodeAnswer[v1.Refused](t, w.json(w.root, "GET", "/v1/refused-requests?user=ann", "")).Requests[1].ID
	if found := decodeAnswer[v1.Refused](t, w.json(w.root, "GET", "/v1/refused-requests?limit=1&id="+id, "")).Requests; len(found) != 1 || found[0].ID != id {
		t.Errorf("the search for %s finds %+v", id, found)
	}
}

func TestADeniedUserDoesNotLearnTheTagsOfAnObject(t *testing.T) {
	t.Parallel()
	follows := new(refusing)
	w := newWorldAs(t, call.Config{Sidecars: follows})
	ann := w.user("ann", allow("s3:PutObject", "*"))
	follows.all.Requests = []nodeapi.Refusal{refusalTo(home+"user/ann", "arn:aws:s3:::b/a", func(r *iam.RefusedRequest) {
		r.Time, r.AccessKey, r.Conditions = iam.At(w.now()), iam.AccessKeyID(ann.id), "s3:ExistingObjectTag/project\tmerger\naws:SecureTransport\tfalse\n"
	})}
	if own := w.json(ann, "GET", "/v1/caller/refused-requests", "").body; strings.Contains(own, "merger") || !strings.Contains(own, "aws:SecureTransport") {
		t.Error(own)
	}
}
