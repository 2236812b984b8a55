package guard

import (
	"slices"
	"strings"

	"github.com/doorward/doorward/api/ancestry"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

// TrustedUntil reports whether a role trusts an SSO user now, and until when; zero means no expiration. It evaluates the trust policy's
// conditions on the time and on the claims of the user's last sign-in. Other conditions count in favor of the user, as the sign-in has
// met them.
func (c *Request) TrustedUntil(u *iam.User, role *iam.Role) (until iam.Time, isTrusted bool) {
	return c.ClaimsTrustedUntil(&iam.Provider{Account: u.Account, URL: u.Person.Provider}, ancestry.ClaimsOf(u), role)
}

// ClaimsTrustedUntil is TrustedUntil for any token of a provider that has the given claims.
func (c *Request) ClaimsTrustedUntil(provider *iam.Provider, claims []iam.Claim, role *iam.Role) (until iam.Time, isTrusted bool) {
	who := &authz.Identity{Principal: authz.Principal{Type: authz.WebIdentity, ARN: provider.ARN()}}
	trust := &authz.Policy{Document: role.Trust}
	parse := c.parseOnly(func(condition policy.Condition) bool {
		return isTimeCondition(condition) || testsClaim(condition, provider.URL, claims)
	})
	may := func(at iam.Time) bool {
		ctx := new(authz.Context)
		ctx.SetMoment(at)
		for _, claim := range claims {
			SetClaim(ctx, provider.URL+":"+claim.Name, claim.Values)
		}
		return authz.ReferenceBy(parse, authz.Policies{Trust: trust}, &authz.Request{
			Principal: who.Principal, Action: withWebIdentity, Resource: string(role.ARN()), ResourceAccount: role.Account, Context: ctx,
		}).Allowed()
	}
	return c.AllowedUntil(who, trust, 0, may), may(c.Now)
}

// testsClaim reports whether the known claims decide a condition.
func testsClaim(condition policy.Condition, provider string, claims []iam.Claim) bool {
	for _, v := range condition.Values {
		if strings.Contains(v.Value, "${") {
			return false
		}
	}
	name, isClaim := policy.ClaimOf(condition.Key.Value, provider)
	return isClaim && slices.ContainsFunc(claims, func(claim iam.Claim) bool { return strings.EqualFold(claim.Name, name) })
}

// SetClaim sets the condition key of a token's claim, unless the claim has no values.
func SetClaim(ctx *authz.Context, key string, values []string) {
	switch len(values) {
	case 0:
	case 1:
		ctx.SetNamed(key, values[0])
	default:
		ctx.SetNamedList(key, values)
	}
}
