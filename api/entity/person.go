package entity

import (
	"context"
	"errors"
	"log/slog"
	"slices"

	"github.com/doorward/doorward/api/backend"
	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/ldap"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/released"
	"github.com/doorward/doorward/iam/state"
)

// LDAP users have no record in the store until they create a service account or request access, which needs a user.
// They then get a shadow user with their mapped policies. The store keeps synchronizing that user with the
// directory, so that the service accounts lose access when their owner does.

// ldapUserPath is the path of the shadow users of LDAP users.
const ldapUserPath = "/ldap/"

// EntryLevel is the first feature level at which a session records its LDAP entry. The name alone is not enough,
// because it can be reassigned.
const EntryLevel = 10

// isEntry reports whether the caller is the LDAP entry that a shadow user represents.
func isEntry(c *call.Call, u *iam.User) bool {
	s := c.Caller.Session
	return u.IsOfEntry(s.Person.Subject, released.Entry(s)) || u.DN != "" && c.View.Level() < EntryLevel
}

// Self returns the user whose service accounts the caller manages as its own, or nil if there is none. That is
// the caller itself if it signed with its own key, or the shadow user of an LDAP or SSO user. A shadow user that
// has not been created yet has no name.
func Self(c *call.Call) *iam.User {
	switch {
	case c.Caller.Own():
		return c.Caller.User
	case c.Caller.Inside:
		return nil
	case c.Caller.SignedIn():
		if u, ok := c.View.User(c.Caller.Account, shadowUserFor(c.View, c.Caller.Role, c.Caller.Session).Name); ok && u.Person == c.Caller.Session.Person {
			return u
		}
		return &iam.User{Account: c.Caller.Account}
	case !c.Caller.Person():
		return nil
	}
	if u, ok := c.View.User(c.Caller.Account, c.Caller.Session.Name); ok && isEntry(c, u) {
		return u
	}
	return &iam.User{Account: c.Caller.Account}
}

// ensureShadowUser returns the shadow user that will own the caller's new service account, and creates that user if necessary.
func ensureShadowUser(c *call.Call) (u *iam.User, err error) {
	if c.Caller.SignedIn() {
		u, err = ensureSSOUser(c)
	} else {
		u, err = ensureLDAPUser(c, false)
	}
	if err == nil && u.Status != iam.Active {
		return nil, iam.Errorf(iam.AccessDenied, "User %s is disabled, and so are your service accounts. An administrator can enable the user.", u.Name)
	}
	return u, err
}

// EnsureRequester returns the shadow user that will hold the access that an SSO or LDAP user requests, and creates that user if
// necessary.
func EnsureRequester(c *call.Call) (u *iam.User, err error) {
	if err := CheckFederationLevel(c, "Access requests of SSO and LDAP users"); err != nil {
		return nil, err
	}
	if c.Caller.SignedIn() {
		u, err = ensureSSOUser(c)
	} else {
		u, err = ensureLDAPUser(c, true)
	}
	switch s := c.Caller.Session; {
	case err != nil:
		return nil, err
	case u.Status != iam.Active:
		return nil, iam.Errorf(iam.AccessDenied, "User %s is disabled, and cannot request access. An administrator can enable the user.", u.Name)
	case released.SignInUser(s) != u.Name && released.Entry(s) == "": // it began before the upgrade, or before a session with another name created the user
		return nil, iam.Errorf(iam.AccessDenied, "This session cannot use approved access, because it began too early. Sign in again, and then request access.")
	}
	return u, nil
}

// ensureLDAPUser creates or updates the caller's shadow user from the current LDAP entry. If bind is true, the user gets the entry's
// digest, which connects the entry's sessions to the user.
func ensureLDAPUser(c *call.Call, bind bool) (*iam.User, error) {
	directory := c.Node.Directory(c.Caller.Account)
	if directory == nil {
		return nil, ErrDirectory
	}
	person, err := directory.Find(c.Context, c.Caller.Session.Name)
	if err != nil {
		return nil, ReportLDAPError(c, err)
	}
	entry := released.EntryTag(person.Digest())
	if !isEntry(c, &iam.User{DN: person.DN, Tags: []iam.Tag{entry}}) {
		return nil, iam.Errorf(iam.AccessDenied, "Your session was not issued to %s, the LDAP entry that now has the name %s. Sign in again.", person.DN, person.Name)
	}
	arns, err := MappedPolicies(c.Node, c.View, c.Caller.Account, person)
	if err != nil || len(arns) == 0 || person.Name != c.Caller.Session.Name {
		return nil, ErrDirectory
	}
	old, exists := c.View.User(c.Caller.Account, person.Name)
	if exists && old.DN == "" {
		return nil, iam.Errorf(iam.EntityAlreadyExists,
			"The store has a local user %s, who may be a different person. Use that user's access keys, or ask an administrator to rename the user.", person.Name)
	}
	tags := released.WithPOSIX(nil, filterPOSIX(c.View, c.Caller.Account, person.POSIX))
	if bind || exists && released.Entry(old) != "" { // so that the user of an earlier entry with this DN is replaced
		tags = append(tags, entry)
	}
	err = c.Propose(iam.KeepPerson{User: iam.User{
		Account: c.Caller.Account, Name: person.Name, Path: ldapUserPath, ID: c.NewUniqueID("AIDA"), Created: c.Now, Status: iam.Active, Attached: arns, DN: person.DN, Tags: tags,
	}})
	if err != nil {
		return nil, err
	}
	return UserNamed(c, person.Name)
}

