package history

import (
	"strings"

	"github.com/doorward/doorward/iam"
)

// collectGrantors gathers the ARNs under which a deleted user with the name granted access that still exists. A grant outlasts the
// history, so the history may no longer have any record of that user.
func (f *eraser) collectGrantors(name string) {
	if _, exists := f.View.User(f.Caller.Account, name); exists {
		return
	}
	current := map[string]bool{}
	for u := range f.View.Users(f.Caller.Account, "") {
		for _, arn := range actorARNs(u) {
			current[iam.Fold(string(arn))] = true
		}
	}
	for c := range f.View.Table(iam.TableGrantors) {
		g := c.Grantor
		if g.By.Account() != f.Caller.Account || iam.Fold(string(g.By[strings.LastIndexByte(string(g.By), '/')+1:])) != iam.Fold(name) {
			continue
		}
		// An SSO user grants access as a role session with the user's name.
		switch kind, _, _ := strings.Cut(g.By.Resource(), "/"); {
		case current[iam.Fold(string(g.By))]:
		case kind == "user", kind == "assumed-role":
			f.texts[string(g.By)] = true
			f.grants++
			f.last = f.Now // every backup so far may have the grant
		}
	}
}
