package call

import (
	"fmt"
	"slices"

	"github.com/doorward/doorward/api/form"
	"github.com/doorward/doorward/api/guard"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// warnOfAgedKeys reports how many working access keys expire at once because the changes lower key_max_age.
func (c *Call) warnOfAgedKeys(before *state.View, changes []iam.Change) {
	at := slices.IndexFunc(changes, func(ch iam.Change) bool { return ch.Settings != nil })
	if at < 0 || !guard.LowersKeyMaxAge(before.Settings(), *changes[at].Settings) {
		return
	}
	count := 0
	for key := range before.AccessKeys("") {
		if expires := authz.KeyExpires(key, *changes[at].Settings); expires == 0 || expires > c.Now {
			continue
		}
		if who, ok := authz.Resolve(before, key.ID); ok && who.Refused(c.Now) == authz.NoFault {
			count++
		}
	}
	if count > 0 {
		c.Warnings = append(c.Warnings, fmt.Sprintf("This key_max_age stops %d access %s immediately. Keys that are too old work again if you raise or remove the limit.",
			count, form.Plural("key", count)))
	}
}
