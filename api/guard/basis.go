package guard

import (
	"cmp"
	"slices"

	"github.com/doorward/doorward/api/effect"
	"github.com/doorward/doorward/iam"
)

// Basis is a set of facts outside the store that a route establishes. The route table declares it. Undo, restore, approval and
// most other routes have none.
type Basis uint16

const (
	// STS has evaluated the trust policy or the caller's policies with the request's parameters. It permits a new session.
	STS Basis = 1 << iota
	// SignIn has verified a token or an LDAP password of an unsigned request. It permits only the effects of [isSignIn].
	SignIn
	// Directory has read the caller's entry from LDAP or from the SSO session. It permits the effects of [guard.isFromDirectory].
	Directory
	// Password has verified the caller's old password, so that iam:ChangePassword is enough to replace it.
	Password
	// Import creates and prunes the service accounts of other users without the setting manage_service_accounts.
	Import
	// SCIM has verified the token of an identity provider. It permits only the effects of [guard.provisioned].
	SCIM
	// SCIMToken creates the user that holds such a token, with a fixed policy.
	SCIMToken
	// CreateBucket and DeleteBucket have a gateway's attestation of whether the S3 server has the bucket.
	CreateBucket
	DeleteBucket
	// FollowUp is a step of package settle. It needs no permission, and permits only the effects of [guard.isFollowUp].
	FollowUp
)

func (b Basis) has(other Basis) bool { return b&other != 0 }

// isSignIn reports whether an effect starts a session, or records the sign-in on the user who signed in.
func isSignIn(e *effect.Effect) bool {
	was, is := e.Record.Was.User, e.Record.Is.User
	switch {
	case e.What == effect.Session:
		return e.Was == 0
	case was == nil || is == nil:
		return false
	case e.What == effect.Pushed:
		return was.SCIM.Pushed()
	}
	return was.Person != (iam.Person{}) && was.Person == is.Person && slices.Contains(renewed, e.What)
}

// signInAspects are the aspects of an SSO user that a sign-in can change. directoryAspects are those that a directory can change.
var (
	renewed = []effect.What{effect.SignedIn, effect.Person, effect.Role, effect.Works, effect.Boundary}
	mapped  = append([]effect.What{effect.Exists, effect.Directory, effect.Attached, effect.Tag}, renewed...)
)

// isFromDirectory reports whether an effect creates or updates the user that represents an LDAP or SSO caller. That user replaces the
// user of an earlier LDAP entry with the same name.
func (g *guard) isFromDirectory(e *effect.Effect) bool {
	if e.Record.Table != iam.TableUsers || !g.Caller.Person() && !g.Caller.SignedIn() || !g.Caller.isUser(e.Who, g.After) {
		return false
	}
	if e.Record.Deletes() {
		return e.Record.Was.User.DN != ""
	}
	return slices.Contains(mapped, e.What)
}

// isFollowUp reports whether an effect revokes a session, disables an SSO user or the credential of a disabled user, or applies the
// account's public access block to a bucket.
func (g *guard) isFollowUp(e *effect.Effect) bool {
	switch r := e.Record; e.What {
	case effect.Session:
		return r.Deletes()
	case effect.Key, effect.ServiceAccount, effect.Link:
		owner, ok := g.After.User(e.Who.Account, e.Who.Name)
		return ok && owner.Status != iam.Active && e.Is == 0 && e.Old == e.New
	case effect.Works, effect.SignedIn:
		return r.Is.User != nil && r.Is.User.Person != iam.Person{} && r.Is.User.Status != iam.Active
	case effect.Trust:
		return r.Was.Bucket != nil && r.Is.Bucket != nil && g.bucketChanges(r.Was.Bucket, r.Is.Bucket) == bucketChanges{}
	}
	return false
}

// provisioned authorizes an identity provider's SCIM changes. The provider's user needs permission to create, rename, enable and
// delete provisioned users and groups. For other effects on them, only an explicit Deny counts.
func (g *guard) provisioned(e *effect.Effect, general rule) error {
	r := e.Record
	if e.Who.Account != g.Caller.Account {
		return errNoRule
	}
	if r.Table != iam.TableUsers && r.Table != iam.TableGroups {
		if !e.Gone || !r.Deletes() {
			return errNoRule
		}
		return g.apply(general, e) // it is deleted with its user
	}
	questions := g.questionsFor(e)
	switch {
	case len(questions) == 0 && (e.Born || e.Gone) && e.What != effect.Exists:
		return allowIf(isProvisioned(r) && (e.Gone || e.What == effect.Works))
	case len(questions) == 0:
		return errNoRule
	case e.What == effect.Member && !e.Gone:
		group, kept := g.After.Group(e.Who.Account, e.Name)
		if kept && !(group.SCIM.Pushed() && isProvisioned(r)) {
			return errNoRule
		}
		return g.needNoDeny(questions[0])
	case !isProvisioned(r):
		return errNoRule
	case e.What == effect.Pushed && e.Born:
		return nil
	case e.What == effect.Exists, e.What == effect.Works && e.Longer():
		return g.need(questions...)
	case e.What == effect.Place:
		return cmp.Or(g.need(questions[0]), g.needNoDeny(questions[0].at(iam.ARN(e.New))))
	case e.Gone, e.What == effect.Works, e.What == effect.Pushed, e.What == effect.SignedIn:
		return g.needNoDeny(questions[0])
	}
	return errNoRule
}

// isProvisioned reports whether a record is a user or group that an identity provider manages.
func isProvisioned(r *effect.Record) bool {
	c := cmp.Or(r.Was, r.Is)
	return c.User != nil && c.User.SCIM.Pushed() || c.Group != nil && c.Group.SCIM.Pushed()
}
