package fsm

import "github.com/doorward/doorward/iam"

func (s *step) setLimits(c iam.SetLimits) *iam.Error {
	name, err := s.findLimitsName(c.Of)
	switch {
	case err == nil && (c.Of.Kind == iam.KindUser && c.Limits.Quota() || c.Of.Kind == iam.KindBucket && c.Limits.Buckets > 0):
		return iam.Errorf(iam.ValidationError, "A %s cannot have this quota. Storage quotas apply to buckets and accounts, and bucket quotas only to accounts.", c.Of.Kind)
	case err != nil:
		return err
	case c.Limits == iam.Limits{}:
		s.dropLimits(name)
		return nil
	}
	s.putLimits(&iam.Limited{Name: name, Limits: c.Limits})
	return nil
}

func (s *step) putLimits(l *iam.Limited) {
	if !s.view.Has(iam.FlagLimits) {
		s.put(iam.Change{Flag: new(iam.FlagLimits)})
	}
	s.put(iam.Change{Limited: l})
}

// findLimitsName returns the name of the record with the limits of an account, a user or a bucket.
func (s *step) findLimitsName(of iam.Ref) (string, *iam.Error) {
	switch of.Kind {
	case iam.KindBucket:
		return iam.LimitsOfBucket(of.Name), checkLength("The bucket name", of.Name, 1, maxUserName)
	case iam.KindUser:
		u, err := s.user(of)
		if err != nil {
			return "", err
		}
		return u.LimitsName(), nil
	case iam.KindRoot:
		_, err := s.account(of.Account)
		return iam.LimitsOfAccount(of.Account), err
	}
	return "", wantKind(of, iam.KindRoot, iam.KindUser, iam.KindBucket)
}

// dropLimits removes a limits record, if it exists. With the last record it also removes [iam.FlagLimits].
func (s *step) dropLimits(name string) {
	if _, limited := s.view.Limits(name); !limited {
		return
	}
	s.delete(iam.TableLimits, "", name)
	for other := range s.view.Limited() {
		if other.Name != name && (s.view.Level() < iam.FoldedLimitsLevel || iam.Fold(other.Name) != iam.Fold(name)) {
			return
		}
	}
	s.delete(iam.TableFlags, "", string(iam.FlagLimits))
}
