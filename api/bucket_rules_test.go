package api

import (
	"context"
	"encoding/json"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/nodeapi"
	v1 "github.com/doorward/doorward/api/v1"
)

// ruledGateway finds a rule in every bucket, until it has deleted one.
type ruledGateway struct {
	isDeleted bool
	surveys   int
}

func (g *ruledGateway) AskGateways(_ context.Context, _, text string, _ time.Duration) []nodeapi.HostResults {
	var task v1.GatewayTask
	if json.Unmarshal([]byte(text), &task) != nil || task.Rules == nil {
		return nil
	}
	g.surveys++
	g.isDeleted = g.isDeleted || task.Rules.DeleteFor != ""
	if !g.isDeleted {
		task.Rules.Buckets[0].Found = []string{"a rule"}
	}
	body, _ := json.Marshal(task)
	return []nodeapi.HostResults{{Results: []nodeapi.GatewayResult{{ID: "gateway", Body: string(body)}}}}
}

func TestATenantSeesThatTheOperatorHasDeletedItsRules(t *testing.T) {
	t.Parallel()
	w, _ := audited(t)
	gateway := new(ruledGateway)
	w.server.node.Gateways = gateway
	tenant := w.withAccount("physics")
	w.mustJSON(w.root, "PUT", "/v1/buckets/photos", `{"account":"physics"}`)
	w.mustJSON(w.root, "PUT", "/v1/buckets/photos?delete_rules=true", `{"account":"physics"}`)
	a := w.json(tenant, "GET", "/v1/account/audit?show=changes&MaxItems=1", "")
	if !gateway.isDeleted || !strings.Contains(a.body, `"parameters":{"Bucket":"photos","delete_rules":"true"}`) {
		t.Errorf("deleted: %v; the log has %s", gateway.isDeleted, a.body)
	}
}

func TestDeletingARecordWarnsOfUnreadRules(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.withAccount("physics")
	w.mustJSON(w.root, "PUT", "/v1/buckets/photos", `{"account":"physics"}`)
	w.sent = http.Header{call.AccountHeader: {"physics"}}
	a := w.send(w.root, "s3", "DELETE", "/photos", "", nil)
	w.want(a, 204, "")
	if warnings := a.header.Get("X-Doorward-Warnings"); !strings.Contains(warnings, "No gateway could read") {
		t.Errorf("the warnings are %q", warnings)
	}
}

func TestATenantsUndoRevealsNoRulesOfAnotherOwner(t *testing.T) {
	t.Parallel()
	gateway := new(ruledGateway)
	w := newWorldAs(t, call.Config{Gateways: gateway})
	former := w.withAccount("physics")
	w.withAccount("biology")
	w.mustJSON(w.root, "PUT", "/v1/buckets/photos", `{"account":"physics"}`)
	w.mustJSON(w.root, "PUT", "/v1/buckets/photos?keep_rules=true", `{"account":"biology"}`)
	gateway.surveys = 0
	if a := w.undo(former, w.newest()); a.status == 200 || strings.Contains(a.body, "rules") || gateway.surveys > 0 {
		t.Errorf("after %d surveys, the undo returns %d %s", gateway.surveys, a.status, a.body)
	}
}
