package guard

import (
	"github.com/doorward/doorward/api/effect"
	"github.com/doorward/doorward/iam"
)

// isQuarantine reports whether an effect only quarantines a user's key, service account or link, or undoes its quarantine, and the
// caller is allowed to disable that user, which does more. For a tenant's root key, the caller must be allowed to replace that key.
// The undo also needs the permission to enable the key, even if the key stays disabled, but not the setting manage_service_accounts.
func (g *guard) isQuarantine(e *effect.Effect) bool {
	isStatusChange := IsCredential(e.Aspect) && e.OldValue == e.NewValue || e.Aspect == effect.Expiry
	if !isStatusChange || e.Subject.Account != g.Caller.Account {
		return false
	}
	was, existed := g.View.AccessKey(iam.AccessKeyID(e.Name))
	is, exists := g.After.AccessKey(iam.AccessKeyID(e.Name))
	if !existed || !exists || was.Expires != is.Expires || was.Created != is.Created {
		return false
	}
	begins, isUndone := is.Quarantined && IsCredential(e.Aspect) && e.NewExpiry == 0, was.Quarantined && !is.Quarantined && IsRestore(g.Command)
	switch {
	case !begins && !isUndone:
		return false
	case e.Subject.Kind == iam.KindRoot:
		return begins && g.needTenantRoot(e) == nil
	case isUndone && (is.Owner.Kind != iam.KindServiceAccount || g.need(g.onOwner("doorward:UpdateServiceAccount", e.Subject)...) != nil):
		return false
	}
	return e.Subject.Kind == iam.KindUser && g.need(g.onOwner("iam:UpdateUser", e.Subject)...) == nil
}

// IsRestore reports whether a command is that of an undo or restore.
func IsRestore(cmd iam.Command) bool {
	if guarded, ok := cmd.(iam.Guarded); ok {
		cmd = guarded.Command
	}
	_, ok := cmd.(iam.Restore)
	return ok
}
