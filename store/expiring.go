package store

import (
	"fmt"
	"time"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// expiringIn is how long before its expiration a key counts as expiring. The warning to the key's user has the same period.
const expiringIn = iam.Time(14 * 24 * time.Hour / time.Millisecond)

// expiringKeysWarning returns a warning about access keys that expire soon under key_max_age, or "" if there are none.
// Their users may never call the store's API, which would warn them.
func expiringKeysWarning(v *state.View, now iam.Time) string {
	set := v.Settings()
	if set.KeyMaxAge == 0 {
		return ""
	}
	keys := 0
	for key := range v.AccessKeys("") {
		if ends := authz.KeyExpires(key, set); key.Status == iam.Active && now < ends && ends < now+expiringIn {
			keys++
		}
	}
	if keys == 0 {
		return ""
	}
	return fmt.Sprintf("%d access keys expire within 14 days because of the setting key_max_age: replace them (doorward access-key list --all)", keys)
}
