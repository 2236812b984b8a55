package fsm

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// maxAttributes is the maximum size, in bytes, of the stored attributes of a provisioned user or group.
const maxAttributes = 16 << 10

func checkSCIM(s *iam.SCIM) *iam.Error {
	if s == nil {
		return nil
	}
	return first(
		checkLength("The name at the identity provider", s.Name, 0, maxPath),
		checkLength("The attribute externalId", s.ExternalID, 0, maxPath),
		checkLength("The subject", s.Subject, 0, maxPath),
		checkLength("The text of all attributes", s.Attributes, 0, maxAttributes),
		checkLength("The hash of the token", string(s.Token), 0, hashSize),
	)
}

func (s *step) provision(c iam.Provision) *iam.Error {
	if err := checkSCIM(c.SCIM); err != nil {
		return err
	}
	if c.On.Kind == iam.KindGroup {
		g, err := s.group(c.On)
		if err == nil && !g.SCIM.Equal(c.SCIM) {
			g = clone(g)
			g.SCIM = c.SCIM
			s.put(iam.Change{Group: g})
		}
		return err
	}
	u, err := s.user(c.On)
	if err != nil || u.SCIM.Equal(c.SCIM) {
		return err
	}
	u = clone(u)
	s.setSCIM(u, c.SCIM)
	u.SCIMProvider = cmp.Or(u.SCIMProvider, c.Provider)
	s.put(iam.Change{User: u})
	return nil
}

// recordSCIMProvider returns the change that gives an account's token the only provider with sign-in, if the token has no provider.
func recordSCIMProvider(v *state.View, account iam.AccountID) []iam.Change {
	u, ok := v.User(account, iam.SCIMUser)
	if !ok || !u.SCIM.HasToken() || u.SCIMProvider != "" {
		return nil
	}
	providers := without(slices.Collect(v.Providers(account, "")), func(p *iam.Provider) bool { return p.SignIn == nil })
	if len(providers) != 1 {
		return nil
	}
	u = clone(u)
	u.SCIMProvider = providers[0].URL
	return []iam.Change{{User: u}}
}

// nameTombstone records that a provisioned user who has left no longer has a name, which tokens from before then still have.
func (s *step) nameTombstone(u *iam.User) iam.Change {
	digest := iam.DigestOf(iam.IdentifierOfUserName(u.SCIM.Name))
	return iam.Change{DeletedUser: &iam.DeletedUser{Account: u.Account, Digest: digest, Deleted: s.clock()}}
}

// isKnownByID reports whether a provisioned user's name matches no one, because its externalId matches an SSO user.
func isKnownByID(v *state.View, u *iam.User) bool {
	isOfProvider := func(other *iam.User) bool { return other.Person.Provider == v.SCIMProvider(u.Account) }
	return v.Level() >= iam.MatchLevel && slices.ContainsFunc(v.MatchedByID(u), isOfProvider)
}

// recordFormerNames returns the tombstones for those earlier versions of provisioned users that were renamed while they are disabled.
func (s *step) recordFormerNames(v *state.View, versions []*iam.User) (changes []iam.Change) {
	for _, was := range versions {
		if !was.SCIM.Pushed() || !was.IsDisabled() || isKnownByID(v, was) {
			continue
		}
		if is, ok := v.ProvisionedUser(was.Account, was.ID); ok && is.IsDisabled() && !strings.EqualFold(is.SCIM.Name, was.SCIM.Name) {
			changes = append(changes, s.nameTombstone(was))
		}
	}
	return changes
}

// setSCIM sets the SCIM data of a user, with the ancestry of a new token.
func (s *step) setSCIM(u *iam.User, scim *iam.SCIM) {
	switch {
	case !scim.HasToken():
		u.TokenAncestry = nil
	case !u.SCIM.HasToken() || !bytes.Equal(u.SCIM.Token, scim.Token):
		u.TokenAncestry = s.recordedAncestry()
	}
	u.SCIM = scim
}

// recordDeletedUser stores tombstones for a provisioned user that is deleted.
func (s *step) recordDeletedUser(u *iam.User) {
	if u.SCIM == nil {
		return
	}
	if u.SCIM.Pushed() && s.view.Level() >= iam.PersonLevel && !isKnownByID(s.view, u) {
		s.put(s.nameTombstone(u))
	}
	if u.SCIM.Pushed() && s.view.Level() >= iam.MatchLevel {
		s.put(iam.Change{DeletedUser: &iam.DeletedUser{Account: u.Account, Digest: iam.DigestOf(iam.IdentifierOfMatch(u.ID)), Deleted: s.clock()}})
	}
	for _, id := range []string{u.SCIM.ExternalID, u.SCIM.Subject} {
		if id != "" {
			s.put(iam.Change{DeletedUser: &iam.DeletedUser{Account: u.Account, Digest: iam.DigestOf(id), Deleted: s.now}})
		}
	}
}
