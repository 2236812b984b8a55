package api

import (
	"testing"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/wire"
)

// TestOnlyTheOperatorEndsSharedBuckets: it is the operator's word that all buckets of tenants are assigned.
func TestOnlyTheOperatorEndsSharedBuckets(t *testing.T) {
	t.Parallel()
	w := newWorldAt(t, iam.AccountLevel, call.Config{})
	tenant := w.tenant("ada", allow("*", "*"))
	w.propose(iam.RaiseLevel{Level: wire.FeatureLevel})
	if a := w.json(tenant, "DELETE", "/v1/shared-buckets", ""); a.code != "AccessDenied" || !w.store.View().Has(iam.FlagSharedBuckets) {
		t.Errorf("a tenant: %d %s", a.status, a.body)
	}
	for range 2 { // again changes nothing
		w.mustJSON(w.root, "DELETE", "/v1/shared-buckets", "")
		if w.store.View().Has(iam.FlagSharedBuckets) {
			t.Error("the operator cannot end it")
		}
	}
}
