package iam

import (
	"testing"

	"pgregory.net/rapid"
)

// A tombstone that cannot be parsed would stay for ever, and no repeated call would find its sessions.
func checkTombstone(t rapid.TB, want SecretID) {
	if got, ok := ParseSecretTombstone(want.Tombstone()); !ok || got != want {
		t.Fatalf("%s is parsed as %+v, %v", want.Tombstone(), got, ok)
	}
}

func TestATombstoneReturnsItsSecret(t *testing.T) {
	text := rapid.OneOf(rapid.String(), rapid.StringMatching(`[a" \\%]{0,6}`))
	rapid.Check(t, func(r *rapid.T) {
		checkTombstone(r, SecretID{
			Account: AccountID(text.Draw(r, "account")),
			User:    UniqueID(text.Draw(r, "user")),
			Key:     AccessKeyID(text.Draw(r, "key")),
			Index:   Index(rapid.Uint64().Draw(r, "index")),
		})
	})
}

func TestTheDigestOfAUserIsNoTombstoneOfASecret(t *testing.T) {
	if id, ok := ParseSecretTombstone(DigestOf("ann")); ok {
		t.Errorf("it is parsed as %+v", id)
	}
}

func FuzzSecretTombstone(f *testing.F) {
	f.Add("AIDAANN", "a \"key\"\xff", uint64(7))
	f.Fuzz(func(t *testing.T, user, key string, index uint64) {
		checkTombstone(t, SecretID{Account: FirstAccount, User: UniqueID(user), Key: AccessKeyID(key), Index: Index(index)})
	})
}
