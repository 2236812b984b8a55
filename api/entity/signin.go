package entity

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"slices"

	"github.com/doorward/doorward/api/call"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/released"
	"github.com/doorward/doorward/iam/state"
)

// SSO users of the console have a role session. To own service accounts and access requests, they get one shadow user per role. Its
// keys have the role's permissions and expire some time after the last sign-in. The provider cannot be queried
// about users who are not signing in, so this expiration is what cuts off users who have left.

// signInPath is the path of the shadow users of SSO users.
const signInPath = "/oidc/"

// defaultSignInAge is the default of max_sign_in_age, in seconds. It is longer than most vacations.
const defaultSignInAge = 30 * 24 * 3600

// PersonLevel is the first feature level that supports the shadow users of SSO users.
const PersonLevel = 9

// shadowUserFor returns the shadow user for an SSO session, updated for that sign-in. Its ID is empty if it is not stored yet.
func shadowUserFor(v *state.View, role *iam.Role, s *iam.Session) iam.User {
	key := sha256.Sum256([]byte(s.Person.Provider + "\n" + s.Person.Subject + "\n" + string(role.ARN())))
	u := iam.User{Account: role.Account, Name: fmt.Sprintf("%.55s-%.4x", s.Name, key), Path: signInPath, Role: role.ARN(), Person: s.Person, SignedIn: s.Issued, Status: iam.Active}
	known, ok := v.User(u.Account, u.Name)
	if !ok || known.Person != s.Person { // the SSO user may have been renamed
		known = nil
		for other := range v.PeopleOf(role) {
			if other.Person == s.Person {
				known = other
			}
		}
	}
	if v.Level() >= providerTagLevel {
		u.Tags = released.WithPOSIX(providerTags(&u), filterPOSIX(v, u.Account, released.POSIX(s)))
	}
	if known != nil {
		u.Name, u.Created, u.ID = known.Name, known.Created, iam.UniqueID(string(role.ID)+":"+s.Name)
	}
	return u
}

// ShadowUserName returns the name of an SSO user's shadow user in a role. If there is none, it returns the name with which a
// session of the given name would create that user.
func ShadowUserName(v *state.View, role *iam.Role, session string, person iam.Person) string {
	return shadowUserFor(v, role, &iam.Session{Name: session, Person: person}).Name
}

// providerTagLevel is the first feature level at which shadow users, like SSO sessions, record the provider that authenticated them.
const providerTagLevel = 10

// providerTags returns the tags that record a shadow user's provider and source identity.
func providerTags(u *iam.User) []iam.Tag {
	provider := iam.Provider{Account: u.Account, URL: u.Person.Provider}
	return []iam.Tag{{Key: iam.ProviderTag, Value: string(provider.ARN())}, {Key: iam.SourceIdentityTag, Value: u.Person.Provider + ":" + u.Person.Subject}}
}

// Renewal returns the commands that record a sign-in for an existing shadow user, which extends the life of its service accounts.
func Renewal(v *state.View, role *iam.Role, s *iam.Session) []iam.Command {
	if s.Person == (iam.Person{}) {
		return nil
	}
	u := shadowUserFor(v, role, s)
	if u.ID == "" {
		return nil
	}
	return []iam.Command{iam.KeepPerson{User: u}}
}

// ensureSSOUser returns the caller's shadow user, and creates it if necessary, to own a service account.
func ensureSSOUser(c *call.Call) (*iam.User, error) {
	u := shadowUserFor(c.View, c.Caller.Role, c.Caller.Session)
	if u.ID == "" {
		u.Created, u.ID = c.Now, iam.UniqueID(string(c.Caller.Role.ID)+":"+c.Caller.Session.Name)
		if err := c.Propose(iam.KeepPerson{User: u}); err != nil {
			return nil, err
		}
	}
	return UserNamed(c, u.Name)
}

