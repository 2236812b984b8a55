package ldapsync

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/doorward/doorward/api/ancestry"
	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
	"github.com/doorward/doorward/api/ldap"
	"github.com/doorward/doorward/api/nodeapi"
	"github.com/doorward/doorward/api/settle"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/released"
	"github.com/doorward/doorward/iam/state"
)

// DirectoryLease is how long LDAP users keep their access without a complete check.
const DirectoryLease = 24 * time.Hour

// maxFailedLookups is the number of consecutive failures after which a check treats the directory as unreachable.
const maxFailedLookups = 20

// CheckDirectory compares an account's LDAP users and sessions with its directory, and records the result. It suspends the users who
// have lost access, and revokes the sessions that have more than their user. An account without a directory has no LDAP users.
//
// A user whom the directory cannot confirm keeps access until the lease has expired, and does not affect the other users. The error
// is nil if every user was confirmed or suspended. since starts the lease of a directory that has no recorded check.
func CheckDirectory(ctx context.Context, n *call.Node, account iam.AccountID, since time.Time) error {
	c := &directoryCheck{ctx: ctx, node: n, view: n.Store.View(), account: account, directory: n.Directory(account), people: map[string]lookup{}}
	result := iam.DirectoryCheck{Account: account, First: iam.At(since)}
	if last, ok := c.view.DirectoryCheck(account); ok {
		result = *last
	}
	began := iam.At(n.Now())
	c.isOverdue = began > cmp.Or(result.Completed, result.First).Add(DirectoryLease)

	c.checkMapping()
	c.checkUsers()
	c.checkSessions()
	if ctx.Err() != nil { // the lookups say nothing about the directory
		return ctx.Err()
	}
	c.apply()
	if c.directory == nil || c.view.Level() < iam.AncestryLevel {
		return c.incomplete
	}
	if c.incomplete == nil {
		result.Completed = began
	}
	result.Problem = ""
	if cmp.Or(c.incomplete, c.problem) != nil {
		result.Problem = fmt.Sprintf("%.240s", strings.ToValidUTF8(cmp.Or(c.incomplete, c.problem).Error(), ""))
	}
	return cmp.Or(c.incomplete, proposeAsStore(ctx, n, c.view, iam.PutDirectoryCheck{Check: result}))
}

// directoryCheck is one run of [CheckDirectory].
type directoryCheck struct {
	ctx       context.Context
	node      *call.Node
	view      *state.View
	account   iam.AccountID
	directory nodeapi.Directory // nil: the account has none
	isOverdue bool              // the lease has expired

	people      map[string]lookup // by name
	failures    int               // consecutive
	unreachable error             // replaces all further lookups

	changed  []iam.User
	narrowed settle.Holders // the users who have lost a policy
	revoked  map[iam.AccessKeyID]bool

	incomplete error // the first reason why a user was neither confirmed nor suspended
	problem    error // the first other error that needs the operator
}

type lookup struct {
	person ldap.Person
	err    error
}

// checkMapping tests the connection, and follows the entries that policies are attached to when they are moved or renamed.
func (c *directoryCheck) checkMapping() {
	if c.directory == nil {
		return
	}
	missing, err := c.directory.Check(c.ctx)
	if err != nil {
		c.unreachable, c.incomplete = err, err
		return
	}
	for g := range entity.DirectoryGroups(c.view, c.account) {
		switch entry, err := c.directory.Locate(c.ctx, g.DN, g.UUID); {
		case errors.Is(err, ldap.ErrNoEntry):
			missing = append(missing, g.DN)
		case err != nil:
			c.problem = cmp.Or(c.problem, err)
		case entry.IsOutside:
			c.problem = cmp.Or(c.problem, fmt.Errorf("the policies of %s apply to no user, because it is below neither ldap.group_base nor ldap.user_base", entry.DN))
		case c.view.Level() >= iam.AncestryLevel && (entry.DN != g.DN || entry.UUID != g.UUID):
			change := iam.UpdateGroup{Group: g.Ref(), DN: entry.DN, UUID: entry.UUID}
			if entry.DN != g.DN {
				change.NewName = entity.EntryName(entry.DN)
			}
			c.problem = cmp.Or(c.problem, proposeAsStore(c.ctx, c.node, c.view, change))
		}
	}
	if len(missing) > 0 {
		c.problem = cmp.Or(c.problem, fmt.Errorf("policies are attached to %s, which the directory does not have", missing[0]))
	}
	c.view = c.node.Store.View()
}

