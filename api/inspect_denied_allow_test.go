package api

import (
	"testing"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/nodeapi"
	"github.com/doorward/doorward/iam"
)

// TestAPreparedPolicyHelps holds that a policy is prepared for a refused request only if the request passes by it.
func TestAPreparedPolicyHelps(t *testing.T) {
	t.Parallel()
	follows := new(refusing)
	w := newWorldAs(t, call.Config{Sidecars: follows})
	ann, bob := w.user("ann", allow("s3:GetObject", "*")), w.user("bob", allow("s3:PutObject", "*"))
	limit := w.must(w.root, "CreatePolicy", "PolicyName", "limit", "PolicyDocument", allow("s3:PutObject", "*")).text("Arn")
	w.must(w.root, "PutUserPermissionsBoundary", "UserName", "bob", "PermissionsBoundary", limit)
	program := w.mustJSON(ann, "POST", "/v1/service-accounts", `{"policy":"{\"Version\":\"2012-10-17\",\"Statement\":[{\"Effect\":\"Allow\",\"Action\":\"s3:DeleteObject\",\"Resource\":\"*\"}]}"}`)["access_key_id"].(string)
	refused := func(key, user, action, resource string) map[string]any {
		follows.all = nodeapi.Refusals{Requests: []nodeapi.Refusal{refusalTo(home+"user/"+user, resource, func(r *iam.RefusedRequest) { r.AccessKey, r.Action = iam.AccessKeyID(key), action })}}
		return w.mustJSON(w.root, "GET", "/v1/refused-requests", "")["refused"].([]any)[0].(map[string]any)
	}
	for name, row := range map[string]struct {
		key, user, action, resource string
		want                        string // the resource of the prepared policy; empty: there is none
	}{
		"a user":              {ann.id, "ann", "s3:PutObject", "arn:aws:s3:::b/a*", "arn:aws:s3:::b/a${*}"},
		"the list of buckets": {ann.id, "ann", "s3:ListAllMyBuckets", "*", "*"},
		"a user whose boundary does not allow it":      {bob.id, "bob", "s3:GetObject", "arn:aws:s3:::b/a", ""},
		"a service account whose user does not":        {program, "ann", "s3:DeleteObject", "arn:aws:s3:::b/a", "arn:aws:s3:::b/a"},
		"a service account whose own policy does not":  {program, "ann", "s3:GetObject", "arn:aws:s3:::b/a", ""},
		"a service account of which neither allows it": {program, "ann", "s3:PutObject", "arn:aws:s3:::b/a", ""},
	} {
		got, is := refused(row.key, row.user, row.action, row.resource), ""
		if document, ok := got["allow"].(map[string]any); ok {
			is = document["Statement"].([]any)[0].(map[string]any)["Resource"].(string)
		}
		if is != row.want {
			t.Errorf("%s: a policy for %q is prepared, want %q", name, is, row.want)
		}
		if _, explained := got["explain"]; explained != (row.key != program) {
			t.Errorf("%s: to explain: %v", name, got["explain"])
		}
	}
}
