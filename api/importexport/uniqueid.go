package importexport

import (
	"slices"
	"strings"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

// checkUniqueIDs rejects an exported document that restricts a user or role by a unique ID that the account lacks. An import issues new
// IDs, so the restriction would miss the imported identity.
func (w *plannedItem) checkUniqueIDs(d call.Draft) error {
	for _, st := range policy.ParseStored([]byte(d.Document), d.Kind).Statements {
		for _, id := range st.ListRestrictedIDs() {
			isStored := slices.ContainsFunc(d.Stored, func(stored string) bool { return strings.Contains(stored, id) })
			if !isStored && !w.i.hasUniqueID(id) {
				return iam.Errorf(iam.MalformedPolicyDocument,
					"A condition on aws:userid names the unique ID %s, which no user or role of this account has, because an import issues new IDs. Use aws:PrincipalArn.", id)
			}
		}
	}
	return nil
}

// hasUniqueID reports whether a user or role of the account had an ID before the import.
func (i *importing) hasUniqueID(id string) bool {
	if i.uniqueIDs == nil {
		i.uniqueIDs = map[iam.UniqueID]bool{}
		for u := range i.View.Users(i.Caller.Account, "") {
			i.uniqueIDs[u.ID] = true
		}
		for r := range i.View.Roles(i.Caller.Account, "") {
			i.uniqueIDs[r.ID] = true
		}
	}
	return i.uniqueIDs[iam.UniqueID(strings.ToUpper(id))]
}
