package fsm

import "github.com/doorward/doorward/iam"

// A day in milliseconds: the resolution of AccessKey.LastUsed.
const day = 24 * 60 * 60 * 1000

func checkKeyID(id iam.AccessKeyID) *iam.Error {
	return checkLength("The access key id", string(id), 1, maxKeyID)
}

func (s *step) checkAccessKey(k *iam.AccessKey) *iam.Error {
	return first(checkKeyID(k.ID), checkSealed(k.Secret), checkStatus(k.Status))
}

// newKey returns a copy of a new key with the ancestry of the command.
func (s *step) newKey(k *iam.AccessKey) *iam.AccessKey {
	k = clone(k)
	if k.Ancestry == nil { // otherwise the command only gives an existing secret another ID
		k.Ancestry, k.Lineage = s.ancestry, s.lineage
	}
	return k
}

// setStatus applies the status and the quarantine of a command to a key. A new secret ends a quarantine, as does enabling the key,
// which the API proposes only on explicit request.
func (s *step) setStatus(k *iam.AccessKey, status iam.Status, hasNewSecret, quarantine bool) {
	if k.Status != iam.Active && status == iam.Active {
		k.EnabledBy = s.recordedAncestry()
	}
	if k.Quarantined && (hasNewSecret || status == iam.Active) {
		k.Status, k.Quarantined = iam.Active, false
	}
	if status != 0 {
		k.Status = status
	}
	if quarantine {
		k.Status, k.Quarantined = iam.Inactive, true
	}
}

// createAccessKey holds CreateAccessKey of the IAM API: two keys to a user, so that
// they can be rotated. The name-and-password form does not count; a user has one at
// most, and its id is the user's name.
func (s *step) createAccessKey(c iam.CreateAccessKey) *iam.Error {
	k := s.newKey(&c.Key)
	k.Status = orActive(k.Status)
	switch k.Owner.Kind {
	case iam.KindUser:
		u, err := s.user(k.Owner)
		if err != nil {
			return err
		}
		k.Owner = u.Ref()
		if k.Password {
			k.ID = s.passwordID(k.ID, u)
			if err := s.noPassword(u); err != nil {
				return err
			}
		}
	case iam.KindRoot:
		if err := s.checkAccount(k.Owner.Account); err != nil {
			return err
		}
		k.Owner.Name, k.Password = "", false
	default:
		return wantKind(k.Owner, iam.KindUser, iam.KindRoot)
	}
	if err := first(s.checkAccessKey(k), s.keyIDFree(k.ID, k.Owner.Account), s.checkKeyCount(k)); err != nil {
		return err
	}
	s.put(iam.Change{AccessKey: k})
	return nil
}

// passwordID is the id of a user's name-and-password key: the user's name, unless the proposer
// has generated one because another account has that id.
func (s *step) passwordID(proposed iam.AccessKeyID, u *iam.User) iam.AccessKeyID {
	if proposed.Generated() && s.view.Level() >= iam.PasswordLevel {
		return proposed
	}
	return iam.AccessKeyID(u.Name)
}

func (s *step) noPassword(u *iam.User) *iam.Error {
	for k := range s.view.KeysOf(u.Ref()) {
		if k.Password {
			return iam.Errorf(iam.EntityAlreadyExists, "User %s already has a secret key. Change it instead.", u.Name)
		}
	}
	return nil
}

func (s *step) checkKeyCount(k *iam.AccessKey) *iam.Error {
	if k.Password {
		return nil
	}
	limit := iam.Or(s.view.SettingsOf(k.Owner.Account).KeysPerUser, defaultKeysPerUser)
	n := uint32(0)
	for other := range s.view.KeysOf(k.Owner) {
		if !other.Password {
			n++
		}
	}
	if n >= limit {
		return tooMany("AccessKeysPerUser", limit)
	}
	if k.Owner.Kind == iam.KindRoot {
		return nil // an account can always be administered
	}
	account := k.Owner.Account
	return checkQuota("AccessKeysPerAccount", s.view.Held(account).Keys, s.quotas(account).TotalKeys)
}

func (s *step) updateAccessKey(c iam.UpdateAccessKey) *iam.Error {
	old, err := s.accessKey(c.Owner, c.Key)
	if err != nil {
		return err
	}
	k := clone(old)
	s.setStatus(k, c.Status, c.Secret != nil, c.Quarantine)
	if c.SetExpires {
		k.Expires = c.Expires
	}
	if c.Secret != nil {
		s.renew(k, c.Secret)
	}
	if err := s.checkAccessKey(k); err != nil {
		return err
	}
	s.put(iam.Change{AccessKey: k})
	return nil
}

// renew gives a key another secret. From [iam.RenewLevel] on, that resets the age of the key, because the maximum key age
// applies to secrets. Builds of lower levels keep the age, so it must not be reset while one of them applies the log.
func (s *step) renew(k *iam.AccessKey, secret iam.Sealed) {
	k.Secret, k.EnabledBy = secret, nil
	k.Ancestry, k.Lineage = s.ancestry, s.lineage
	if s.view.Level() >= iam.RenewLevel {
		k.Created = s.clock()
	}
}

func (s *step) deleteAccessKey(c iam.DeleteAccessKey) *iam.Error {
	k, err := s.accessKey(c.Owner, c.Key)
	if err != nil {
		return err
	}
	s.delete(iam.TableAccessKeys, "", string(k.ID))
	return nil
}

// recordLastUsed is reported by sidecars, late and more than once: it only moves
// forward, and a key that is gone meanwhile is no error.
func (s *step) recordLastUsed(c iam.RecordLastUsed) *iam.Error {
	latest := make(map[iam.AccessKeyID]iam.Use, len(c.Uses))
	for _, use := range c.Uses {
		if use.Time -= use.Time % day; use.Time > latest[use.Key].Time {
			latest[use.Key] = use
		}
	}
	for _, use := range c.Uses { // in the order of the command, which a map has not
		last, first := latest[use.Key]
		delete(latest, use.Key)
		k, ok := s.view.AccessKey(use.Key)
		if !first || !ok || last.Time <= k.LastUsed {
			continue
		}
		used := clone(k)
		used.LastUsed, used.LastAPI = last.Time, last.API
		s.put(iam.Change{AccessKey: used})
		s.count++
	}
	return nil
}