func (c *directoryCheck) checkUsers() {
	for u := range c.view.Users(c.account, "") {
		if u.DN == "" {
			continue
		}
		now, isKnown := c.refresh(u)
		if isKnown && !u.IsDisabled() && u.UUID != "" && ancestry.IsPersonDisabled(c.view, u) {
			now = suspended(u)
		}
		if !isKnown || now.Left == u.Left && entity.IsInSync(u, &now) {
			continue
		}
		if c.changed = append(c.changed, now); settle.MayAllowMore(c.view, u.Attached, now.Attached) {
			c.narrowed.AddKeysOf(u)
		}
	}
}

// checkSessions selects the sign-ins whose user has lost access or a policy, has gained a Deny, or has other POSIX ids.
func (c *directoryCheck) checkSessions() {
	c.revoked = map[iam.AccessKeyID]bool{}
	for s := range c.view.SessionsOf(iam.Ref{Account: c.account, Kind: iam.KindRoot}) {
		if s.Entry() == "" || s.Expires <= iam.At(c.node.Now()) {
			continue
		}
		now, isKnown := c.refresh(&iam.User{Account: c.account, Name: s.Name, DN: s.Entry(), Status: iam.Active, Created: s.Issued, Tags: s.Tags})
		reason := ""
		switch {
		case !isKnown:
			continue
		case now.Left:
			reason = "access"
		case settle.MayAllowMore(c.view, s.PolicyARNs, now.Attached):
			reason = "permissions"
		case released.HasPOSIX(s) && !released.HasSamePOSIX(s, &now):
			reason = "POSIX ids"
		default:
			continue
		}
		c.node.Log.Info("revoking the session of an LDAP user", slog.String("dn", s.Entry()), slog.String("lost", reason))
		c.revoked[s.Key] = true
	}
}

// refresh returns a user as the directory has it now. It returns false if that is unknown, unless the user is active beyond the lease.
func (c *directoryCheck) refresh(u *iam.User) (now iam.User, isKnown bool) {
	person, err := c.find(u.Name)
	if err != nil && !errors.Is(err, ldap.ErrRefused) {
		c.problem = cmp.Or(c.problem, err)
		if u.Status != iam.Active {
			return now, false
		}
		if !c.isOverdue {
			c.incomplete = cmp.Or(c.incomplete, err)
			return now, false
		}
	}
	if err != nil || !entity.IsSameEntry(c.view, u, person) {
		return suspended(u), true
	}
	arns, err := entity.MappedPolicies(c.node, c.view, u.Account, person)
	if err != nil || len(arns) == 0 {
		return suspended(u), true
	}
	return entity.WithEntry(c.view, u, person, arns), true
}

// suspended returns an LDAP user without access. A user that an administrator has disabled stays so.
func suspended(u *iam.User) iam.User {
	now := *u
	now.Left, now.Attached = !u.IsDisabled(), nil
	return now
}

func (c *directoryCheck) find(name string) (ldap.Person, error) {
	found, isCached := c.people[name]
	switch {
	case isCached:
		return found.person, found.err
	case c.directory == nil:
		return ldap.Person{}, ldap.ErrRefused
	case c.unreachable != nil:
		return ldap.Person{}, c.unreachable
	}
	found.person, found.err = c.directory.Find(c.ctx, name)
	c.failures++
	if found.err == nil || errors.Is(found.err, ldap.ErrRefused) {
		c.failures = 0
	} else if c.failures == maxFailedLookups {
		c.unreachable = found.err
	}
	c.people[name] = found
	return found.person, found.err
}

// apply revokes sessions before it saves the users, so that a crash leaves the difference for the next check. It revokes again
// afterwards, for the sessions that began in between.
func (c *directoryCheck) apply() {
	if len(c.changed)+len(c.revoked) == 0 {
		return
	}
	revoke := settle.RevokeSessions(func(v *state.View, s *iam.Session) bool {
		return c.revoked[s.Key] || c.narrowed.Has(v, s) || ancestry.IsRevoked(v, s)
	})
	first := c.node.Run(c.ctx, revoke)
	for _, u := range c.changed {
		c.node.Log.Info("a user was updated from the LDAP directory", slog.String("user", u.Name), slog.Bool("left", u.Left))
		err := saveShadowUser(c.ctx, c.node, u)
		if _, isRejected := errors.AsType[*iam.Error](err); isRejected {
			c.problem = cmp.Or(c.problem, fmt.Errorf("user %s is suspended: %w", u.Name, err))
			err = c.suspend(u.Name)
		}
		first = cmp.Or(first, err)
	}
	c.incomplete = cmp.Or(c.incomplete, first, c.node.Run(c.ctx, revoke))
}

// suspend suspends a user whose entry the store cannot represent, for example because of too many policies.
func (c *directoryCheck) suspend(name string) error {
	u, ok := c.node.Store.View().User(c.account, name)
	if !ok || u.Status != iam.Active {
		return nil
	}
	return saveShadowUser(c.ctx, c.node, suspended(u))
}
