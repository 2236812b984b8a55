package released

import (
	"slices"

	"github.com/doorward/doorward/iam"
)

// The results of a sign-in are reserved tags of sessions and users. They are tags in memory too, for two reasons. The checksum of a
// record depends on their position among its other tags, which depends on the order of earlier commands. And programs that embed a
// sidecar read them as tags.

// Tagged is a session or a user. A session may be nil.
type Tagged interface{ Tag(key string) string }

// IsSignInKey reports whether a tag with the key encodes a result of a sign-in.
func IsSignInKey(key string) bool {
	return key == iam.POSIXTag || key == iam.MFATag || key == iam.UserTag || key == iam.EntryTag
}

// IsPOSIXKey reports whether a tag with the key encodes POSIX ids.
func IsPOSIXKey(key string) bool { return key == iam.POSIXTag }

// POSIX returns the ids from a directory or token, or nil if there are no valid ids.
func POSIX(r Tagged) *iam.POSIX { return ReadPOSIX(r.Tag(iam.POSIXTag)) }

// ReadPOSIX is [POSIX] for the value of the tag.
func ReadPOSIX(value string) *iam.POSIX { return iam.POSIXOfTag(value) }

// HasPOSIX reports whether a directory or token has assigned ids.
func HasPOSIX(r Tagged) bool { return r.Tag(iam.POSIXTag) != "" }

// HasSamePOSIX reports whether two records encode the same ids.
func HasSamePOSIX(a, b Tagged) bool { return a.Tag(iam.POSIXTag) == b.Tag(iam.POSIXTag) }

// WithPOSIX returns a copy of tags that encodes ids, or no ids if ids is nil.
func WithPOSIX(tags []iam.Tag, ids *iam.POSIX) []iam.Tag {
	return append(withoutKey(tags, iam.POSIXTag), ids.Tags()...)
}

// RemovePOSIX returns the command that removes the ids of a user.
func RemovePOSIX(user iam.Ref) iam.Command {
	return iam.SetTags{On: user, Remove: []string{iam.POSIXTag}}
}

// HasMFA reports whether the owner of a session used multi-factor authentication at a provider that is trusted for it.
func HasMFA(s *iam.Session) bool { return s.Tag(iam.MFATag) == "true" }

// MFATag returns the tag that [HasMFA] reads.
func MFATag() iam.Tag { return iam.Tag{Key: iam.MFATag, Value: "true"} }

// SignInUser returns the name of the user that represents the owner of an SSO session, or that restricts an LDAP session, or "".
func SignInUser(s *iam.Session) string { return s.Tag(iam.UserTag) }

// SignInUserTag returns the tag that [SignInUser] reads.
func SignInUserTag(name string) iam.Tag { return iam.Tag{Key: iam.UserTag, Value: name} }

// Entry returns the digest of the LDAP entry that a session or user belongs to, or "".
func Entry(r Tagged) string { return r.Tag(iam.EntryTag) }

// EntryTag returns the tag that [Entry] reads.
func EntryTag(digest string) iam.Tag { return iam.Tag{Key: iam.EntryTag, Value: digest} }

// SyncSignIn returns the tags of a stored user with the POSIX ids of the latest sign-in, and with the sign-in's LDAP entry, if any.
func SyncSignIn(stored []iam.Tag, latest *iam.User) []iam.Tag {
	for _, key := range []string{iam.POSIXTag, iam.EntryTag} {
		switch t := (iam.Tag{Key: key, Value: latest.Tag(key)}); {
		case t.Value != "" && !slices.Contains(stored, t):
			stored = append(withoutKey(stored, key), t)
		case t.Value == "" && key == iam.POSIXTag:
			stored = withoutKey(stored, key)
		}
	}
	return stored
}

// withoutKey returns a copy of tags, or nil if none remains.
func withoutKey(tags []iam.Tag, key string) (kept []iam.Tag) {
	for _, t := range tags {
		if t.Key != key {
			kept = append(kept, t)
		}
	}
	return kept
}