// SyncLDAPUsers synchronizes an account's shadow users with its LDAP directory: it updates those whose policies have changed or who
// have lost access, and revokes the affected sessions. If the directory is unreachable, it returns the error and makes no further
// changes, unless late is true: then it fails closed and treats the users as having lost access.
func SyncLDAPUsers(ctx context.Context, n *call.Node, account iam.AccountID, late bool) error {
	v := n.Store.View()
	directory := n.Directory(account)
	if directory == nil {
		return nil
	}
	for u := range v.Users(account, "") {
		if u.DN == "" {
			continue
		}
		now, err := refreshLDAPUser(ctx, n, v, directory, u, late)
		if err != nil {
			return err
		}
		if now.Left == u.Left && slices.Equal(now.Attached, u.Attached) && released.HasSamePOSIX(&now, u) {
			continue
		}
		n.Log.Info("a user was updated from the LDAP directory", slog.String("user", u.Name), slog.Bool("left", now.Left))
		if err := saveShadowUser(ctx, n, now); err != nil {
			return err
		}
	}
	return reviewSessions(ctx, n, v, directory, account, late)
}

// reviewSessions revokes the sessions of LDAP users who have lost access, including role sessions that they
// started, and the sessions that have more permissions than their user has now, or other POSIX ids.
func reviewSessions(ctx context.Context, n *call.Node, v *state.View, directory backend.Directory, account iam.AccountID, late bool) error {
	people := map[[2]string]iam.User{} // cache by name and DN, since most users have several sessions
	for s := range v.SessionsOf(iam.Ref{Account: account, Kind: iam.KindRoot}) {
		who := [2]string{s.Name, s.Entry()}
		if _, asked := people[who]; asked || who[1] == "" || s.Expires <= iam.At(n.Now()) {
			continue
		}
		now, err := refreshLDAPUser(ctx, n, v, directory, &iam.User{Account: account, Name: who[0], DN: who[1], Status: iam.Active}, late)
		if err != nil {
			return err
		}
		people[who] = now
		people[[2]string{"", who[1]}] = now // role sessions are looked up by DN only
	}
	for s := range v.SessionsWithin(account, nil) {
		who := [2]string{s.Name, s.Entry()}
		if s.Parent.Kind == iam.KindRole {
			who[0] = ""
		}
		switch now, asked := people[who]; {
		case now.Left:
			n.Log.Info("revoking a session because its LDAP user has lost access", slog.String("dn", s.Entry()))
		case asked && s.Parent.Kind != iam.KindRole && mayAllowMore(n, v, s.PolicyARNs, now.Attached):
			n.Log.Info("revoking a session because its LDAP user has lost a policy or gained a policy with a Deny", slog.String("dn", s.Entry()))
		case asked && released.HasPOSIX(s) && !released.HasSamePOSIX(s, &now):
			n.Log.Info("revoking a session because its LDAP user no longer has its POSIX ids", slog.String("dn", s.Entry()))
		default:
			continue
		}
		if err := proposeAsStore(ctx, n, v, iam.RevokeSessions{Key: s.Key}); err != nil && !errors.Is(err, &iam.Error{Code: iam.NoSuchEntity}) {
			return err
		}
	}
	return nil
}

// mayAllowMore reports whether the kept policies may allow more than the present ones: a policy has been removed, or
// a new policy contains a Deny.
func mayAllowMore(n *call.Node, v *state.View, kept, present []iam.ARN) bool {
	lost := slices.ContainsFunc(kept, func(arn iam.ARN) bool { return !slices.Contains(present, arn) })
	return lost || slices.ContainsFunc(present, func(arn iam.ARN) bool {
		p, ok := v.Policy(arn)
		return !slices.Contains(kept, arn) && (!ok || n.Document(policy.Identity, p.DefaultDocument()).Denies())
	})
}

// saveShadowUser updates a shadow user on behalf of the store. It does not recreate a user that was deleted concurrently.
func saveShadowUser(ctx context.Context, n *call.Node, u iam.User) (err error) {
	for range saveAttempts {
		v := n.Store.View()
		if now, ok := v.User(u.Account, u.Name); !ok || now.DN != u.DN {
			return nil
		}
		seen := call.Parts(v, []authz.Record{{Table: iam.TableUsers, Account: u.Account, Name: u.Name}})
		err = proposeAsStore(ctx, n, v, iam.Guarded{Parts: seen, Command: iam.KeepPerson{User: u}})
		if !errors.Is(err, &iam.Error{Code: iam.ConcurrentModification}) {
			break
		}
	}
	return err
}

// saveAttempts is the maximum number of attempts to save a user that is being changed concurrently.
const saveAttempts = 5

// proposeAsStore proposes a command on behalf of the store itself.
func proposeAsStore(ctx context.Context, n *call.Node, v *state.View, c iam.Command) error {
	result, err := n.Store.Propose(ctx, iam.Envelope{Command: c, Actor: v.Store().Account.Root(), Time: iam.At(n.Now())})
	if err == nil && result.Err != nil {
		return result.Err
	}
	return err
}

// refreshLDAPUser returns a shadow user updated from the directory. If the name now belongs to an entry with
// another DN or unique id, that is a different user, and this one loses access.
func refreshLDAPUser(ctx context.Context, n *call.Node, v *state.View, directory backend.Directory, u *iam.User, late bool) (iam.User, error) {
	now := *u
	person, err := directory.Find(ctx, u.Name)
	if err != nil && !errors.Is(err, ldap.ErrRefused) && !late {
		return now, err
	}
	arns, missing := MappedPolicies(n, v, u.Account, person)
	left := err != nil || missing != nil || len(arns) == 0 || !u.IsOfEntry(person.DN, person.Digest())
	if !left {
		now.Attached = arns
		now.Tags = released.WithPOSIX(u.Tags, filterPOSIX(v, u.Account, person.POSIX))
	}
	now.Left = left && (u.Left || u.Status == iam.Active) // otherwise an administrator had already disabled the user
	return now, nil
}
