package iam

import "strings"

// Tags that carry the results of a sign-in to the sidecars, from feature level 12 on. Older sidecars ignore them, and so grant less.
// Doorward reads and writes them through package released.
const (
	// POSIXTag has the ids from the directory or token as UID:GID, on a session and on the user that represents its owner.
	POSIXTag = "aws:POSIX"
	// MFATag is "true" on a session whose owner used multi-factor authentication at a provider that is trusted for it.
	MFATag = "aws:MultiFactorAuthPresent"
	// UserTag is on an SSO session. It names the user that represents the session's owner in its role, which may not exist yet.
	// On an LDAP session without a user of its own name, it names another user of the entry, whose restrictions apply.
	UserTag = "aws:SignInUser"
	// EntryTag is a digest of the DN and the unique id of an LDAP entry. It is on the entry's sessions and, from the first access
	// request on, on the user that represents the entry.
	EntryTag = "aws:DirectoryEntry"
)

// Tag returns the value of a tag by its exact key, or "".
func (u *User) Tag(key string) string {
	for _, t := range u.Tags {
		if t.Key == key {
			return t.Value
		}
	}
	return ""
}

// IsOfEntry reports whether the user represents an LDAP entry. digest is the entry's [EntryTag], or "" if that is unknown. It
// distinguishes the entry from a deleted one with the same DN.
func (u *User) IsOfEntry(dn, digest string) bool {
	known := u.Tag(EntryTag)
	return u.DN != "" && u.DN == dn && (known == "" || digest == "" || known == digest)
}

// RequesterID identifies the user in access requests. The ID of an SSO user contains the name of the last session, which the
// user chooses, so it is neither stable nor unique. The name of an SSO user is both.
func (u *User) RequesterID() UniqueID {
	if u.Role != "" {
		return UniqueID("sso:" + Fold(u.Name))
	}
	return u.ID
}

// RequestID returns the id of the access request that owns the policy, from a name such as grant-read@photos=ID.
func (p InlinePolicy) RequestID() (id string, owned bool) {
	_, id, owned = strings.Cut(p.Name, "=")
	return id, owned && strings.HasPrefix(p.Name, "grant-")
}
