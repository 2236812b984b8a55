package api

import (
	"cmp"
	"slices"
	"strings"

	"github.com/doorward/doorward/api/approval/grant"
	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
	"github.com/doorward/doorward/api/form"
	"github.com/doorward/doorward/api/minio"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

// A grant is access to a bucket or folder, stored as inline policies whose names describe the access. `doorward user grant` creates
// the same policies. Each call in this file consists of IAM API calls that need their own permissions and commit atomically, so it
// cannot grant or revoke anything that those calls cannot.

// grantee is the user, group or role that receives access.
type grantee struct {
	kind iam.Kind
	noun string // as it appears in action names
	name string
}

func parseGrantee(user, group, role string) (r grantee, err error) {
	all := []grantee{{iam.KindUser, "User", user}, {iam.KindGroup, "Group", group}, {iam.KindRole, "Role", role}}
	for _, one := range all {
		if one.name != "" && r.name != "" {
			return r, iam.Errorf(iam.ValidationError, "Specify only one of user, group and role.")
		}
		if one.name != "" {
			r = one
		}
	}
	if r.name == "" {
		return r, iam.Errorf(iam.ValidationError, "The grantee is missing: specify a user, a group or a role.")
	}
	return r, nil
}

// parameters returns the parameters of a call on one of the grantee's inline policies.
func (r grantee) parameters(policy, document string) minio.Parameters {
	p := minio.Parameters{r.noun + "Name": r.name, "PolicyName": policy}
	if document != "" {
		p["PolicyDocument"] = document
	}
	return p
}

func grantAccess(c *call.Call, in *v1.NewGrant) (*v1.Granted, error) {
	to, err := parseGrantee(in.User, in.Group, in.Role)
	if err != nil {
		return nil, err
	}
	t := c.NewPlan()
	given, err := putGrant(innerCaller{c, t}, to, &in.Grant)
	if err == nil {
		holder := iam.Ref{Account: c.Caller.Account, Kind: to.kind, Name: to.name}
		entity.WarnOfGroupReach(c, holder)
		entity.WarnOfLDAPReach(c, holder)
		err = t.Commit(c, call.Options{Idempotent: true})
	}
	return &v1.Granted{Given: given}, err
}

func putGrant(l innerCaller, to grantee, g *v1.Grant) (all []v1.Given, err error) {
	if g.Expires.Value != nil {
		if err := l.InFuture(form.TimeJSON(g.Expires.Value.At)); err != nil {
			return nil, err
		}
	}
	asked, err := policy.NewGrant(g.Bucket, g.Prefix, g.Access)
	if err != nil {
		return nil, iam.Errorf(iam.ValidationError, "The %w.", err)
	}
	for _, access := range asked.Access {
		one := policy.Grant{Bucket: asked.Bucket, Prefix: asked.Prefix, Access: []string{access}}
		if g.Expires.Value != nil {
			one.Expires = g.Expires.Value.At.ISO()
		}
		has, err := findExistingGrant(l, to, one, g.Expires.Given)
		if err != nil {
			return nil, err
		}
		if has != nil && !g.Expires.Given {
			one.Expires = has.Expires
		}
		p := one.Inline()[0]
		if err := l.IAM("Put"+to.noun+"Policy", to.parameters(p.Name, p.Document)); err != nil {
			return nil, err
		}
		all = append(all, v1.Given{Access: access, Policy: p.Name, Expires: one.Expires, Before: has})
	}
	return all, nil
}

// findExistingGrant returns the grantee's existing grant for one kind of access, or nil if there is none or it has expired. It fails
// if the policy was edited. A caller who is not allowed to read the policy learns nothing about it, and must specify the expiration.
func findExistingGrant(l innerCaller, to grantee, g policy.Grant, endGiven bool) (*v1.GivenBefore, error) {
	name := g.Inline()[0].Name
	e, err := entity.Lookup(l.inner(nil), to.kind, to.name)
	if err != nil {
		if refused := l.May("Put"+to.noun+"Policy", to.parameters(name, g.Inline()[0].Document)); refused != nil {
			return nil, refused // do not reveal whether the grantee exists
		}
		return nil, err
	}
	for _, p := range e.Inline {
		if p.Name != name {
			continue
		}
		if refused := l.May("Get"+to.noun+"Policy", to.parameters(name, "")); refused != nil && endGiven {
			return nil, nil
		} else if refused != nil {
			return nil, iam.Errorf(iam.AccessDenied, "You are not allowed to see whether %s already has this access, or when it expires. Set expires to a time, or to null for no expiration.", to.name)
		}
		was := policy.Ends(p.Document)
		g.Expires = was
		if !g.IsUnedited(p.Document) {
			return nil, iam.Errorf(iam.UnmodifiableEntity, "%s has an inline policy %s that was edited. Edit that policy directly, or delete it first.", e.Ref.Name, name)
		}
		if was == "" || was > l.Now.ISO() {
			return &v1.GivenBefore{Expires: was}, nil
		}
	}
	return nil, nil
}

// revokeAccess revokes the grants of a user, group or role for one bucket, or only those for a given folder or kinds of access. Access
// from other sources remains; GET /v1/access lists it.
func revokeAccess(c *call.Call) (*v1.Taken, error) {
	from, err := parseGrantee(c.Form["user"], c.Form["group"], c.Form["role"])
	if err != nil {
		return nil, err
	}
	bucket := strings.TrimPrefix(c.Form["bucket"], "s3://")
	wanted, err := newGrantFilter(bucket, c.Form["prefix"], c.Form["access"])
	if err != nil {
		return nil, err
	}
	t := c.NewPlan()
	l, remove := innerCaller{c, t}, "Delete"+from.noun+"Policy"
	if err := l.May(remove, from.parameters(cmp.Or(wanted.first(), "grant-read@"+bucket), "")); err != nil {
		return nil, err
	}
	e, err := entity.Lookup(c, from.kind, from.name)
	if err != nil {
		return nil, err
	}
	taken := []string{}
	for _, p := range e.Inline {
		if _, alone := entity.PlacesIn(c.Node.Document(policy.Identity, p.Document), bucket); !wanted.has(p.Name, alone) {
			continue
		}
		deleted := from.kind == iam.KindUser && slices.ContainsFunc(taken, func(plain string) bool { return grant.IsApprovedAs(p.Name, plain) })
		if !deleted { // otherwise it was deleted with the administrator's grant of the same access
			if err := l.IAM(remove, from.parameters(p.Name, "")); err != nil {
				return nil, err
			}
		}
		taken = append(taken, p.Name)
	}
	if len(taken) == 0 {
		return nil, iam.Errorf(iam.NoSuchEntity, "%s was not granted this access to bucket %s. GET /v1/access lists the sources of access.", e.Ref.Name, bucket)
	}
	return &v1.Taken{Taken: taken}, t.Commit(c, call.Options{})
}

// grantFilter lists the names of the policies to revoke. Nil matches all policies that concern only the bucket.
type grantFilter []string

func newGrantFilter(bucket, prefix, access string) (names grantFilter, err error) {
	words := strings.FieldsFunc(access, func(r rune) bool { return r == ',' })
	if len(words) == 0 {
		for _, a := range policy.Accesses {
			words = append(words, a.Name)
		}
	}
	g, err := policy.NewGrant(bucket, prefix, words)
	if err != nil {
		return nil, iam.Errorf(iam.ValidationError, "The %w.", err)
	}
	if prefix == "" && access == "" {
		return nil, nil
	}
	for _, p := range g.Inline() {
		names = append(names, p.Name)
	}
	return names, nil
}

func (w grantFilter) first() string {
	if len(w) == 0 {
		return ""
	}
	return w[0]
}

func (w grantFilter) has(name string, alone bool) bool {
	for _, one := range w {
		if one == name || grant.IsApprovedAs(name, one) {
			return true
		}
	}
	return w == nil && alone
}

// addUser creates a user and, in the same step, adds the user to groups, attaches policies and grants access.
func addUser(c *call.Call, in *v1.NewUserWith) (*v1.WholeUser, error) {
	if len(in.Groups)+len(in.Policies)+len(in.Grants) == 0 {
		return entity.AddUser(c, &in.NewUser)
	}
	t := c.NewPlan()
	l := innerCaller{c, t}
	user := l.inner(nil)
	if _, err := entity.AddUser(user, &in.NewUser); err != nil {
		return nil, err
	}
	name := user.Form["UserName"]
	parameters := func(key, value string) minio.Parameters {
		p := minio.Parameters{"UserName": name, key: value}
		if in.Expires != nil {
			p["Expires"] = in.Expires.At.ISO()
		}
		return p
	}
	for _, group := range in.Groups {
		if err := l.IAM("AddUserToGroup", parameters("GroupName", group)); err != nil {
			return nil, err
		}
	}
	for _, arn := range in.Policies {
		if err := l.IAM("AttachUserPolicy", parameters("PolicyArn", string(arn))); err != nil {
			return nil, err
		}
	}
	for i := range in.Grants {
		if _, err := putGrant(l, grantee{iam.KindUser, "User", name}, &in.Grants[i]); err != nil {
			return nil, err
		}
	}
	if err := t.Commit(c, call.Options{}); err != nil {
		return nil, err
	}
	return entity.UserAnswer(c, name)
}
