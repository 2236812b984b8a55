package provision

import (
	"crypto/sha256"
	"encoding/hex"
	"strings"
)

// iamName returns the IAM name for a provider's user or group name. Characters that IAM does not allow, such as
// spaces and umlauts, become dashes, and a hash suffix then keeps the names distinct.
func iamName(name string, longest int) string {
	plain := strings.Map(func(r rune) rune {
		if 'a' <= r|0x20 && r|0x20 <= 'z' && r < 128 || '0' <= r && r <= '9' || strings.ContainsRune("+=,.@_-", r) {
			return r
		}
		return '-'
	}, name)
	if plain == name && len(name) <= longest && name != "." && name != ".." {
		return name
	}
	sum := sha256.Sum256([]byte(strings.ToLower(strings.ToUpper(name)))) // equal for all names that sameName treats as equal
	return plain[:min(len(plain), longest-9)] + "-" + hex.EncodeToString(sum[:4])
}

const (
	maxUserName  = 64
	maxGroupName = 128
)

func sameName(a, b string) bool { return strings.EqualFold(a, b) }
