package sidecar

import "github.com/doorward/doorward/iam"

// cutoffOf returns the time from which a bucket may have been created by a tenant and lost its record in a restore or recovery. It
// returns zero if the bucket has a record, the store has never lost changes, or it has no tenants.
func (i *inquiry) cutoffOf(bucket string) iam.Time {
	if i.view.Forked == 0 || bucket == "" || i.view.Len(iam.TableControls) == 0 || i.recorded(bucket).Account != "" {
		return 0
	}
	return i.view.Forked
}
