package cli

import (
	"strings"

	"filippo.io/age"
)

// parseRecipient accepts a post-quantum key of age, or a classic one.
func parseRecipient(key string) (age.Recipient, error) {
	if strings.HasPrefix(key, "age1pq1") {
		return age.ParseHybridRecipient(key)
	}
	//lint:ignore SA1019 sites have such keys, and Debian's age-keygen creates no others
	return age.ParseX25519Recipient(key)
}
