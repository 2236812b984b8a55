package history

import (
	"slices"

	"github.com/doorward/doorward/api/entity"
	"github.com/doorward/doorward/iam"
)

// checkServiceControl blocks an undo that removes a tenant's only Allow and retains policies that were added later. An undo can
// restore any list of policies that the account has had.
func (u *undoer) checkServiceControl() {
	for _, at := range u.order {
		to, now := u.targets[at].to.Account, u.targets[at].now.Account
		if to == nil || now == nil || entity.CheckSomeAllow(to.ServiceControl, now.ServiceControl) == nil {
			continue
		}
		hadThem := func(r iam.Changed) bool {
			return r.Was.Account != nil && r.Was.Account.ID == to.ID && slices.Equal(r.Was.Account.ServiceControl, to.ServiceControl)
		}
		if !slices.ContainsFunc(u.chosen, func(e iam.HistoryEntry) bool { return slices.ContainsFunc(e.Changed, hadThem) }) {
			u.block("No service control policy of account %s would have an Allow, so every request would be denied. Undo their later changes too.", to.Name)
		}
	}
}
