package history

import (
	"bytes"
	"cmp"
	"crypto/subtle"
	"fmt"
	"slices"
	"time"

	"github.com/doorward/doorward/api/entity"
	"github.com/doorward/doorward/iam"
)

// A secret that was replaced, or deleted without its owner, may have been retired because it leaked. Undo restores it as disabled
// unless the caller overrides that. A secret that was deleted together with its user or account works again, unless it has leaked
// or the deletion is older than maxSecretAge.

// maxSecretAge is the age of a change above which its undo enables no secret: no one has guarded that secret since.
const maxSecretAge = 30 * 24 * time.Hour

// ownerDeletion is the deletion of a user or account by one call, which may have taken several changes.
type ownerDeletion struct {
	call  string
	owner string // unique id or account number
}

// credentials are the access keys and service accounts of a change that is being undone.
type credentials struct {
	*undoer
	entry *iam.HistoryEntry
	call  string // the id of its request, or else its own

	keys            map[iam.AccessKeyID]*iam.Changed
	serviceAccounts map[iam.AccessKeyID]*iam.ServiceAccount // as they were
	users           map[iam.Ref]iam.UniqueID                // as they are after the change
	freed           map[recordKey]bool                      // the names of deleted and renamed users
	movedPassword   map[iam.UniqueID]bool                   // renamed users whose password is still the one that moved to the new name
}

// credentialsIn indexes a change, before its records are undone.
func (u *undoer) credentialsIn(e *iam.HistoryEntry) *credentials {
	c := &credentials{
		undoer: u, entry: e, call: cmp.Or(describe(e).Request, idOf(e)),
		keys: map[iam.AccessKeyID]*iam.Changed{}, serviceAccounts: map[iam.AccessKeyID]*iam.ServiceAccount{},
		users: map[iam.Ref]iam.UniqueID{}, freed: map[recordKey]bool{}, movedPassword: map[iam.UniqueID]bool{},
	}
	remaining := map[iam.UniqueID]bool{}
	for i := range e.Changed {
		if user := e.Changed[i].Is.User; user != nil {
			c.users[user.Ref()], remaining[user.ID] = user.ID, true
		}
	}
	for i := range e.Changed {
		switch r := &e.Changed[i]; {
		case r.Was.AccessKey != nil:
			c.keys[r.Was.AccessKey.ID] = r
		case r.Was.ServiceAccount != nil:
			c.serviceAccounts[r.Was.ServiceAccount.Key] = r.Was.ServiceAccount
		case r.Is.AccessKey != nil && r.Is.AccessKey.Password:
			t := u.targetAt(recordKeyOf(r.Is))
			c.movedPassword[c.users[r.Is.AccessKey.Owner]] = t.to.Delete == nil && !t.retiredSecret
		case r.Is.Delete != nil && r.Was.User != nil:
			c.freed[recordKeyOf(r.Is)] = true
			u.deleted[ownerDeletion{c.call, string(r.Was.User.ID)}] = !remaining[r.Was.User.ID]
		case r.Is.Delete != nil && r.Was.Account != nil:
			u.deleted[ownerDeletion{c.call, string(r.Was.Account.ID)}] = true
		}
	}
	return c
}

