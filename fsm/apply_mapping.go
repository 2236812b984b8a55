package fsm

import (
	"slices"
	"strings"

	"github.com/doorward/doorward/iam"
)

// The groups of an SSO user follow from the user's claims and the mappings of the role. The command that changes either also updates
// the groups, so no crash or concurrent sign-in can leave a Deny out.

const (
	maxMappings    = 100 // of one group
	maxClaimName   = 255
	maxMappedValue = 1024
)

// unmappableClaims are not stored, or, in the case of email, can be chosen by the user.
var unmappableClaims = []string{"iss", "azp", "exp", "iat", "nbf", "email"}

func (s *step) mapGroups(c iam.MapGroups) *iam.Error {
	edited := map[*iam.Group]*iam.Group{}
	for i, m := range slices.Concat(c.Remove, c.Add) {
		old, err := s.group(iam.Ref{Account: m.Mapping.Role.Account(), Kind: iam.KindGroup, Name: m.Group})
		if err != nil {
			return err
		}
		g, isAdded := edited[old], i >= len(c.Remove)
		if g == nil && slices.Contains(old.SSO, m.Mapping) == isAdded {
			continue
		}
		if g == nil {
			g = clone(old)
			edited[old] = g
			s.put(iam.Change{Group: g})
		}
		g.SSO = without(g.SSO, func(other iam.SSOMapping) bool { return other == m.Mapping })
		if !isAdded {
			continue
		}
		g.SSO = with(g.SSO, m.Mapping)
		if err := s.checkMappings(g); err != nil {
			return err
		}
	}
	return s.applyMappings()
}

// checkMappings validates the mappings of a group. Like a trust policy, a mapping outlasts the deletion of its provider.
func (s *step) checkMappings(g *iam.Group) *iam.Error {
	if len(g.SSO) > maxMappings {
		return tooMany("MappingsPerGroup", maxMappings)
	}
	for _, m := range g.SSO {
		role, exists := s.view.Role(g.Account, m.RoleRef().Name)
		switch {
		case g.DN != "" || g.SCIM != nil:
			return iam.Errorf(iam.UnmodifiableEntity, "The members of group %s are managed by LDAP or SCIM. Map the value to another group.", g.Name)
		case !exists || role.ARN() != m.Role:
			return noSuch(iam.KindRole, m.RoleRef().Name)
		case m.Claim != strings.ToLower(m.Claim) || slices.Contains(unmappableClaims, m.Claim):
			return iam.Errorf(iam.InvalidInput, "The claim %s cannot be mapped to a group. To select one user, map the claim sub.", m.Claim)
		}
		if err := first(
			checkLength("The provider", m.Provider, 1, maxPath),
			checkLength("The claim", m.Claim, 1, maxClaimName),
			checkLength("The value", m.Value, 1, maxMappedValue),
		); err != nil {
			return err
		}
	}
	return nil
}

// applyMappings updates the users and sessions of the roles whose mappings the step has changed so far.
func (s *step) applyMappings() *iam.Error {
	roles := s.findRemappedRoles()
	if len(roles) == 0 {
		return nil
	}
	next := s.view.Edit()
	next.Add(s.changes)
	after := next.Peek()
	for _, ref := range roles {
		role, exists := after.Role(ref.Account, ref.Name)
		if !exists { // the same undo deletes it
			role, exists = s.view.Role(ref.Account, ref.Name)
		}
		if !exists {
			continue
		}
		mappings := after.Mappings(role)
		for old := range after.PeopleOf(role) {
			if u := s.regroup(old, mappings); !u.HasSameGroups(old) {
				s.put(iam.Change{User: u})
			}
		}
		for session := range after.SessionsOf(role.Ref()) {
			if !session.NeedsUser && isSignIn(session) && mappings.AppliesTo(providerOf(session)) {
				bound := clone(session)
				bound.NeedsUser = true
				s.put(iam.Change{Session: bound})
			}
		}
	}
	if len(s.changes) > s.most() {
		return iam.Errorf(iam.LimitExceeded, "The mapping would change %d users, groups and sessions; the maximum is %d. Delete the users who have left, or revoke the role's sessions.", len(s.changes), s.most())
	}
	return nil
}

