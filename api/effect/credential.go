package effect

import (
	"bytes"
	"reflect"

	"github.com/doorward/doorward/iam"
)

// beginCredential makes owner the subject of the next effects. A credential is created and deleted with its owner.
func (d *differ) beginCredential(owner iam.Ref) {
	at := folded(owner)
	if now, renamed := d.renamedTo[at]; renamed {
		owner = now
	}
	d.subject = Effect{Subject: owner, Created: d.created[at], Deleted: d.deleted[at]}
}

// usableUntil returns when a credential stops being usable, or zero if it is disabled.
func usableUntil(status iam.Status, expires iam.Time) iam.Time {
	switch {
	case status != iam.Active:
		return 0
	case expires == 0:
		return NoExpiry
	}
	return expires
}

// key compares an access key. The key of a service account is compared as part of the service account.
func (d *differ) key(was, is *iam.AccessKey) {
	_, _, last := orZero(was, is)
	if last.Owner.Kind == iam.KindServiceAccount {
		d.serviceAccount(last.ID)
		return
	}
	d.beginCredential(last.Owner)
	if other := d.renamedPassword(was, is); other != nil && is == nil {
		return // compared under its new id
	} else if other != nil {
		moved := *other
		if moved.Created == is.Created { // the same secret, encrypted for the new id
			moved.Secret = is.Secret
		}
		was = &moved
	}
	old, new, _ := orZero(was, is)
	d.add(Key, string(last.ID), usableUntil(old.Status, old.Expires), usableUntil(new.Status, new.Expires), string(old.Secret), string(new.Secret))
	d.addOpaque(Expiry, string(last.ID), was != nil && is != nil && hasHiddenChange(was, is))
}

// renamedPassword returns the counterpart of a password key whose id changes with the name of its user, or nil.
func (d *differ) renamedPassword(was, is *iam.AccessKey) *iam.AccessKey {
	_, _, last := orZero(was, is)
	if !last.Password || was != nil && is != nil {
		return nil
	}
	view, names := d.before, d.renamedFrom
	if is == nil {
		view, names = d.after, d.renamedTo
	}
	if owner, renamed := names[folded(last.Owner)]; renamed {
		for other := range view.KeysOf(owner) {
			if other.Password {
				return other
			}
		}
	}
	return nil
}

// hasHiddenChange reports whether a key has a change that affects neither its secret nor how long it is usable.
func hasHiddenChange(was, is *iam.AccessKey) bool {
	keepsSecret := bytes.Equal(was.Secret, is.Secret)
	endsQuarantine := was.Quarantined && !is.Quarantined && keepsSecret
	changesIssuance := keepsSecret && (was.Created != is.Created || !reflect.DeepEqual(was.Ancestry, is.Ancestry))
	return (was.Expires != is.Expires || endsQuarantine) && is.Status != iam.Active || changesIssuance
}

// serviceAccount compares a service account together with its key, once, whichever of the two records has changed.
func (d *differ) serviceAccount(id iam.AccessKeyID) {
	if d.serviceAccounts[id] {
		if s, exists := d.after.ServiceAccount(id); exists {
			d.subject.Subject = s.Ref() // for [differ.otherFields]
		}
		return
	}
	if d.serviceAccounts == nil {
		d.serviceAccounts = map[iam.AccessKeyID]bool{}
	}
	d.serviceAccounts[id] = true
	was, _ := d.before.ServiceAccount(id)
	is, _ := d.after.ServiceAccount(id)
	if was == nil && is == nil {
		d.addOpaque(Undeclared, "AccessKey.Owner", true)
		return
	}
	old, new, last := orZero(was, is)
	what := ServiceAccount
	if last.IsLink() {
		what = Link
	}
	before, _ := d.before.AccessKey(id)
	after, _ := d.after.AccessKey(id)
	d.beginCredential(last.ParentRef())
	d.add(what, string(id), usableUntil(old.Status, old.Expires), usableUntil(new.Status, new.Expires), secretAndPolicy(was, before), secretAndPolicy(is, after))
	if is != nil {
		differsFromKey := after != nil && (after.Status != is.Status || after.Expires != is.Expires)
		hidden := was != nil && (was.Created != is.Created || was.Expires != is.Expires && is.Status != iam.Active)
		d.addOpaque(Expiry, string(id), differsFromKey || hidden || before != nil && after != nil && hasHiddenChange(before, after))
	}
	d.subject.Subject = last.Ref()
	if was != nil && is != nil {
		d.addOpaque(Details, "", was.Description != is.Description)
		d.addOpaque(Label, "", was.Label != is.Label)
		d.addValue(Origin, was.Origin, is.Origin)
	}
}

// secretAndPolicy returns the encrypted secret and the policy of a service account, which determine who can use it and for what.
func secretAndPolicy(s *iam.ServiceAccount, key *iam.AccessKey) string {
	switch {
	case s == nil:
		return ""
	case key == nil:
		return "\n" + s.Policy
	}
	return string(key.Secret) + "\n" + s.Policy
}

func (d *differ) session(was, is *iam.Session) {
	old, new, last := orZero(was, is)
	d.beginCredential(last.Parent)
	d.add(Session, string(last.Key), old.Expires, new.Expires, "", "")
}
