package guard

import (
	"cmp"

	"github.com/doorward/doorward/api/effect"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/aspect"
	"github.com/doorward/doorward/iam/state"
)

// IsCredential reports whether an effect is on an access key, service account, link or session.
func IsCredential(what effect.Aspect) bool { return what.Class() == aspect.Credential }

// onOwner returns the queries for a permission on the owner of a credential.
func (g *guard) onOwner(permission string, owner iam.Ref) (all []query) {
	for _, on := range g.targetsOf(owner) {
		on.ARN = cmp.Or(on.ARN, "*") // a session can outlive its parent
		all = append(all, query{permission: permission, on: on})
	}
	return all
}

// accessKey authorizes an effect on the key of a user, root user or service account.
func (g *guard) accessKey(e *effect.Effect) error {
	key := cmp.Or(e.Record.After.AccessKey, e.Record.Before.AccessKey)
	switch root := e.Subject.Kind == iam.KindRoot; {
	case root && e.Created:
		return g.need(onAll("doorward:CreateAccount"))
	case e.Subject.Account != g.Caller.Account:
		return errNoRule
	case key.Owner.Kind == iam.KindServiceAccount:
		return g.serviceAccount(e)
	case root && g.Basis.has(RootKey):
		return cmp.Or(g.needTenantRoot(e), g.changeKey(e, key), g.checkRootKeyRemains(e))
	case root:
		return cmp.Or(g.rootKey(e), g.changeKey(e, key), g.checkRootKeyRemains(e))
	}
	return g.changeKey(e, key)
}

func (g *guard) changeKey(e *effect.Effect, key *iam.AccessKey) error {
	switch {
	case e.Aspect == effect.Expiry:
		return g.need(g.onOwner("iam:UpdateAccessKey", e.Subject)...)
	case e.NewValue == "" && e.Deleted:
		return g.needNoDeny(g.onOwner("iam:DeleteAccessKey", e.Subject)[0])
	case e.NewValue == "":
		return g.need(g.onOwner("iam:DeleteAccessKey", e.Subject)...)
	case e.OldValue == "":
		questions := g.onOwner("iam:CreateAccessKey", e.Subject)
		on := targetIn(g.After, e.Subject)
		if e.Created && key.Password { // one call creates both, and has the tags as request tags
			questions = append(questions, query{permission: "iam:CreateAccessKey", on: Target{ARN: on.ARN}, with: Parameters{Tags: on.Tags}})
		}
		return g.need(questions...)
	}
	if e.OldValue != e.NewValue {
		permission := "iam:CreateAccessKey"
		if g.Basis.has(Password) && key.Password && g.Caller.Own() && g.Caller.isUser(e.Subject, g.View) {
			permission = "iam:ChangePassword"
		}
		if err := g.need(g.onOwner(permission, e.Subject)...); err != nil || e.OldExpiry == e.NewExpiry {
			return err
		}
	}
	return g.need(g.onOwner("iam:UpdateAccessKey", e.Subject)...)
}

// rootKey allows only a root user to change that root user's keys.
func (g *guard) rootKey(e *effect.Effect) error {
	if g.Caller.Root() && g.Caller.LongTerm() && !g.Caller.Inside {
		return nil
	}
	return iam.Errorf(iam.AccessDenied, "Only the root user of account %s, with an access key of its own, can change its access key %s.", e.Subject.Account, e.Name)
}

// needTenantRoot requires the operator's permission to replace the root key of the account that the call has entered.
func (g *guard) needTenantRoot(e *effect.Effect) error {
	if !g.Caller.Inside || e.Subject.Account == g.View.Store().Account {
		return errNoRule
	}
	return g.need(onAccount("doorward:ReplaceAccountRootKey", g.View, e.Subject.Account))
}

