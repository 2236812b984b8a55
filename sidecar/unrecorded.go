package sidecar

import (
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// cutoffOf returns the time from which a bucket may have been created by a tenant and lost its record in a restore or recovery. It
// returns zero if the bucket has a record, no recovery is unfinished, or the store has no tenants.
func (i *inquiry) cutoffOf(bucket string) iam.Time {
	if i.view.Forked == 0 || bucket == "" || i.recorded(bucket).Account != "" || !state.ClosesBuckets(i.view.View, i.view.Forked) {
		return 0
	}
	return i.view.Forked
}
