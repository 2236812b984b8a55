package call

import (
	"github.com/doorward/doorward/api/guard"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/iam"
)

// Until returns when the first of the permissions that the call has used expires. Zero means never.
func (c *Authorization) Until() iam.Time { return c.forGuard().Until(c.until) }

// LastsByTime records when the permission that was just allowed expires. It calls may with c.Now set to later instants.
func (c *Authorization) LastsByTime(trust *authz.Policy, may func() bool) {
	defer func(now iam.Time) { c.Now = now }(c.Now)
	c.until = guard.Earlier(c.until, c.forGuard().AllowedUntil(c.Caller.Identity, trust, c.until, func(at iam.Time) bool {
		c.Now = at
		return may()
	}))
}

// InheritExpiry applies the expiration of an inner call's permissions to this call.
func (c *Authorization) InheritExpiry(part *Call) { c.until = guard.Earlier(c.until, part.until) }