// checkRootKeyRemains rejects a change that leaves the root user without an active key that has no expiration.
func (g *guard) checkRootKeyRemains(e *effect.Effect) error {
	if !e.Shortens() {
		return nil
	}
	for key := range g.After.KeysOf(e.Subject) {
		if key.Status == iam.Active && key.Expires == 0 {
			g.verdict.Depends = append(g.verdict.Depends, authz.Record{Table: iam.TableAccessKeys, Name: string(key.ID)})
			return nil
		}
	}
	return iam.Errorf(iam.UnmodifiableEntity, "This is the root user's last active access key without an expiration. Create another one first.").WithReason(iam.ReasonLastAdministrator)
}

// serviceAccount authorizes an effect on a service account or link. Its owner needs no Allow. Any other caller needs the permission,
// the setting manage_service_accounts and, to grant access, iam:CreateAccessKey.
func (g *guard) serviceAccount(e *effect.Effect) error {
	_, _, id := state.KeyOf(cmp.Or(e.Record.After, e.Record.Before))
	was, _ := g.View.ServiceAccount(iam.AccessKeyID(id))
	is, _ := g.After.ServiceAccount(iam.AccessKeyID(id))
	last, permission := cmp.Or(is, was), "doorward:UpdateServiceAccount"
	if was == nil {
		permission = "doorward:CreateServiceAccount"
	} else if is == nil {
		permission = "doorward:DeleteServiceAccount"
	}
	owner, whole := last.ParentRef(), was == nil || is == nil
	manage, createKey := g.onOwner(permission, owner), g.onOwner("iam:CreateAccessKey", owner)
	switch own := g.owns(last, whole); {
	case own && is == nil && last.IsLink() && last.Expires <= g.Now:
		return nil // a new link replaces expired ones
	case own:
		return g.needNoDeny(query{permission: permission, on: Target{ARN: g.Caller.ARN}})
	case is == nil && e.Deleted:
		return g.needNoDeny(manage[0])
	case is == nil && last.IsLink():
		return g.need(manage...)
	case was == nil && last.IsLink():
		return errNoRule
	case was == nil && e.Created && !g.Basis.has(Import): // it is restored with its user
		return g.need(createKey...)
	}
	switch imported := whole && g.isImported(last); {
	case imported && is == nil && g.need(g.onOwner("iam:DeleteAccessKey", owner)...) == nil:
		return g.needNoDeny(manage[0])
	case !g.View.Settings().ManageServiceAccounts && !(imported && was == nil):
		return cmp.Or(g.need(manage...), error(iam.Errorf(iam.AccessDenied,
			"Only %s manages its service accounts, unless the setting manage_service_accounts is true. An administrator can change it.", last.Parent)))
	case is != nil && (e.Aspect == effect.Expiry || IsCredential(e.Aspect) && (e.Extends() || e.OldValue != e.NewValue)):
		return cmp.Or(g.need(manage...), g.need(createKey...))
	}
	return g.need(manage...)
}

// owns reports whether the caller manages a service account as its owner: with a key of the user's own, or signed in by LDAP or SSO.
// A session without a session policy may also create and delete links.
func (g *guard) owns(s *iam.ServiceAccount, createdOrDeleted bool) bool {
	c := &g.Caller
	if !c.isUser(s.ParentRef(), g.After) {
		return false
	}
	return c.Own() || c.Person() || c.SignedIn() || s.IsLink() && createdOrDeleted && !c.isNarrowed()
}

// isImported reports whether an import creates or prunes a service account, or the caller could run an import that does.
func (g *guard) isImported(s *iam.ServiceAccount) bool {
	return g.Basis.has(Import) || s.Origin != "" && g.need(onAll("doorward:Import")) == nil
}

// session authorizes the creation or revocation of a session.
func (g *guard) session(e *effect.Effect) error {
	switch {
	case !e.Record.Deletes():
		return allowIf(g.Basis.has(STS))
	case e.Deleted, e.Created: // the state machine revokes the sessions of a parent that is deleted or restored
		return nil
	case e.Name == string(g.Caller.KeyID): // no policy can prevent a logout
		return nil
	case e.Subject.Account != g.Caller.Account:
		return errNoRule
	}
	return g.need(g.onOwner("doorward:RevokeSessions", e.Subject)...)
}
