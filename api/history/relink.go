package history

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/printable"
)

// undoResumption completes the undo of a relink. The store has resumed and confirmed the user in changes of its own, and a directory
// check may hold back a new suspension. The users that the entry has got under other names lose the link too.
func (u *undoer) undoResumption(e *iam.HistoryEntry, r *iam.Changed, t *target) {
	was, is := r.Was.User, r.Is.User
	if was == nil || is == nil || t.to.User == nil || len(is.Linked) <= len(was.Linked) {
		return
	}
	link := is.Linked[len(is.Linked)-1]
	for _, linked := range u.View.UsersKnownAs(is.Account, link) {
		of := u.targetAt(recordKeyOf(iam.Change{User: linked}))
		if of.to.User == nil || !slices.Contains(linked.Linked, link) {
			continue
		}
		user := *of.to.User
		user.Linked = slices.DeleteFunc(slices.Clone(user.Linked), func(id string) bool { return id == link })
		switch {
		case user.Status != iam.Active:
		case was.Left && was.UUID != "":
			user.Status, user.Left, user.Suspension = iam.Inactive, true, was.Suspension
		default:
			user.Confirmed = cmp.Or(was.Confirmed, e.Time)
			u.notes = append(u.notes, fmt.Sprintf("The service accounts of user %s still work. To stop them now, run `doorward user disable %s`.", user.Name, printable.ShellWord(user.Name)))
		}
		of.to = iam.Change{User: &user}
		of.derived = false
	}
}