func (s *step) findRemappedRoles() (roles []iam.Ref) {
	mappingsIn := func(c iam.Change) []iam.SSOMapping {
		if c.Group == nil {
			return nil
		}
		return c.Group.SSO
	}
	for _, c := range s.changes {
		if c.Table() != iam.TableGroups {
			continue
		}
		for _, m := range slices.Concat(mappingsIn(c), mappingsIn(s.view.Inverse(c))) {
			if !slices.Contains(roles, m.RoleRef()) {
				roles = append(roles, m.RoleRef())
			}
		}
	}
	return roles
}

// regroup returns a copy of an SSO user with the groups, or the suspension, that follow from its claims.
func (s *step) regroup(old *iam.User, mappings *iam.Mappings) *iam.User {
	u := old.Ungrouped()
	groups, rejection := mappings.Evaluate(u.Person.Provider, u.Claims)
	u.Groups = groups
	if rejection != "" && u.Status == iam.Active {
		u.Status, u.Left = iam.Inactive, true
		s.recordSuspension(&u, old, rejection)
	}
	return &u
}

// hasDerivedGroups reports whether mappings decide the groups of a user.
func (s *step) hasDerivedGroups(u *iam.User) bool {
	return u.Role != "" && s.view.Level() >= iam.MappingLevel
}

// deriveGroups is regroup for any user that a command is about to write.
func (s *step) deriveGroups(u *iam.User) {
	if !s.hasDerivedGroups(u) {
		return
	}
	ref, _, _ := u.SignInRole()
	if role, ok := s.view.Role(ref.Account, ref.Name); ok {
		*u = *s.regroup(u, s.view.Mappings(role))
	}
}

func (s *step) isMapped(ref iam.Ref, provider string) bool {
	role, ok := s.view.Role(ref.Account, ref.Name)
	return ok && s.view.Mappings(role).AppliesTo(provider)
}

// checkOnlyUser rejects a second user for a person in a role with mappings. Concurrent first sign-ins could otherwise create one with
// the groups of the older token.
func (s *step) checkOnlyUser(u *iam.User) *iam.Error {
	role, _, _ := u.SignInRole()
	for _, other := range s.view.UsersKnownAs(u.Account, u.Person.Subject) {
		if other.Person == u.Person && other.Role == u.Role && s.isMapped(role, u.Person.Provider) {
			return iam.Errorf(iam.ConcurrentModification, changedMeanwhile)
		}
	}
	return nil
}

// isSignIn reports whether a token has started a session.
func isSignIn(session *iam.Session) bool {
	return session.Parent.Kind == iam.KindRole && session.Issuer == "" && providerOf(session) != ""
}

func providerOf(session *iam.Session) string {
	_, url, _ := strings.Cut(session.Tag(iam.ProviderTag), "/")
	return url
}

// checkRoleUnmapped rejects the deletion of a role with mappings, which a new role of that name would inherit.
func (s *step) checkRoleUnmapped(r *iam.Role) *iam.Error {
	if all := s.view.MappingsOf(r); len(all) > 0 {
		return iam.Errorf(iam.DeleteConflict, "Role %s has SSO mappings, such as for group %s. Remove them first with `doorward oidc unmap`.", r.Name, all[0].Group)
	}
	return nil
}

func checkGroupUnmapped(g *iam.Group) *iam.Error {
	if len(g.SSO) > 0 {
		return iam.Errorf(iam.DeleteConflict, "Group %s gets members from SSO mappings. Remove them first with `doorward oidc unmap`.", g.Name)
	}
	return nil
}
