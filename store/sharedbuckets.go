package store

import (
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// sharedBuckets says what is wrong with a store whose tenants share the buckets that nobody owns; empty: they do not.
func sharedBuckets(v *state.View) string {
	if !v.Has(iam.FlagSharedBuckets) {
		return ""
	}
	return "buckets without an owner are open to every account at versitygw, MinIO and RustFS: assign them, then run `doorward bucket assign --rest`"
}
