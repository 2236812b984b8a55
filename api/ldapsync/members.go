package ldapsync

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"
	"time"

	"github.com/doorward/doorward/api/ancestry"
	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
	"github.com/doorward/doorward/api/ldap"
	"github.com/doorward/doorward/api/settle"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// memberLookupTime is how long a call waits for the directory to show the members of an entry.
const memberLookupTime = 20 * time.Second

// Attach is [entity.AttachToEntry]. A policy with a Deny reaches the entry's members before the call returns.
func Attach(c *call.Call, in *v1.EntryChange) (*v1.Done, error) {
	g, err := entity.AttachToEntry(c, in)
	if err == nil && settle.MayAllowMore(c.View, nil, []iam.ARN{in.Policy}) {
		updateMembers(c, memberChange{entry: g, policy: in.Policy})
	}
	return nil, err
}

// Detach is [entity.DetachFromEntry]. The entry's members lose the policy before the call returns.
func Detach(c *call.Call, in *v1.EntryChange) (*v1.Done, error) {
	before := c.View
	g, err := entity.DetachFromEntry(c, in)
	if g != nil { // a user who cannot be changed spares no other
		updateMembers(c, memberChange{entry: g, policy: in.Policy, beforeDetach: before})
	}
	return nil, err
}

// UpdatingGroup wraps the handler of an IAM action that attaches or detaches a policy of a group, which can represent an LDAP entry.
func UpdatingGroup(do func(*call.Call) (any, error)) func(*call.Call) (any, error) {
	return func(c *call.Call) (any, error) {
		before := c.View
		out, err := do(c)
		if g, exists := before.Group(c.Caller.Account, c.Form["GroupName"]); c.Index != 0 && exists && g.DN != "" {
			updateMembers(c, listRestrictions(before, c.View, c.Caller.Account)...)
		}
		return out, err
	}
}

// UpdatingEntries wraps a handler that can attach or detach the policies of any LDAP entry.
func UpdatingEntries[In, Out any](do func(*call.Call, In) (Out, error)) func(*call.Call, In) (Out, error) {
	return func(c *call.Call, in In) (Out, error) {
		before := c.View
		out, err := do(c, in)
		if c.Index != 0 {
			updateMembers(c, listRestrictions(before, c.View, c.Caller.Account)...)
		}
		return out, err
	}
}

// listRestrictions returns the policies that entries have lost, and those with a Deny that they have gained.
func listRestrictions(before, after *state.View, account iam.AccountID) (changes []memberChange) {
	isAttached := func(v *state.View, g *iam.Group, policy iam.ARN) bool {
		same, exists := v.Group(account, g.Name)
		return exists && slices.Contains(same.Attached, policy)
	}
	for g := range entity.DirectoryGroups(before, account) {
		for _, policy := range g.Attached {
			if !isAttached(after, g, policy) {
				changes = append(changes, memberChange{entry: g, policy: policy, beforeDetach: before})
			}
		}
	}
	for g := range entity.DirectoryGroups(after, account) {
		for _, policy := range g.Attached {
			if !isAttached(before, g, policy) && settle.MayAllowMore(after, nil, []iam.ARN{policy}) {
				changes = append(changes, memberChange{entry: g, policy: policy})
			}
		}
	}
	return changes
}

// memberChange is a policy that an entry has gained or lost.
type memberChange struct {
	entry        *iam.Group
	policy       iam.ARN
	beforeDetach *state.View // nil for an attachment
}

// mayAffectUser reports whether a user must be looked up. Only its holders can lose a policy.
func (m memberChange) mayAffectUser(u *iam.User) bool {
	if m.beforeDetach == nil || slices.Contains(u.Attached, m.policy) {
		return true
	}
	was, existed := m.beforeDetach.User(u.Account, u.Name)
	return existed && slices.Contains(was.Attached, m.policy)
}

