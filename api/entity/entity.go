package entity

import (
	"cmp"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

// Holder is what users, groups and roles have in common: inline and attached policies. Groups have neither tags
// nor a permissions boundary.
type Holder struct {
	Ref      iam.Ref
	ARN      iam.ARN
	path     string
	id       iam.UniqueID
	Attached []iam.ARN            // includes attachments with an expiration
	Until    []iam.Until[iam.ARN] // attachments with an expiration, including expired ones
	Inline   []iam.InlinePolicy
	Tags     []iam.Tag
	Boundary iam.ARN
}

// ID returns the unique ID, which distinguishes entities that have had the same name.
func (h Holder) ID() iam.UniqueID { return h.id }

func OfUser(u *iam.User) Holder {
	return Holder{u.Ref(), u.ARN(), u.Path, u.ID, iam.NamesUntil(u.Attached, u.AttachedUntil), u.AttachedUntil, u.Inline, u.Tags, u.Boundary}
}

func OfGroup(g *iam.Group) Holder {
	return Holder{Ref: g.Ref(), ARN: g.ARN(), path: g.Path, id: g.ID, Attached: iam.NamesUntil(g.Attached, g.AttachedUntil), Until: g.AttachedUntil, Inline: g.Inline}
}

func OfRole(r *iam.Role) Holder {
	return Holder{r.Ref(), r.ARN(), r.Path, r.ID, iam.NamesUntil(r.Attached, r.AttachedUntil), r.AttachedUntil, r.Inline, r.Tags, r.Boundary}
}

// ParameterOf maps each kind of entity to the parameter that names it.
var ParameterOf = map[iam.Kind]string{
	iam.KindUser: "UserName", iam.KindGroup: "GroupName", iam.KindRole: "RoleName",
}

// Named finds the entity that the call names.
func Named(c *call.Call, k iam.Kind) (Holder, error) {
	e, err := Lookup(c, k, c.Form[ParameterOf[k]])
	if err == nil {
		err = c.About(recordsOf(e)...)
	}
	return e, err
}

// About wraps a handler so that it first resolves the entity that the call names: see [call.Call.About].
func About(k iam.Kind, do func(*call.Call) (any, error)) func(*call.Call) (any, error) {
	return func(c *call.Call) (any, error) {
		if _, err := Named(c, k); err != nil {
			return nil, err
		}
		return do(c)
	}
}

// recordsOf returns the records in which an entity is stored.
func recordsOf(e Holder) []authz.Record {
	own := authz.Record{Table: iam.TableRoles, Account: e.Ref.Account, Name: e.Ref.Name}
	switch e.Ref.Kind {
	case iam.KindUser:
		own.Table = iam.TableUsers
		return []authz.Record{own, LimitsRecord((&iam.User{Account: e.Ref.Account, Name: e.Ref.Name, ID: e.id}).LimitsName())}
	case iam.KindGroup:
		own.Table = iam.TableGroups
	}
	return []authz.Record{own}
}

// Lookup finds a user, group or role of the caller's account.
func Lookup(c *call.Call, k iam.Kind, name string) (Holder, error) {
	switch k {
	case iam.KindUser:
		u, err := UserNamed(c, name)
		if err != nil {
			return Holder{}, err
		}
		return OfUser(u), nil
	case iam.KindGroup:
		g, err := GroupNamed(c, name)
		if err != nil {
			return Holder{}, err
		}
		return OfGroup(g), nil
	}
	r, err := RoleNamed(c, name)
	if err != nil {
		return Holder{}, err
	}
	return OfRole(r), nil
}

// findCreated returns the stored version of an entity that a call has just created, so that a retried call returns
// the result of the first. If the entity has been deleted since, the argument it is returned.
func findCreated[K, T any](c *call.Call, it *T, find func(*call.Call, K) (*T, error), name K) *T {
	if found, err := find(c, name); err == nil {
		return found
	}
	return it
}

func UserNamed(c *call.Call, name string) (*iam.User, error) {
	if u, ok := c.View.User(c.Caller.Account, name); ok {
		return u, nil
	}
	return nil, NoSuch(iam.KindUser, name)
}

func GroupNamed(c *call.Call, name string) (*iam.Group, error) {
	if g, ok := c.View.Group(c.Caller.Account, name); ok {
		return g, nil
	}
	return nil, NoSuch(iam.KindGroup, name)
}

func RoleNamed(c *call.Call, name string) (*iam.Role, error) {
	if r, ok := c.View.Role(c.Caller.Account, name); ok {
		return r, nil
	}
	return nil, NoSuch(iam.KindRole, name)
}

// managedPolicy finds the managed policy of the PolicyArn parameter.
func managedPolicy(c *call.Call) (*iam.Policy, error) {
	p, err := PolicyAt(c, iam.ARN(c.Form["PolicyArn"]))
	if err == nil {
		err = c.About(authz.Record{Table: iam.TablePolicies, Account: p.Account, Name: p.Name})
	}
	return p, err
}

func PolicyAt(c *call.Call, arn iam.ARN) (*iam.Policy, error) {
	if !IsIdentity(arn, "policy/") {
		return nil, iam.Errorf(iam.ValidationError, "Invalid ARN: %s is not the ARN of a policy, such as arn:aws:iam::aws:policy/AmazonS3ReadOnlyAccess", arn)
	}
	if p, ok := c.View.Policy(arn); ok && isAttachable(c, p) {
		return p, nil
	}
	return nil, iam.Errorf(iam.NoSuchEntity, "Policy %s does not exist or is not attachable.", arn)
}

func NoSuch(k iam.Kind, name string) error {
	return iam.NotFound(k, name)
}

// path returns the Path parameter, "/" if none was sent.
func path(c *call.Call) string { return cmp.Or(c.Form["Path"], "/") }

// userOrCaller returns the user name that the call specifies, or else the caller's.
func userOrCaller(c *call.Call) (string, error) {
	if name := c.Form["UserName"]; name != "" {
		return name, nil
	}
	if c.Caller.User == nil {
		return "", iam.Errorf(iam.ValidationError, "Must specify userName when calling with non-User credentials")
	}
	return c.Caller.User.Name, nil
}

// boundaryXML is a permissions boundary in a response.
type boundaryXML struct {
	PermissionsBoundaryType string
	PermissionsBoundaryArn  iam.ARN
}

func describeBoundary(arn iam.ARN) *boundaryXML {
	if arn == "" {
		return nil
	}
	return &boundaryXML{"Policy", arn}
}

// PoliciesOf returns the policies and the principal with which to simulate an entity.
func PoliciesOf(c *call.Call, e Holder) (authz.Policies, authz.Principal) {
	if e.Ref.Kind == iam.KindGroup {
		return authz.Policies{Identity: PoliciesOfGroup(c, e)}, authz.Principal{Type: authz.User, Account: e.Ref.Account, ARN: e.ARN}
	}
	identity, ok := authz.ResolveRef(c.View, e.Ref)
	if !ok {
		return authz.Policies{}, authz.Principal{}
	}
	return identity.Policies, identity.Principal
}

func PoliciesOfGroup(c *call.Call, e Holder) (set authz.PolicySet) {
	for _, arn := range e.Attached {
		p, ok := c.View.Policy(arn)
		if !ok {
			continue
		}
		document := p.DefaultDocument()
		if ends := iam.ExpiresOf(e.Until, arn); ends != 0 {
			document = policy.Until(ends.ISO(), document)
		}
		set = append(set, authz.Policy{Name: string(arn), Document: document})
	}
	for _, p := range e.Inline {
		set = append(set, authz.Policy{Name: p.Name, Document: p.Document})
	}
	return set
}