// skipReason returns why a credential is not restored although its change is undone, or "" if it is. A credential that was changed
// again is not restored along with something else, and a credential that its user changed is restored only by that user.
func (c *credentials) skipReason(r *iam.Changed, t *target) string {
	k, sa := r.Was.AccessKey, r.Was.ServiceAccount
	if k == nil && sa == nil || t.to.Delete == nil && r.Is.Delete != nil {
		return ""
	}
	var id iam.AccessKeyID
	var parent iam.Ref
	what := "Access key"
	switch {
	case sa != nil:
		what, id, parent = "Service account", sa.Key, sa.ParentRef()
	case k.Owner.Kind == iam.KindServiceAccount:
		what, id = "", k.ID
		if sa = c.serviceAccounts[id]; sa == nil {
			sa, _ = c.View.ServiceAccount(id)
		}
		if sa != nil {
			parent = sa.ParentRef()
		}
	default:
		id, parent = k.ID, k.Owner
	}
	actor, key := c.entry.Actor, c.keys[id]
	later := c.later[recordKey{iam.TableAccessKeys, "", string(id)}] // service accounts have an access key record too
	now, exists := c.View.AccessKey(id)
	owner := recordKey{iam.TableUsers, parent.Account, iam.Fold(parent.Name)}
	departedIn := c.departures.findChange(c.View, c.planned(owner).User)
	byUser := actor.Account() == parent.Account && iam.Fold(entity.UserOf(actor)) == iam.Fold(parent.Name) && !c.freed[owner]
	switch {
	case sa != nil && sa.IsLink() && key != nil && c.revokes(key) && (key.Is.AccessKey == nil || !key.Is.AccessKey.Quarantined):
		return formatSkipReason(what, id, "it belongs to a link, and a revoked link cannot be restored.")
	case parent.Kind == iam.KindRoot && r.Is.AccessKey != nil && r.Is.AccessKey.Quarantined:
		return formatSkipReason(what, id, "a quarantined key of a root user can only be replaced.")
	case len(later) > 0 && exists && now.Quarantined && key != nil && key.Is.AccessKey != nil && key.Is.AccessKey.Quarantined:
		if len(c.laterQuarantines[id]) == len(later) { // otherwise undoing them would not help
			c.overlapping = append(c.overlapping, c.laterQuarantines[id]...)
		}
		return formatSkipReason(what, id, fmt.Sprintf("it was changed or quarantined again later: see %s. Undo overlapping quarantines in one command.", formatChanges(later)))
	case len(later) > 0:
		return formatSkipReason(what, id, fmt.Sprintf("it was changed separately later: see %s.", formatChanges(later)))
	case departedIn != "" && key != nil && key.Is.AccessKey != nil && c.revokes(key):
		return formatSkipReason(what, id, fmt.Sprintf("SCIM has deactivated its user since: see change %s.", departedIn))
	case key != nil && c.removesSecret(key) && !c.canDecrypt(key.Was.AccessKey):
		return formatSkipReason(what, id, "its secret was encrypted with an encryption key that the store no longer has.")
	case byUser && (c.Caller.Account != parent.Account || !c.Caller.Is(parent.Name)):
		return formatSkipReason(what, id, fmt.Sprintf("user %s changed or revoked it, and only that user can undo that.", parent.Name))
	}
	return ""
}

// noMessage is the skip reason for the key of a service account. Only the service account itself is reported.
const noMessage = "-"

func formatSkipReason(what string, id iam.AccessKeyID, why string) string {
	if what == "" {
		return noMessage
	}
	return fmt.Sprintf("%s %s is not restored: %s", what, id, why)
}

// removesSecret reports whether the change of an access key deletes or replaces its secret.
func (s *viewer) removesSecret(key *iam.Changed) bool {
	return key.Is.Delete != nil || !s.isSameSecret(key.Was.AccessKey, key.Is.AccessKey)
}

// revokes reports whether the change of an access key stops its secret from working, at once or earlier than before.
func (s *viewer) revokes(key *iam.Changed) bool {
	was, is := key.Was.AccessKey, key.Is.AccessKey
	return s.removesSecret(key) || was.Status == iam.Active && is.Status != iam.Active || is.Expires != 0 && (was.Expires == 0 || is.Expires < was.Expires)
}

func (s *viewer) canDecrypt(k *iam.AccessKey) bool {
	_, err := s.Node.Secrets.OpenSecret(k.ID, k.Secret)
	return err == nil
}

// isSameSecret compares two versions of an access key. Their encrypted secrets differ after a rotation of the encryption key.
// If one cannot be decrypted, the times at which the secrets were set are compared.
func (s *viewer) isSameSecret(a, b *iam.AccessKey) bool {
	if len(a.Secret) > 0 && bytes.Equal(a.Secret, b.Secret) {
		return true
	}
	first, errFirst := s.Node.Secrets.OpenSecret(a.ID, a.Secret)
	second, errSecond := s.Node.Secrets.OpenSecret(b.ID, b.Secret)
	if errFirst != nil || errSecond != nil {
		return a.Created == b.Created
	}
	return subtle.ConstantTimeCompare(first, second) == 1
}