func (m memberChange) mayAffectSession(s *iam.Session) bool {
	return m.beforeDetach == nil || slices.Contains(s.PolicyARNs, m.policy)
}

// updateMembers applies committed changes of mappings to the members of their entries. It continues if the caller leaves.
func updateMembers(c *call.Call, changes ...memberChange) {
	if len(changes) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(c.Context), call.LongCall)
	defer cancel()
	lookupCtx, cancelLookups := context.WithTimeout(ctx, memberLookupTime)
	defer cancelLookups()
	isComplete := true
	for _, change := range changes {
		check := newCheck(lookupCtx, c.Node, change.entry.Account, c.Node.Now())
		err := errNoSettings
		if check.directory != nil {
			err = check.checkMembers(change)
			check.ctx = ctx // the members that were found are saved in any case
			err = errors.Join(err, check.apply())
		}
		if err != nil {
			c.Node.Log.Warn("the check of LDAP users is incomplete", slog.String("dn", change.entry.DN), slog.Any("error", err))
			isComplete = false
		}
	}
	c.AwaitNewestChanges()
	if !isComplete {
		c.Warnings = append(c.Warnings, "The change is saved, but not all members of the entry could be updated. They may keep their access until the next directory check. "+
			"Run it with `doorward ldap check`.")
	}
}

var errUnconfirmedMember = errors.New("the directory does not confirm a member")

// checkMembers selects the changes for the users and sessions that the directory shows in an entry. None is held back, because the
// administrator has caused it, and no accident of the directory.
func (c *directoryCheck) checkMembers(change memberChange) error {
	var users, signedIn []*iam.User
	for u := range c.view.Users(c.account, "") {
		if u.DN != "" && change.mayAffectUser(u) {
			users = append(users, u)
		}
	}
	sessions := slices.DeleteFunc(slices.Collect(c.view.SessionsOf(iam.Ref{Account: c.account, Kind: iam.KindRoot})), func(s *iam.Session) bool {
		return s.Entry() == "" || s.Expires <= c.began || !change.mayAffectSession(s)
	})
	for _, s := range sessions {
		signedIn = append(signedIn, c.userOf(s))
	}
	c.prefetch(slices.Concat(users, signedIn))
	var failure error
	isOutside := func(u *iam.User) bool {
		person, err := c.find(u.Name)
		isShown := err == nil && entity.CompareEntry(u, person) != iam.Different
		if err != nil && !errors.Is(err, ldap.ErrRefused) {
			failure = cmp.Or(failure, err)
		} else if !isShown && u.Status == iam.Active { // as after a rename: the user may be a member, and still has access
			failure = cmp.Or(failure, errUnconfirmedMember)
		}
		return !isShown || !entity.IsInEntry(c.view, change.entry, person)
	}
	c.checkUsers(slices.DeleteFunc(users, isOutside))
	for i := range c.changed {
		now := &c.changed[i]
		if was, _ := c.view.User(now.Account, now.Name); !was.Left && now.SuspendedFor() == iam.NoPolicy { // which would count as an absence
			*now = c.withoutAccess(was, iam.PolicyDetached)
		}
	}
	for i, s := range sessions {
		_, err := c.find(signedIn[i].Name)
		mayHaveLeft := err == nil && slices.Contains(s.PolicyARNs, change.policy) // the entry, since the sign-in
		if !isOutside(signedIn[i]) || mayHaveLeft {
			c.checkMemberSession(s, signedIn[i])
		}
	}
	if failure == nil && c.oldest < c.began {
		return errUnconfirmedMember
	}
	return failure
}

func (c *directoryCheck) checkMemberSession(s *iam.Session, u *iam.User) {
	if now, isKnown := c.refresh(u, c.evaluate(u)); isKnown && (now.Left || settle.MayAllowMore(c.view, s.PolicyARNs, now.Attached)) {
		c.revoked[s.Key] = true
		c.holders = append(c.holders, new(ancestry.HolderOf(s)).Identifiers()...)
	}
}
