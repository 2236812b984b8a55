package api

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/portable"
	"github.com/doorward/doorward/authz/policy"
)

func TestAGrantInAFileKeepsAnExpirationUnlessItHasOne(t *testing.T) {
	t.Parallel()
	w, at := newTemporary(t)
	apply := func(field string) (plan, expires string) {
		t.Helper()
		var grants []portable.Grant
		if err := json.Unmarshal([]byte(`[{"bucket":"runs","prefix":"é/","access":["read"]`+field+`}]`), &grants); err != nil {
			t.Fatal(err)
		}
		inline, err := portable.ExpandGrants(nil, grants)
		if err != nil {
			t.Fatal(err)
		}
		body, _ := json.Marshal(object{"format": portable.Format, "source": portable.SetSource("staff"), "exact": true, "users": []portable.User{{Name: "ann", Inline: inline}}})
		a := w.json(w.root, "POST", "/v1/import", string(body))
		w.want(a, 200, "")
		u, _ := w.store.View().User(account, "ann")
		return a.body, policy.Ends(u.Inline[0].Document)
	}
	apply("")
	byHand := policy.Grant{Bucket: "runs", Prefix: "é/", Access: []string{"read"}, Expires: at(2)}.Inline()[0]
	w.must(w.root, "PutUserPolicy", "UserName", "ann", "PolicyName", byHand.Name, "PolicyDocument", byHand.Document)
	index := w.store.View().Index()
	if plan, expires := apply(""); expires != at(2) || !strings.Contains(plan, "expires: never") || w.store.View().Index() != index {
		t.Errorf("the grant expires at %q after %s", expires, plan)
	}
	if _, expires := apply(`,"expires":"` + at(5) + `"`); expires != at(5) {
		t.Errorf("the grant expires at %q, want %s", expires, at(5))
	}
	if _, expires := apply(`,"expires":"never"`); expires != "" {
		t.Errorf("the grant still expires at %s", expires)
	}
}
