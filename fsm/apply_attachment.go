package fsm

import (
	"cmp"
	"slices"

	"github.com/doorward/doorward/iam"
)

// holder is what users, groups and roles have in common: they hold policies. The
// pointers lead into a copy of the record, which put writes.
type holder struct {
	attached *[]iam.ARN
	until    *[]iam.Until[iam.ARN]
	inline   *[]iam.InlinePolicy
	boundary *iam.ARN   // nil: groups have none
	tags     *[]iam.Tag // nil: groups have none
	origin   *string
	change   iam.Change
}

func (s *step) holder(ref iam.Ref) (holder, *iam.Error) {
	switch ref.Kind {
	case iam.KindUser:
		u, err := s.user(ref)
		if err != nil {
			return holder{}, err
		}
		u = clone(u)
		return holder{&u.Attached, &u.AttachedUntil, &u.Inline, &u.Boundary, &u.Tags, &u.Origin, iam.Change{User: u}}, nil
	case iam.KindGroup:
		g, err := s.group(ref)
		if err != nil {
			return holder{}, err
		}
		g = clone(g)
		return holder{&g.Attached, &g.AttachedUntil, &g.Inline, nil, nil, &g.Origin, iam.Change{Group: g}}, nil
	case iam.KindRole:
		r, err := s.role(ref)
		if err != nil {
			return holder{}, err
		}
		r = clone(r)
		return holder{&r.Attached, &r.AttachedUntil, &r.Inline, &r.Boundary, &r.Tags, &r.Origin, iam.Change{Role: r}}, nil
	}
	return holder{}, wantKind(ref, iam.KindUser, iam.KindGroup, iam.KindRole)
}

func (h *holder) policies() temporary[iam.ARN] { return temporary[iam.ARN]{*h.attached, *h.until} }

func (s *step) attachPolicy(c iam.AttachPolicy) *iam.Error {
	h, err := s.holder(c.To)
	if err != nil {
		return err
	}
	after, changed := h.policies().grant(c.Policy, c.SetExpires, c.Expires, s.clock())
	if !changed {
		return nil
	}
	if g := h.change.Group; g != nil && g.DN != "" && len(after.until) > 0 {
		return iam.Errorf(iam.UnmodifiableEntity, "Group %s represents an LDAP entry, and policies of LDAP entries cannot expire. Attach the policy without an expiration.", g.Name)
	}
	*h.attached, *h.until = after.lasting, after.until
	if err := first(ownPolicies(h.change.User), s.notMapped(h.change.User), s.checkAttached(after.lasting, after.until)); err != nil {
		return err
	}
	s.put(h.change)
	return nil
}

// detachPolicy refuses to detach what is not attached, as AWS does.
func (s *step) detachPolicy(c iam.DetachPolicy) *iam.Error {
	h, err := s.holder(c.From)
	if err == nil {
		err = s.notMapped(h.change.User)
	}
	if err != nil {
		return err
	}
	return s.detach(h, c)
}

// notMapped refuses to attach policies to somebody of the LDAP directory, or to detach them: the next look into the
// directory would undo it, also for a policy that denies.
func (s *step) notMapped(u *iam.User) *iam.Error {
	if u == nil || u.DN == "" || s.view.Level() < iam.MappedLevel {
		return nil
	}
	return iam.Errorf(iam.UnmodifiableEntity, "User %s gets managed policies from the LDAP entry %s and from LDAP groups. Change those policies with `doorward ldap`, or give the user an inline policy.", u.Name, u.DN)
}

func (s *step) detach(h holder, c iam.DetachPolicy) *iam.Error {
	if !h.policies().has(c.Policy) {
		return iam.Errorf(iam.NoSuchEntity, "Policy %s was not found: it is not attached to %s %s.", c.Policy, c.From.Kind, c.From.Name)
	}
	left := h.policies().without(c.Policy)
	*h.attached, *h.until = left.lasting, left.until
	s.put(h.change)
	return nil
}

// detachFromAll holds the promise of [iam.DetachFromAll].
func (s *step) detachFromAll(c iam.DetachFromAll) *iam.Error {
	if err := s.attachable(c.Policy); err != nil {
		return err
	}
	if c.Holders != [2]uint64{} && s.view.HoldersSum(c.Policy, c.Account) != c.Holders {
		return iam.Errorf(iam.ConcurrentModification, "Another request attached or detached policy %s at the same time. Try again.", c.Policy)
	}
	holders, _ := s.view.Uses(c.Policy, c.Account)
	s.changes = slices.Grow(s.changes, min(holders, s.most()))
	for ref := range s.view.AttachedTo(c.Policy, c.Account) {
		if s.count >= s.most() {
			return nil
		}
		h, err := s.holder(ref)
		if err == nil {
			err = s.detach(h, iam.DetachPolicy{From: ref, Policy: c.Policy})
		}
		if err != nil {
			return err
		}
		s.count++
	}
	return nil
}

