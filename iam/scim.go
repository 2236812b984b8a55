package iam

import (
	"bytes"
	"slices"
	"strings"
)

// SCIMUser is the user as which an identity provider makes SCIM changes.
const SCIMUser = "scim"

// NameClaims are the claims of an SSO user that are compared with the userName of provisioned users.
var NameClaims = []string{"email", "preferred_username"}

// ClaimedNames returns the values of the [NameClaims].
func (u *User) ClaimedNames() (names []string) {
	for _, claim := range NameClaims {
		names = append(names, ClaimValues(u.Claims, claim)...)
	}
	return names
}

// IdentifierOfUserName returns the id that finds a provisioned user, or its tombstone, by userName.
func IdentifierOfUserName(name string) string { return "userName:" + strings.ToLower(name) }

// IdentifierOfMatch returns the id that finds the SSO users whom a provisioned user has matched by name, or that user's tombstone.
func IdentifierOfMatch(id UniqueID) string { return "match:" + string(id) }

// MatchIdentifiers returns the [IdentifierOfMatch] of each of the user's matches that is not cleared.
func (u *User) MatchIdentifiers() (ids []string) {
	for _, id := range u.Matches {
		if !slices.Contains(u.Unmatched, id) {
			ids = append(ids, IdentifierOfMatch(id))
		}
	}
	return ids
}

// SCIM holds the attributes of a user or group as an identity provider provisioned them. Token is set on the user as whom
// the provider makes its SCIM calls.
type SCIM struct {
	Name       string // userName or displayName; empty: not provisioned
	ExternalID string
	Attributes string // the other attributes, a JSON object
	Subject    string // claim sub of the user's identity tokens, if it differs from ExternalID
	Disabled   bool   // the provider has disabled the user, and can enable the user again
	Token      []byte // SHA-256 of the token with which this user provisions others; nil: none
}

// Pushed reports whether an identity provider provisioned the user or group. The receiver may be nil.
func (s *SCIM) Pushed() bool { return s != nil && s.Name != "" }

// HasToken reports whether the user holds a SCIM token. The receiver may be nil.
func (s *SCIM) HasToken() bool { return s != nil && len(s.Token) > 0 }

// Equal reports whether s and other are equal. Either may be nil.
func (s *SCIM) Equal(other *SCIM) bool {
	if s == nil || other == nil {
		return s == other
	}
	return s.Name == other.Name && s.ExternalID == other.ExternalID && s.Attributes == other.Attributes &&
		s.Subject == other.Subject && s.Disabled == other.Disabled && bytes.Equal(s.Token, other.Token)
}

// DeletedUser is the tombstone of a provisioned user, one for each id by which the identity provider's tokens can name the
// user. Tokens that were issued before the deletion can stay valid for a long time. Any deleted user also leaves one for each
// [Holder.Tombstone] of its sessions. The first account also has the [SecretID.Tombstone] of each retired secret that still has sessions.
type DeletedUser struct {
	Account AccountID
	Digest  string // of the id, see [DigestOf]
	Deleted Time
}
