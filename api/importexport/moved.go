package importexport

import (
	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/portable"
	"github.com/doorward/doorward/iam"
)

// exportedFrom returns the ID of the account that a document was exported from, or "" if it is not a Doorward export.
func exportedFrom(c *call.Call, source string) iam.AccountID {
	cluster, account, isExport := (&portable.Document{Source: source}).ExportedFrom()
	switch {
	case !isExport:
		return ""
	case account != "":
		return account
	case cluster == c.View.Store().ClusterID:
		return c.View.Store().Account
	}
	return iam.FirstAccount
}

// rewriteAccount replaces the exporting account's ID with the caller's in a document. Otherwise its trust policies and
// Deny statements would still refer to the old account.
func (i *importing) rewriteAccount(d *portable.Document) {
	old := exportedFrom(i.Call, d.Source)
	if !old.Valid() || old == i.Caller.Account {
		return
	}
	for _, identity := range d.Move(old, i.Caller.Account) {
		i.moved[identity] = old
	}
}
