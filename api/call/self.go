package call

import (
	"github.com/doorward/doorward/api/guard"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/iam"
)

// CheckNoDeny authorizes a self-service action, which needs no Allow. It fails if an explicit Deny applies, or if a level of service
// control policies does not allow the action.
func (c *Authorization) CheckNoDeny(permission string, on iam.ARN) error {
	return c.CheckNoDenyOn(permission, Target{ARN: on})
}

// CheckNoDenyOn is CheckNoDeny for a resource with tags or a permissions boundary.
func (c *Authorization) CheckNoDenyOn(permission string, t Target) error {
	if d := c.DecideUse(permission, t, nil); guard.Forbids(d) {
		return c.Denied(permission, d)
	}
	c.NoteUse(permission) // also without an Allow: replay must know that a new Deny would affect the caller
	return nil
}

// HasNoDeny reports whether [Authorization.CheckNoDeny] would succeed for the caller's own ARN. It records no use.
func (c *Authorization) HasNoDeny(own authz.Bundle, permission string) bool {
	return !guard.Forbids(own.Weigh(c.RequestFor(permission, Target{ARN: c.Caller.ARN})).Decision)
}

// Allows reports whether the caller's policies allow an action. It records no use.
func (c *Authorization) Allows(own authz.Bundle, action string, resource iam.ARN) bool {
	return own.Weigh(c.RequestFor(action, Target{ARN: resource})).Allowed()
}

// RequestFor returns the authorization request for an action of the caller on a resource.
func (c *Authorization) RequestFor(action string, on Target) *authz.Request {
	return &authz.Request{
		Principal: c.Caller.Principal, Action: action, Resource: string(on.ARN), Bucket: on.Bucket,
		ResourceAccount: c.EvaluatedOwner(c.Caller.Account), Context: c.conditions(action, on),
	}
}
