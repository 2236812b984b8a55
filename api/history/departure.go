package history

import (
	"github.com/doorward/doorward/api/ancestry"
	"github.com/doorward/doorward/api/settle"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// The keys of a user whom SCIM has deactivated stay disabled if the user returns. The deactivation does not write a key that is already
// disabled, so the undo of that earlier change finds no later change of the key.

// departure is a change in which SCIM has deactivated a user. A deletion by SCIM begins with one.
type departure struct {
	user   *iam.User
	change string
}

// departures are indexed by the identifiers of their users.
type departures map[string][]departure

// addFrom adds the departure that a changed record shows, if any.
func (d departures) addFrom(e *iam.HistoryEntry, r *iam.Changed) {
	if !settle.HasDeparted(r.Is.User) || settle.HasDeparted(r.Was.User) {
		return
	}
	for _, id := range append(r.Is.User.Identifiers(), iam.IdentifierOfMatch(r.Is.User.ID), iam.IdentifierOfUserName(r.Is.User.SCIM.Name)) {
		d[id] = append(d[id], departure{r.Is.User, idOf(e)})
	}
}

// findChange returns the ID of a change in which the person that a user represents has departed, or "". The user may be nil.
func (d departures) findChange(v *state.View, u *iam.User) string {
	if u == nil {
		return ""
	}
	holder := ancestry.HolderOfUser(u)
	for _, id := range holder.Identifiers() {
		for _, x := range d[id] {
			if ancestry.BelongsTo(&holder, x.user) {
				return x.change
			}
		}
	}
	for _, id := range u.MatchIdentifiers() {
		if len(d[id]) > 0 {
			return d[id][0].change
		}
	}
	for _, id := range v.NamesToMatch(u) {
		for _, x := range d[id] {
			_, exists := v.ProvisionedUser(u.Account, x.user.ID) // the match of a deleted user may be gone
			if !exists || v.Level() < iam.MatchLevel {           // Until the floor is 21: no match is stored.
				return x.change
			}
		}
	}
	return ""
}
