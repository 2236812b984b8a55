package api

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/doorward/doorward/iam"
)

// TestATenantExportsAndImportsItsOwn has the root user of a tenant export its account beside two
// others of the same names, and import into it.
func TestATenantExportsAndImportsItsOwn(t *testing.T) {
	t.Parallel()
	n := newNeighbourhood(t, 4, true)
	others, tenant := n.ofOthers(), n.callers[0]
	exported := n.json(tenant, "GET", "/v1/export", "")
	if exported.status != 200 || !strings.Contains(exported.body, `"u`+ownAccount+`"`) {
		t.Fatalf("the export: %d %s", exported.status, exported.body)
	}
	for _, foreign := range []string{otherAccount, "uaws", "secret_access_key", "secret_key"} {
		if strings.Contains(exported.body, foreign) {
			t.Errorf("the export has %s:\n%s", foreign, exported.body)
		}
	}
	var document map[string]any
	if err := json.Unmarshal([]byte(exported.body), &document); err != nil {
		t.Fatal(err)
	}
	delete(document, "index")
	again, _ := json.Marshal(document)
	if plan := n.mustJSON(tenant, "POST", "/v1/import", string(again)); plan["applied"] != false {
		t.Errorf("the import of its own export changes something: %v", plan)
	}
	for _, name := range []string{"anna", "new"} {
		n.mustJSON(tenant, "POST", "/v1/import", fmt.Sprintf(`{"format":"doorward/1","adopt":["*"],"users":[{"name":%q,"disabled":true,"groups":["target"]}]}`, name))
		if u, ok := n.store.View().User(ownAccount, name); !ok || u.Status != iam.Inactive {
			t.Errorf("the user %s is %+v", name, u)
		}
	}
	if now := n.ofOthers(); now != others {
		t.Errorf("the imports changed what others have:\n%s\nwas:\n%s", now, others)
	}
	n.want(n.json(tenant, "POST", "/v1/import", `{"format":"doorward/1","raise_limits":true,"policies":[{"name":"big","document":`+allow("s3:GetObject", "arn:aws:s3:::"+strings.Repeat("x", 5000))+`}]}`), 403, "AccessDenied")
}
