package api

import (
	"strings"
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

// TestAssignedBucketsKeepTheirPolicy, which may go on to let the former owner in: the operator is told.
func TestAssignedBucketsKeepTheirPolicy(t *testing.T) {
	t.Parallel()
	w := newBucketWorld(t)
	w.tenant("ada", allow("*", "*"))
	w.propose(iam.PutBucket{Bucket: iam.Bucket{Name: "photos", Account: account, Policy: publicRead}})
	for _, row := range []struct {
		to    string
		warns int
	}{{string(account), 0}, {"111111111111", 1}} {
		a := w.json(w.root, "PUT", "/v1/buckets/photos", `{"account":"`+row.to+`"}`)
		if got := warningsOf(t, a); a.status != 200 || len(got) != row.warns || row.warns > 0 && !strings.Contains(got[0], string(account)) {
			t.Errorf("to %s: %d %s, warnings %q", row.to, a.status, a.body, got)
		}
	}
}
