package store

import (
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// sharedBucketsWarning returns a warning if tenants share the buckets that have no owner, and "" otherwise.
func sharedBucketsWarning(v *state.View) string {
	if !v.Has(iam.FlagSharedBuckets) {
		return ""
	}
	return "buckets without an owner are open to every account at versitygw, MinIO and RustFS: assign them, then run `doorward bucket assign --rest`"
}
