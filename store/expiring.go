package store

import (
	"fmt"
	"time"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/internal/health"
)

// expiringIn is how long before its expiration a key counts as expiring. The warning to the key's user has the same period.
const expiringIn = iam.Time(14 * 24 * time.Hour / time.Millisecond)

// checkExpiringKeys reports access keys that expire soon under key_max_age.
// Their users may never call the store's API, which would warn them.
func checkExpiringKeys(v *state.View, now iam.Time) []health.Finding {
	set := v.Settings()
	if set.KeyMaxAge == 0 {
		return nil
	}
	keys := 0
	for key := range v.AccessKeys("") {
		if ends := authz.KeyExpires(key, set); key.Status == iam.Active && ends != key.Expires && now < ends && ends < now+expiringIn {
			keys++
		}
	}
	if keys == 0 {
		return nil
	}
	return health.KeysExpiring.When(fmt.Sprintf("%d access keys expire within 14 days because of the setting key_max_age", keys))
}
