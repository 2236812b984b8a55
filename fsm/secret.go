package fsm

import (
	"bytes"
	"maps"
	"slices"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// retireSecrets sets [iam.AccessKey.SecretIndex] in the keys that a command writes, and returns the secrets that the command retires.
// It must be called before the changes are applied.
func (s *step) retireSecrets(c iam.Command, index iam.Index) (retired []iam.SecretID) {
	if s.view.Level() < iam.SecretIndexLevel {
		return nil
	}
	for i := range s.changed {
		was, is := s.changed[i].Was.AccessKey, s.changed[i].Is.AccessKey
		switch {
		case was != nil && !s.keepsSessions(was, is):
			retired = append(retired, secretOf(s.userOf(was), was))
			s.setSecretIndex(is, index)
		case was != nil:
			s.setSecretIndex(is, was.SecretIndex)
		case is != nil && !s.keepsIndex(c, is):
			s.setSecretIndex(is, index)
		}
	}
	return retired
}

// keepsSessions reports whether the sessions of a key stay after a change. is is nil if the key is deleted.
func (s *step) keepsSessions(was, is *iam.AccessKey) bool {
	if is != nil && was.Status == iam.Active && is.Status != iam.Active {
		return false
	}
	return is != nil && bytes.Equal(was.Secret, is.Secret) || slices.Contains(s.spared, was.ID)
}

// keepsIndex reports whether a key with a new ID continues an earlier key, whose index it has: the key moves with the name of its
// user, or is restored after a deletion that has left its sessions.
func (s *step) keepsIndex(c iam.Command, k *iam.AccessKey) bool {
	if _, isRestore := unwrap(c).(iam.Restore); isRestore && !s.view.IsRetired(secretOf(s.userOf(k), k)) {
		return true
	}
	return slices.Contains(s.spared, k.ID)
}

// setSecretIndex changes a key that the step has written. k may be nil.
func (s *step) setSecretIndex(k *iam.AccessKey, index iam.Index) {
	if k != nil && k.SecretIndex != index {
		k.SecretIndex = index
		s.ahead = nil // it has the checksum of the earlier value
	}
}

// secretOf returns the present secret of a key. owner is nil for a root user.
func secretOf(owner *iam.User, k *iam.AccessKey) iam.SecretID {
	id := iam.SecretID{Account: k.Owner.Account, Index: k.SecretIndex}
	if owner != nil {
		id.User = owner.RequesterID()
	}
	if !k.Password {
		id.Key = k.ID
	}
	return id
}

// updateTombstones gives each retired secret a tombstone for as long as the secret has sessions. Any node can therefore find an
// unfinished revocation without reading all sessions. next must have the changes of the command.
func (s *step) updateTombstones(next *state.Builder, retired []iam.SecretID) {
	deletesSession := func(c iam.Change) bool { return c.Delete != nil && c.Delete.Table == iam.TableSessions }
	if len(retired) == 0 && !slices.ContainsFunc(s.changes, deletesSession) {
		return
	}
	v, added := next.Peek(), len(s.changes)
	stored := v.RetiredSecrets()
	needed := findNeededTombstones(v, stored, retired)
	for _, id := range stored {
		if !needed[id.Tombstone()] {
			s.delete(iam.TableDeletedUsers, v.Store().Account, id.Tombstone())
		}
		delete(needed, id.Tombstone())
	}
	for _, tombstone := range slices.Sorted(maps.Keys(needed)) {
		s.put(iam.Change{DeletedUser: &iam.DeletedUser{Account: v.Store().Account, Digest: tombstone, Deleted: s.now}})
	}
	next.Add(s.changes[added:])
}

// findNeededTombstones returns the tombstones of the secrets that have sessions. A retired secret stands for all secrets of its key,
// because a key that was imported again can have sessions from before its deletion.
func findNeededTombstones(v *state.View, stored, retired []iam.SecretID) map[string]bool {
	isStored, isOfRetiredKey := map[iam.SecretID]bool{}, map[iam.SecretID]bool{}
	for _, id := range stored {
		isStored[id] = true
	}
	for _, id := range retired {
		isOfRetiredKey[withoutIndex(id)] = true
	}
	hasSessions := map[iam.SecretID]bool{}
	for session := range v.SessionsHeldBy(iam.HoldersOf(slices.Concat(stored, retired))) {
		if id := session.SecretID(); isStored[id] || isOfRetiredKey[withoutIndex(id)] {
			hasSessions[id] = true
		}
	}
	needed := map[string]bool{}
	for id := range hasSessions {
		needed[id.Tombstone()] = true
	}
	return needed
}

func withoutIndex(id iam.SecretID) iam.SecretID {
	id.Index = 0
	return id
}
