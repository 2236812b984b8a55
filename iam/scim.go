package iam

import "bytes"

// SCIM is what an identity provider has pushed of a user or group, with names and values as it has sent
// them. The user in whose name it pushes has the token.
type SCIM struct {
	Name       string // userName or displayName; empty: the user was not pushed
	ExternalID string
	Attributes string // the others, a JSON object
	Subject    string // claim sub of the person's identity tokens, if that is not ExternalID
	Disabled   bool   // the provider has made the user inactive, and can make it active again
	Token      []byte // SHA-256 of the token with which the user pushes others; nil: none
}

// Pushed reports whether an identity provider has pushed the user or group that has s, which may be nil.
func (s *SCIM) Pushed() bool { return s != nil && s.Name != "" }

// Equal reports whether two say the same; either may be nil.
func (s *SCIM) Equal(other *SCIM) bool {
	if s == nil || other == nil {
		return s == other
	}
	return s.Name == other.Name && s.ExternalID == other.ExternalID && s.Attributes == other.Attributes &&
		s.Subject == other.Subject && s.Disabled == other.Disabled && bytes.Equal(s.Token, other.Token)
}

// DeletedUser is what the store keeps of a pushed user who was deleted, for each id by which tokens of the identity provider
// may name the user: those that it issued before can be valid for long.
type DeletedUser struct {
	Account AccountID
	Digest  string // of the id, see [DigestOf]
	Deleted Time
}
