package entity

import (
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
	"github.com/doorward/doorward/iam/state"
)

// People who sign in to the console with an identity provider have a session of a role. For their
// service accounts they get a user, one for each role, that stands for them: its keys may do what the
// role may, and end some time after the last sign-in. The provider cannot be asked for people who are
// not there, so that is how the keys of those end who have left.

// signInPath is the path of these users.
const signInPath = "/oidc/"

// defaultSignInAge is the setting max_sign_in_age unless it is changed: longer than most holidays.
const defaultSignInAge = 30 * 24 * 3600

// PersonLevel is the cluster version that knows them.
const PersonLevel = 9

// standIn is the user for the person of a session, as that sign-in makes it. Its ID is empty if there is none yet.
func standIn(v *state.View, role *iam.Role, s *iam.Session) iam.User {
	key := sha256.Sum256([]byte(s.Person.Provider + "\n" + s.Person.Subject + "\n" + string(role.ARN())))
	u := iam.User{Account: role.Account, Name: fmt.Sprintf("%.55s-%.4x", s.Name, key), Path: signInPath, Role: role.ARN(), Person: s.Person, SignedIn: s.Issued, Status: iam.Active}
	known, ok := v.User(u.Account, u.Name)
	if !ok || known.Person != s.Person { // the person may have had another name
		known = nil
		for other := range v.PeopleOf(role) {
			if other.Person == s.Person {
				known = other
			}
		}
	}
	if v.Level() >= proofLevel {
		u.Tags = proofOf(&u)
	}
	if known != nil {
		u.Name, u.Created, u.ID = known.Name, known.Created, iam.UniqueID(string(role.ID)+":"+s.Name)
	}
	return u
}

// proofLevel is the cluster version from which these users, as the sessions of their people, say who proved whose they are.
const proofLevel = 10

// proofOf are the tags that say it.
func proofOf(u *iam.User) []iam.Tag {
	provider := iam.Provider{Account: u.Account, URL: u.Person.Provider}
	return []iam.Tag{{Key: iam.ProviderTag, Value: string(provider.ARN())}, {Key: iam.SourceIdentityTag, Value: u.Person.Provider + ":" + u.Person.Subject}}
}

// Renewal notes a sign-in for a person who has a user already, so that the service accounts go on.
func Renewal(v *state.View, role *iam.Role, s *iam.Session) []iam.Command {
	if s.Person == (iam.Person{}) {
		return nil
	}
	u := standIn(v, role, s)
	if u.ID == "" {
		return nil
	}
	return []iam.Command{iam.KeepPerson{User: u}}
}

// keepSignedIn makes the user for the caller, who needs one as the owner of a service account.
func keepSignedIn(c *call.Call) (*iam.User, error) {
	u := standIn(c.View, c.Caller.Role, c.Caller.Session)
	if u.ID == "" {
		u.Created, u.ID = c.Now, iam.UniqueID(string(c.Caller.Role.ID)+":"+c.Caller.Session.Name)
		if err := c.Propose(iam.KeepPerson{User: u}); err != nil {
			return nil, err
		}
	}
	return UserNamed(c, u.Name)
}

// ReviewSignIns makes the users inactive whose people have not signed in for too long, or cannot any more
// because their provider or the trust of their role is gone.
func ReviewSignIns(ctx context.Context, n *call.Node) error {
	v := n.Store.View()
	accounts := []iam.AccountID{v.Store().Account}
	for a := range v.Accounts("") {
		accounts = append(accounts, a.ID)
	}
	slices.Sort(accounts)
	for _, account := range slices.Compact(accounts) {
		for role := range v.Roles(account, "") {
			for was := range v.PeopleOf(role) {
				v := n.Store.View() // what the review has changed so far was not changed by others
				u, ok := v.User(was.Account, was.Name)
				if !ok || u.Role != role.ARN() {
					continue
				}
				change := reviewed(n, v, role, u)
				if change == nil {
					continue
				}
				seen := call.Parts(v, []authz.Record{{Table: iam.TableUsers, Account: u.Account, Name: u.Name}})
				err := proposeAsStore(ctx, n, v, iam.Guarded{Parts: seen, Command: change})
				if err != nil && !errors.Is(err, &iam.Error{Code: iam.ConcurrentModification}) { // whom others change, the next review looks at
					return err
				}
			}
		}
	}
	return nil
}

// reviewed is what has to change about the user of a person, nil if nothing does.
func reviewed(n *call.Node, v *state.View, role *iam.Role, u *iam.User) iam.Command {
	if u.Status == iam.Active && !comesBack(n, v, role, u) {
		n.Log.Info("the service accounts of a user end, who does not sign in any more", slog.String("user", u.Name), slog.String("signed_in", u.SignedIn.ISO()))
		gone := *u
		gone.Left = true
		return iam.KeepPerson{User: gone}
	}
	proof := proofOf(u)
	if v.Level() < proofLevel || !slices.ContainsFunc(proof, func(t iam.Tag) bool { return !slices.Contains(u.Tags, t) }) {
		return nil
	}
	return iam.SetTags{On: u.Ref(), Set: proof} // the user was made in a store of a lower version
}

// comesBack reports whether the last sign-in of a person still counts.
func comesBack(n *call.Node, v *state.View, role *iam.Role, u *iam.User) bool {
	p, ok := v.Provider(u.Account, u.Person.Provider)
	return ok && p.SignIn != nil && trusts(role, p) && iam.At(n.Now()) < signInEnds(v, u)
}

// trusts reports whether the trust policy of a role lets somebody of a provider in.
func trusts(role *iam.Role, p *iam.Provider) bool {
	return slices.ContainsFunc(policy.ParseStored([]byte(role.Trust), policy.Trust).Statements, func(st policy.Statement) bool {
		return st.Effect == policy.Allow && slices.ContainsFunc(st.Principals.List, func(of policy.Principal) bool {
			return of.Type == policy.Everyone || of.Type == policy.Federated && of.Value == string(p.ARN())
		})
	})
}

// signInEnds is when the keys of a person end without another sign-in.
func signInEnds(v *state.View, u *iam.User) iam.Time {
	return u.SignedIn + 1000*iam.Time(iam.Or(v.Settings().MaxSignInAge, defaultSignInAge))
}

// describeSignIn tells how a user signs in who stands for somebody of an identity provider, nil for others.
func describeSignIn(v *state.View, u *iam.User) *v1.UserSignIn {
	if u.Person == (iam.Person{}) {
		return nil
	}
	return &v1.UserSignIn{
		Provider: "https://" + u.Person.Provider, Subject: u.Person.Subject, Role: u.Role, Last: u.SignedIn.ISO(), Ends: signInEnds(v, u).ISO(),
	}
}

// SignInRole is the role that gives somebody of an identity provider its permissions.
func SignInRole(c *call.Call, u *iam.User) (*iam.Role, bool) {
	ref, _, _ := u.SignInRole()
	if ref.Name == "" {
		return nil, false
	}
	return c.View.Role(ref.Account, ref.Name)
}

// signInOf is that of the owner of service accounts, nil if they need none.
func signInOf(c *call.Call, all []*iam.ServiceAccount) *v1.UserSignIn {
	if len(all) == 0 {
		return nil
	}
	u, ok := c.View.User(all[0].Account, all[0].Parent)
	if !ok {
		return nil
	}
	return describeSignIn(c.View, u)
}
