package guard

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/doorward/doorward/api/ancestry"
	"github.com/doorward/doorward/api/effect"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// checkHeldSessions repeats the check for each role of which the original caller holds a session that outlasts the permission. The
// role may no longer trust the caller. The first check must ignore sessions, or the caller could have that role trust it again.
func (o *expiryCheck) checkHeldSessions(effects []effect.Effect, after *state.View) error {
	if !slices.ContainsFunc(effects, func(e effect.Effect) bool { return !IsCredential(e.Aspect) }) { // a new session must not read all others
		return nil
	}
	for _, s := range o.listRoleSessions(after, o.end) {
		with := *o
		with.before, with.after = o.reach(o.person, o.View, o.end), o.reach(o.person, after, o.end)
		with.before.held, _ = authz.Resolve(o.View, s.Key)
		with.after.held, _ = authz.Resolve(after, s.Key)
		if with.checkAll(effects) != nil {
			return iam.Errorf(iam.AccessDenied, "Your permission for this expires at %s, and your session of role %s would gain access that lasts longer. "+
				"First revoke that session with `doorward session revoke %s`, or ask an administrator.", o.end.ISO(), s.Parent.Name, s.Key)
		}
	}
	return nil
}

// listRoleSessions returns the original caller's longest session of each role, if it lasts beyond an instant.
func (p person) listRoleSessions(v *state.View, beyond iam.Time) []*iam.Session {
	own := p.holder(v)
	u := cmp.Or(p.from.User, p.from.Representative, &iam.User{Account: own.Account, ID: own.User, Person: own.Person, DN: own.DN, UUID: own.UUID})
	longest := map[iam.UniqueID]*iam.Session{}
	for s := range v.SessionsHeldBy(append(own.Identifiers(), u.Identifiers()...)) {
		h := ancestry.HolderOf(s)
		if s.Parent.Kind != iam.KindRole || s.Expires <= beyond || h != own && !ancestry.BelongsTo(&h, u) {
			continue
		}
		if other := longest[s.ParentID]; other == nil || other.Expires < s.Expires {
			longest[s.ParentID] = s
		}
	}
	return slices.SortedFunc(maps.Values(longest), func(a, b *iam.Session) int { return cmp.Compare(a.Key, b.Key) })
}

func (p person) holder(v *state.View) iam.Holder {
	if p.from.Session != nil {
		return ancestry.HolderOf(p.from.Session)
	}
	return ancestry.HolderOfOwner(v, p.from.Key.Owner)
}

// isHeld reports whether a role is that of the held session, or one that the session can assume. The session stands for all of its
// role, so a trust in any session name counts.
func (r *reach) isHeld(role *iam.Role) bool {
	if r.held == nil || r.held.Role == nil {
		return false
	}
	own := r.held.Role
	return role.ID == own.ID || strings.Contains(role.Trust, string(own.Account)+":assumed-role/"+own.Name+"/") ||
		r.mightAssume(r.held, "sts:AssumeRole", role)
}