func (s *step) putInlinePolicy(c iam.PutInlinePolicy) *iam.Error {
	h, err := s.holder(c.On)
	if err != nil {
		return err
	}
	if g := h.change.Group; g != nil && g.DN != "" {
		return iam.Errorf(iam.UnmodifiableEntity, "Group %s represents an LDAP entry, and LDAP entries cannot have inline policies. Attach a managed policy.", g.Name)
	}
	others := without(*h.inline, func(p iam.InlinePolicy) bool { return p.Name == c.Policy.Name })
	*h.inline = sortedInline(append(others, c.Policy))
	if err := first(s.checkInlineHolder(h.change.User, c.Policy), s.checkInline(c.On.Account, *h.inline)); err != nil {
		return err
	}
	s.put(h.change)
	return nil
}

func (s *step) deleteInlinePolicy(c iam.DeleteInlinePolicy) *iam.Error {
	h, err := s.holder(c.On)
	if err != nil {
		return err
	}
	left := without(*h.inline, func(p iam.InlinePolicy) bool { return p.Name == c.Name })
	if len(left) == len(*h.inline) {
		return iam.Errorf(iam.NoSuchEntity, "The %s policy with name %s cannot be found.", c.On.Kind, c.Name)
	}
	*h.inline = left
	s.put(h.change)
	return nil
}

func (s *step) setBoundary(c iam.SetBoundary) *iam.Error {
	h, err := s.holder(c.On)
	if err != nil {
		return err
	}
	if h.boundary == nil {
		return wantKind(c.On, iam.KindUser, iam.KindRole)
	}
	if err := first(ownPolicies(h.change.User), s.checkBoundary(c.Policy)); err != nil || *h.boundary == c.Policy {
		return err
	}
	*h.boundary = c.Policy
	s.put(h.change)
	return nil
}

// setTags overwrites tags whose keys are equal, of all but providers ignoring case,
// and adds the others at the end.
func (s *step) setOrigin(c iam.SetOrigin) *iam.Error {
	if err := checkLength("The origin", c.Origin, 0, maxName); err != nil {
		return err
	}
	if c.On.Kind == iam.KindPolicy {
		named, ok := s.view.PolicyNamed(c.On.Account, c.On.Name)
		if !ok {
			return noSuch(iam.KindPolicy, c.On.Name)
		}
		p, err := s.ownPolicy(named.ARN())
		if err != nil {
			return err
		}
		p = clone(p)
		p.Origin = c.Origin
		s.put(iam.Change{Policy: p})
		return nil
	}
	h, err := s.holder(c.On)
	if err != nil {
		return err
	}
	*h.origin = c.Origin
	s.put(h.change)
	return nil
}

func (s *step) setTags(c iam.SetTags) *iam.Error {
	tags, change, err := s.tagged(c.On)
	if err != nil {
		return err
	}
	form := iam.Fold
	if c.On.Kind == iam.KindProvider {
		form = exactly
	}
	if err := s.checkTagsBy(form, c.Set); err != nil {
		return err
	}
	old := *tags
	*tags = without(old, func(t iam.Tag) bool {
		return slices.ContainsFunc(c.Remove, func(key string) bool { return form(key) == form(t.Key) })
	})
	for _, t := range c.Set {
		if i := slices.IndexFunc(*tags, func(o iam.Tag) bool { return form(o.Key) == form(t.Key) }); i >= 0 {
			(*tags)[i] = t
		} else {
			*tags = append(*tags, t)
		}
	}
	if err := s.checkTagsBy(form, *tags); err != nil || slices.Equal(*tags, old) {
		return err
	}
	s.put(change)
	return nil
}

// tagged returns the tags of a copy of a record, and the change that writes it.
func (s *step) tagged(ref iam.Ref) (*[]iam.Tag, iam.Change, *iam.Error) {
	if ref.Kind == iam.KindPolicy {
		p, ok := s.view.PolicyNamed(ref.Account, ref.Name)
		if !ok {
			return nil, iam.Change{}, noSuch(iam.KindPolicy, ref.Name)
		}
		if _, err := s.ownPolicy(p.ARN()); err != nil {
			return nil, iam.Change{}, err
		}
		p = clone(p)
		return &p.Tags, iam.Change{Policy: p}, nil
	}
	if ref.Kind == iam.KindProvider {
		p, err := s.provider(ref)
		if err != nil {
			return nil, iam.Change{}, err
		}
		p = clone(p)
		return &p.Tags, iam.Change{Provider: p}, nil
	}
	if ref.Kind == iam.KindProfile {
		p, err := s.instanceProfile(ref)
		if err != nil {
			return nil, iam.Change{}, err
		}
		p = clone(p)
		return &p.Tags, iam.Change{InstanceProfile: p}, nil
	}
	h, err := s.holder(ref)
	if err == nil && h.tags == nil {
		err = wantKind(ref, iam.KindUser, iam.KindRole, iam.KindPolicy)
	}
	return h.tags, h.change, err
}

func sortedInline(policies []iam.InlinePolicy) []iam.InlinePolicy {
	sorted := append([]iam.InlinePolicy(nil), policies...)
	slices.SortFunc(sorted, func(a, b iam.InlinePolicy) int { return cmp.Compare(a.Name, b.Name) })
	return sorted
}
