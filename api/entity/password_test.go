package entity

import (
	"crypto/sha256"
	"encoding/hex"
	"strings"
	"testing"
)

func TestALongSecretNeedsNoMixOfCharactersUnlessItIsRepetitive(t *testing.T) {
	for secret, isValid := range map[string]bool{
		"9f86d081884c7d659a2feaa0c55ad015a3bf4f1b": true,
		"9f86d081884c7d659a2feaa0c55ad015":         true,
		"9f86d081884c7d659a2feaa0c55ad01":          false,
		"correct horse battery staple again":       true,
		"пароль из двадцати двух":                  false, // 43 bytes
		strings.Repeat("a", 40):                    false,
		strings.Repeat("password", 5):              false,
		strings.Repeat("0123456789abcdef", 4):      false,
		strings.Repeat("Ab1", 12):                  true, // it has the mix
	} {
		if err := CheckPassword("ann", secret); (err == nil) != isValid {
			t.Errorf("%q: %v", secret, err)
		}
	}
	name := "the-nightly-backup-job-of-cluster-seven"
	if CheckPassword(name, name) == nil {
		t.Error("a long name is accepted as its own secret")
	}
	var random [sha256.Size]byte
	for range 10000 {
		random = sha256.Sum256(random[:])
		if err := CheckPassword("ann", hex.EncodeToString(random[:16])); err != nil {
			t.Fatalf("%x: %v", random[:16], err)
		}
	}
}
