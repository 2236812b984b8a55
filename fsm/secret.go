package fsm

import (
	"bytes"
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
	hasSessions := findWithSessions(v, slices.Concat(stored, retired))
	for _, id := range stored {
		if !hasSessions[id] {
			s.delete(iam.TableDeletedUsers, v.Store().Account, id.Tombstone())
		}
	}
	for _, id := range retired {
		if hasSessions[id] {
			s.put(iam.Change{DeletedUser: &iam.DeletedUser{Account: v.Store().Account, Digest: id.Tombstone(), Deleted: s.now}})
		}
	}
	next.Add(s.changes[added:])
}

// findWithSessions reports for each secret whether it has sessions.
func findWithSessions(v *state.View, secrets []iam.SecretID) map[iam.SecretID]bool {
	hasSessions := map[iam.SecretID]bool{}
	for _, id := range secrets {
		hasSessions[id] = false
	}
	for session := range v.SessionsHeldBy(iam.HoldersOf(secrets)) {
		id := session.SecretID()
		if _, isWanted := hasSessions[id]; isWanted {
			hasSessions[id] = true
		}
	}
	return hasSessions
}
