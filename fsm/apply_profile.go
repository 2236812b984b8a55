package fsm

import "github.com/doorward/doorward/iam"

// maxProfiles bounds the instance profiles of a store: five times the quota of an AWS
// account.
const maxProfiles = 5000

func (s *step) instanceProfile(ref iam.Ref) (*iam.InstanceProfile, *iam.Error) {
	if err := wantKind(ref, iam.KindProfile); err != nil {
		return nil, err
	}
	if p, ok := s.view.Profile(ref.Account, ref.Name); ok {
		return p, nil
	}
	return nil, iam.Errorf(iam.NoSuchEntity, "Instance Profile %s cannot be found.", ref.Name)
}

func (s *step) createInstanceProfile(c iam.CreateInstanceProfile) *iam.Error {
	p := clone(&c.Profile)
	p.Role = ""
	if _, exists := s.view.Profile(p.Account, p.Name); exists {
		return iam.Errorf(iam.EntityAlreadyExists, "Instance Profile %s already exists.", p.Name)
	}
	if s.profileCount(p.Account) >= maxProfiles {
		return tooMany("InstanceProfilesPerAccount", maxProfiles)
	}
	if err := first(s.checkEntity(p.Account, p.Name, maxName, p.Path, p.ID), s.checkTags(p.Tags)); err != nil {
		return err
	}
	s.put(iam.Change{InstanceProfile: p})
	return nil
}

// setProfileRole holds AddRoleToInstanceProfile: a profile has one role, and another one
// takes its place only when it is gone.
func (s *step) setProfileRole(c iam.SetProfileRole) *iam.Error {
	old, err := s.instanceProfile(c.Profile)
	if err != nil {
		return err
	}
	p := clone(old)
	p.Role = ""
	if c.Role != "" {
		r, err := s.role(iam.Ref{Account: p.Account, Kind: iam.KindRole, Name: c.Role})
		switch {
		case err != nil:
			return err
		case old.Role != "":
			return tooMany("InstanceSessionsPerInstanceProfile", 1)
		}
		p.Role = r.Name
	}
	s.put(iam.Change{InstanceProfile: p})
	return nil
}

func (s *step) deleteInstanceProfile(c iam.DeleteInstanceProfile) *iam.Error {
	p, err := s.instanceProfile(c.Profile)
	switch {
	case err != nil:
		return err
	case p.Role != "":
		return conflict("remove roles from instance profile")
	}
	s.delete(iam.TableProfiles, p.Account, p.Name)
	return nil
}

// profileCount is how many instance profiles count for the limit of an account. Below
// iam.AccountLevel, there was one account.
func (s *step) profileCount(account iam.AccountID) (n int) {
	if s.view.Level() < iam.AccountLevel {
		return s.view.Len(iam.TableProfiles)
	}
	for range s.view.Profiles(account, "") {
		n++
	}
	return n
}