// ReviewSignIns disables the shadow users of SSO users who have not signed in for too long, or who no longer can
// because their provider or their role's trust in it has been removed. It also withdraws POSIX ids that are no longer allowed.
// A change that fails does not stop the review of other users; the first error is returned.
func ReviewSignIns(ctx context.Context, n *call.Node) (first error) {
	v := n.Store.View()
	accounts := []iam.AccountID{v.Store().Account}
	for a := range v.Accounts("") {
		accounts = append(accounts, a.ID)
	}
	slices.Sort(accounts)
	for _, account := range slices.Compact(accounts) {
		first = cmp.Or(first, reviewPOSIXSessions(ctx, n, v, account))
		for role := range v.Roles(account, "") {
			for was := range v.PeopleOf(role) {
				v := n.Store.View() // a fresh view, so that the review's own changes do not cause conflicts
				u, ok := v.User(was.Account, was.Name)
				if !ok || u.Role != role.ARN() {
					continue
				}
				change := reviewSSOUser(n, v, role, u)
				if change == nil {
					continue
				}
				seen := call.Parts(v, []authz.Record{{Table: iam.TableUsers, Account: u.Account, Name: u.Name}})
				err := proposeAsStore(ctx, n, v, iam.Guarded{Parts: seen, Command: change})
				if err != nil && !errors.Is(err, &iam.Error{Code: iam.ConcurrentModification}) { // the next review handles a conflict
					first = cmp.Or(first, err)
				}
			}
		}
	}
	return first
}

// reviewSSOUser returns the command that a review requires for a shadow user, or nil if there is none.
func reviewSSOUser(n *call.Node, v *state.View, role *iam.Role, u *iam.User) iam.Command {
	if u.Status == iam.Active && !isSignInValid(n, v, role, u) {
		n.Log.Info("disabling the service accounts of an SSO user who no longer signs in", slog.String("user", u.Name), slog.String("signed_in", u.SignedIn.ISO()))
		gone := *u
		gone.Left = true
		return iam.KeepPerson{User: gone}
	}
	if isPOSIXWithdrawn(v, u.Account, u.Person.Provider, released.POSIX(u)) {
		return released.RemovePOSIX(u.Ref())
	}
	proof := providerTags(u)
	if v.Level() < providerTagLevel || !slices.ContainsFunc(proof, func(t iam.Tag) bool { return !slices.Contains(u.Tags, t) }) {
		return nil
	}
	return iam.SetTags{On: u.Ref(), Set: proof} // the user was created at a lower feature level
}

// isSignInValid reports whether an SSO user's last sign-in is still valid.
func isSignInValid(n *call.Node, v *state.View, role *iam.Role, u *iam.User) bool {
	p, ok := v.Provider(u.Account, u.Person.Provider)
	return ok && p.SignIn != nil && trusts(role, p) && iam.At(n.Now()) < signInExpiry(v, u)
}

// trusts reports whether a role's trust policy has an Allow statement for a provider or for all principals.
func trusts(role *iam.Role, p *iam.Provider) bool {
	return slices.ContainsFunc(policy.ParseStored([]byte(role.Trust), policy.Trust).Statements, func(st policy.Statement) bool {
		return st.Effect == policy.Allow && slices.ContainsFunc(st.Principals.List, func(of policy.Principal) bool {
			return of.Type == policy.Everyone || of.Type == policy.Federated && of.Value == string(p.ARN())
		})
	})
}

// signInExpiry returns when an SSO user's keys expire unless the user signs in again.
func signInExpiry(v *state.View, u *iam.User) iam.Time {
	return u.SignedIn + 1000*iam.Time(iam.Or(v.Settings().MaxSignInAge, defaultSignInAge))
}

// DescribeSignIn returns the sign-in details of the shadow user of an SSO user, or nil for any other user.
func DescribeSignIn(v *state.View, u *iam.User) *v1.UserSignIn {
	if u.Person == (iam.Person{}) {
		return nil
	}
	return &v1.UserSignIn{
		Provider: "https://" + u.Person.Provider, Subject: u.Person.Subject, Role: u.Role, Last: u.SignedIn.ISO(), Ends: signInExpiry(v, u).ISO(),
	}
}

// SignInRole returns the role from which an SSO user's shadow user gets its permissions.
func SignInRole(c *call.Call, u *iam.User) (*iam.Role, bool) {
	ref, _, _ := u.SignInRole()
	if ref.Name == "" {
		return nil, false
	}
	return c.View.Role(ref.Account, ref.Name)
}

// signInOf returns the sign-in details of the owner of the service accounts, or nil if the owner is not an SSO user.
func signInOf(c *call.Call, all []*iam.ServiceAccount) *v1.UserSignIn {
	if len(all) == 0 {
		return nil
	}
	u, ok := c.View.User(all[0].Account, all[0].Parent)
	if !ok {
		return nil
	}
	return DescribeSignIn(c.View, u)
}
