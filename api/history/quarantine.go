package history

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/doorward/doorward/api/call"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

// keepQuarantines is the check of undo and restore that no leaked secret returns. A key returns as quarantined if the store has the
// tombstone of its secret, or if a key that issued it has leaked.
func (u *undoer) keepQuarantines() {
	var others []*target
	for _, at := range u.order {
		t := u.targets[at]
		key, now := t.to.AccessKey, t.now.AccessKey
		if key == nil || key.Quarantined {
			continue
		}
		switch returns := now == nil || !u.isSameSecret(key, now); {
		case returns && u.hasLeakedSecret(key, t.isFalseAlarm):
			u.quarantineKey(t, "its secret has leaked")
			t.isLeaked = true
		case returns || now.Quarantined:
			others = append(others, t)
		}
	}
	for _, t := range others {
		if u.hasLeakedIssuer(t, t.to.AccessKey.Ancestry) {
			u.quarantineKey(t, "a leaked key has issued it")
		}
	}
}

// hasLeakedSecret reports whether the store has the tombstone of a key's secret. If the key's quarantine is being undone, only the
// tombstone of a later quarantine counts.
func (u *undoer) hasLeakedSecret(k *iam.AccessKey, isFalseAlarm bool) bool {
	id := k.ID
	if isFalseAlarm {
		id = call.RepeatedLeakID(id)
	}
	secret, err := u.Node.Secrets.OpenSecret(k.ID, k.Secret)
	return err == nil && u.View.IsLeaked(k.Owner.Account, id, string(secret))
}

// hasLeakedIssuer reports whether an issuer of a target's secret is quarantined, or was quarantined and has since lost its secret.
func (u *undoer) hasLeakedIssuer(t *target, a *iam.Ancestry) bool {
	return a != nil && slices.ContainsFunc(a.Issuers, func(i iam.Issuer) bool {
		at := recordKey{iam.TableAccessKeys, "", string(i.Key)}
		retired := u.View.LastLeak(i.Account, i.Key) // by the store's time; a slow clock dates the next secret earlier
		switch k := u.planned(at).AccessKey; {
		case u.targets[at] != nil && u.targets[at].isLeaked:
			return true
		case slices.Contains(t.clearedIssuers, i.Key):
			return false
		case k != nil && k.Owner.Account == i.Account && (k.Quarantined || retired <= k.Created && k.Created <= i.At):
			return k.Quarantined
		}
		return retired >= i.At
	})
}

// noteQuarantines records which quarantines do not count for a key whose change is undone. One that began before that change has already
// seen the key, and has either spared it or is being undone for it.
func (u *undoer) noteQuarantines(r *iam.Changed, t *target) {
	was, is := r.Was.AccessKey, r.Is.AccessKey
	if was == nil {
		return
	}
	t.isFalseAlarm = t.isFalseAlarm || is != nil && is.Quarantined && !was.Quarantined
	t.clearedIssuers = nil
	for _, i := range cmp.Or(was.Ancestry, new(iam.Ancestry)).Issuers {
		if !u.mayLeakLater[i.Key] {
			t.clearedIssuers = append(t.clearedIssuers, i.Key)
		}
	}
}

// noteLaterQuarantine records the request of a later quarantine or undo that has left a key quarantined.
func (u *undoer) noteLaterQuarantine(e *iam.HistoryEntry, key *iam.AccessKey) {
	if key == nil || !key.Quarantined {
		return
	}
	if x := describe(e); x.Action == v1.QuarantineKey.Pattern || x.Action == v1.Undo.Pattern {
		u.laterQuarantines[key.ID] = append(u.laterQuarantines[key.ID], x.Request)
	}
}

func (u *undoer) quarantineKey(t *target, reason string) {
	kind := u.disableKey(t)
	t.to.AccessKey.Quarantined = true
	u.notes = append(u.notes, fmt.Sprintf("%s %s is restored as quarantined: %s.", kind, t.to.AccessKey.ID, reason))
}
