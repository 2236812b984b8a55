package state

import "github.com/doorward/doorward/iam"

// UseRef returns the reference under which the used actions of a user or role are recorded, and when it was created. The reference has
// the unique ID, so that the actions follow a renamed user. Other references are returned unchanged.
func (v *View) UseRef(ref iam.Ref) (_ iam.Ref, created iam.Time) {
	var id iam.UniqueID
	if u, ok := v.User(ref.Account, ref.Name); ok && ref.Kind == iam.KindUser {
		id, created = u.ID, u.Created
	} else if r, ok := v.Role(ref.Account, ref.Name); ok && ref.Kind == iam.KindRole {
		id, created = r.ID, r.Created
	}
	if id != "" && v.Level() >= iam.UsesByIDLevel {
		ref.Name = "#" + string(id) // no name has this character
	}
	return ref, created
}
