package iam

// Suspension records why the store has made an SSO or LDAP user inactive.
type Suspension struct {
	Cause Cause
	Since Time // when the user was last active; the state machine sets it. Zero: before [SuspensionLevel]
}

// Cause is the reason for a [Suspension]. The values are stored, and appear in JSON.
type Cause string

// The causes for LDAP users.
const (
	EntryDisabled    Cause = "entry-disabled"
	EntryMissing     Cause = "entry-missing"
	EntryReplaced    Cause = "entry-replaced"
	NoPolicy         Cause = "no-policy"
	PolicyDetached   Cause = "policy-detached"
	Unconfirmed      Cause = "unconfirmed"
	DirectoryRemoved Cause = "directory-removed"
	NotStorable      Cause = "not-storable"
)

// The causes for SSO users. PersonDisabled applies to LDAP users too.
const (
	NotTrusted      Cause = "not-trusted"
	ProviderRemoved Cause = "provider-removed"
	RoleDeleted     Cause = "role-deleted"
	SignInTooOld    Cause = "sign-in-too-old"
	GroupMissing    Cause = "group-missing"
	PersonDisabled  Cause = "person-disabled"
)

// The causes that follow from [Mappings]. Every other cause takes precedence.
const (
	ClaimMissing  Cause = "claim-missing"
	NoMappedGroup Cause = "no-mapped-group"
	TooManyGroups Cause = "too-many-groups"
)

// IsFromMappings reports whether the state machine begins and ends such a suspension by itself.
func (c Cause) IsFromMappings() bool {
	return c == ClaimMissing || c == NoMappedGroup || c == TooManyGroups
}

// IsAbsence reports whether the cause is that something was not found, which one accident can cause for many users.
func (c Cause) IsAbsence() bool {
	return c == EntryMissing || c == EntryReplaced || c == NoPolicy || c == DirectoryRemoved
}

// SuspendedFor returns the recorded cause of the user's suspension, or "".
func (u *User) SuspendedFor() Cause {
	if !u.Left || u.Suspension == nil {
		return ""
	}
	return u.Suspension.Cause
}

// SuspendedSince returns the recorded time of the user's suspension, or zero.
func (u *User) SuspendedSince() Time {
	if !u.Left || u.Suspension == nil {
		return 0
	}
	return u.Suspension.Since
}

// Suspended returns the user for a [KeepPerson] that suspends it at a feature level. A disabled user stays disabled.
func (u *User) Suspended(cause Cause, level uint16) User {
	now := *u
	now.Left = !u.IsDisabled()
	now.Suspension = nil
	now.Confirmed = 0
	if now.Left && level >= SuspensionLevel {
		now.Suspension = &Suspension{Cause: cause}
	}
	return now
}

// NodeSettings identifies the LDAP settings that a node has for an account.
type NodeSettings struct {
	Node   string
	Digest string // empty: the node has none
}