// retiresSecret reports whether a change replaces a secret, or deletes it without its owner.
func (c *credentials) retiresSecret(r *iam.Changed) bool {
	k := r.Was.AccessKey
	switch {
	case k == nil:
		was := scimToken(&r.Was)
		return len(was) > 0 && r.Is.User != nil && !bytes.Equal(was, scimToken(&r.Is))
	case r.Is.Delete == nil:
		return c.removesSecret(r)
	}
	withOwner := c.deleted[ownerDeletion{c.call, string(r.Owner)}] || c.deleted[ownerDeletion{c.call, string(k.Owner.Account)}]
	return !withOwner && !(k.Password && c.movedPassword[r.Owner])
}

// restoresOldSecret reports whether a change is older than maxSecretAge, and has deleted a secret. A password that has only moved to
// its user's new name is still in use.
func (c *credentials) restoresOldSecret(r *iam.Changed) bool {
	k := r.Was.AccessKey
	hasSecret := k != nil && !(k.Password && c.movedPassword[r.Owner]) || len(scimToken(&r.Was)) > 0
	return hasSecret && r.Is.Delete != nil && c.entry.Time.Add(maxSecretAge) < c.Now
}

func scimToken(c *iam.Change) []byte {
	if c.User == nil || c.User.SCIM == nil {
		return nil
	}
	return c.User.SCIM.Token
}

// settleSecrets leaves the secrets that do not change as they are stored, and disables the retired secrets that are restored.
func (u *undoer) settleSecrets() {
	for _, at := range u.order {
		t := u.targets[at]
		disable := (t.retiredSecret || t.oldSecret) && !u.enableSecrets
		switch key, token := t.to.AccessKey, scimToken(&t.to); {
		case key != nil && t.now.AccessKey != nil && u.isSameSecret(key, t.now.AccessKey):
			same := *key
			same.Secret = t.now.AccessKey.Secret
			t.to = iam.Change{AccessKey: &same}
		case disable && key != nil && key.Status == iam.Active:
			u.noteDisabled(t, u.disableKey(t), string(key.ID))
		case key != nil && key.Status == iam.Active && u.hasDeprovisionedOwner(key):
			u.notes = append(u.notes, fmt.Sprintf("%s %s is restored as disabled: SCIM has deleted its user.", u.disableKey(t), key.ID))
		case len(token) == 0 || bytes.Equal(token, scimToken(&t.now)) || t.to.User.Status != iam.Active:
		case disable || t.now.User == nil && u.hasLeakedIssuer(t, t.to.User.TokenAncestry):
			user := *t.to.User // which exists only for the token
			user.Status = iam.Inactive
			t.to = iam.Change{User: &user}
			u.noteDisabled(t, "The SCIM token of user", user.Name)
		}
	}
}

// hasDeprovisionedOwner reports whether a key is a service account of an SSO user whom SCIM has deleted since the last sign-in.
func (u *undoer) hasDeprovisionedOwner(k *iam.AccessKey) bool {
	sa := u.planned(recordKey{iam.TableServiceAccounts, "", string(k.ID)}).ServiceAccount
	if sa == nil {
		return false
	}
	owner := u.planned(recordKey{iam.TableUsers, sa.Account, iam.Fold(sa.Parent)}).User
	if owner == nil || owner.Role == "" {
		return false
	}
	return entity.DeprovisionedAt(u.View, sa.Account, slices.Concat(owner.ExternalIDs(), owner.MatchIdentifiers(), u.View.NamesToMatch(owner))...) > owner.SignedIn
}

// disableKey plans a disabled copy of a key and of its service account, and returns the kind of key for a message.
func (u *undoer) disableKey(t *target) (kind string) {
	key := *t.to.AccessKey
	key.Status = iam.Inactive
	t.to = iam.Change{AccessKey: &key}
	if key.Owner.Kind != iam.KindServiceAccount {
		return "Access key"
	}
	if of := u.targetAt(recordKey{iam.TableServiceAccounts, "", string(key.ID)}); of.to.ServiceAccount != nil {
		sa := *of.to.ServiceAccount
		sa.Status = iam.Inactive
		of.to, of.owner, of.derived = iam.Change{ServiceAccount: &sa}, t.owner, false
	}
	return "Service account"
}

func (u *undoer) noteDisabled(t *target, what, name string) {
	reason := "its secret was replaced or deleted"
	if t.oldSecret {
		reason = "its secret was deleted more than 30 days ago"
	}
	u.disabled = append(u.disabled, name)
	u.notes = append(u.notes, fmt.Sprintf("%s %s is restored as disabled: %s, and may have leaked.", what, name, reason))
}
