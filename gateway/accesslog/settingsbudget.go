package accesslog

import (
	"time"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/sidecar"
)

// settingsPerDay is the number of requests that a [settingsBudget] holds, and by which it refills each day.
const settingsPerDay = 1000

// settingsBudget admits changes of bucket settings when an account's [budget] is used up. Any user can use that up from her own folder,
// and the administrator must still be able to delete a lifecycle rule or a bucket policy.
type settingsBudget struct {
	spent    float64 // requests
	refilled time.Time
}

// admit reports whether an allowed request changes a bucket's settings and has room, and then charges it.
func (b *settingsBudget) admit(d *sidecar.Decision, operation s3.Operation, now time.Time) bool {
	if !operation.Has(s3.Configures) || d.Key != "" {
		return false
	}
	days := max(0, now.Sub(b.refilled).Hours()/24)
	b.spent = max(0, b.spent-days*settingsPerDay)
	b.refilled = now
	if b.spent+1 > settingsPerDay {
		return false
	}
	b.spent++
	return true
}
