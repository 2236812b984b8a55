package iam

import (
	"cmp"
	"fmt"
	"slices"
)

// SecretID identifies one secret of an access key. A secret is retired when it is replaced, or its key is disabled or deleted.
type SecretID struct {
	Account AccountID
	User    UniqueID    // the [Holder.User] of the key
	Key     AccessKeyID // empty for a password, whose ID changes with the name of its user
	Index   Index       // the [AccessKey.SecretIndex]
}

// SecretID returns the secret that has started the chain of a session. It matches no key for a sign-in, or for a session from before
// [AncestryLevel].
func (s *Session) SecretID() SecretID {
	if s.Ancestry == nil || s.Holder == nil {
		return SecretID{}
	}
	key := s.Ancestry.Key()
	id := SecretID{Account: key.Account, User: s.Holder.User, Index: s.SecretIndex}
	if key.User == "" {
		id.Key = key.Key
	}
	return id
}

// HoldersOf returns the [Holder.Identifiers] that find all sessions of the secrets, each once.
func HoldersOf(secrets []SecretID) (ids []string) {
	for _, secret := range secrets {
		ids = append(ids, cmp.Or(string(secret.User), string(secret.Account)))
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// SecretTombstonePrefix begins each [SecretID.Tombstone]. It sorts after all digests.
const SecretTombstonePrefix = "secret "

const secretTombstone = SecretTombstonePrefix + "%q %q %q %d"

// Tombstone returns the [DeletedUser.Digest] that marks the secret as retired.
func (id SecretID) Tombstone() string {
	return fmt.Sprintf(secretTombstone, id.Account, id.User, id.Key, id.Index)
}

// ParseSecretTombstone reverses [SecretID.Tombstone].
func ParseSecretTombstone(digest string) (id SecretID, ok bool) {
	_, err := fmt.Sscanf(digest, secretTombstone, &id.Account, &id.User, &id.Key, &id.Index)
	return id, err == nil
}
