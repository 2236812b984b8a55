package state

import (
	"strings"

	"github.com/doorward/doorward/iam"
)

// AccessLogAccounts is the prefix of the ten account numbers that are reserved for the owner of the access log.
const AccessLogAccounts = "00000099990"

// HasTenants reports whether a store has or had an account other than the operator's and the access log's.
func HasTenants(v *View) bool {
	for c := range v.Table(iam.TableControls) {
		if !strings.HasPrefix(string(c.Controls.Account), AccessLogAccounts) {
			return true
		}
	}
	return false
}

// NoCutoff is the cutoff that nodes send once a recovery is finished. Sidecars ignore a cutoff of zero.
const NoCutoff iam.Time = 253402300799000 // the end of the year 9999

// ClosesBuckets reports whether gateways deny access to buckets that have no record and were created at or after cutoff.
func ClosesBuckets(v *View, cutoff iam.Time) bool {
	return cutoff != 0 && cutoff != NoCutoff && HasTenants(v)
}
