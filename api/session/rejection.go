package session

import (
	"errors"
	"fmt"
	"slices"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/form"
	"github.com/doorward/doorward/api/idp"
	"github.com/doorward/doorward/api/oidc"
	"github.com/doorward/doorward/iam"
)

// The limits for each provider, node and minute. Providers such as GitHub sign a token for anyone, who could otherwise displace the
// whole audit log.
const (
	maxAuditedRejections = 600
	maxLoggedRejections  = 20
)

// concealRole replaces a denial by the error for a missing role, unless a provider of the role's account has signed the token.
func concealRole(c *call.Call, role *iam.Role, id webIdentity, rejection error) error {
	p, ok := c.View.Provider(role.Account, id.issuer)
	if !ok || p.Pending || !errors.Is(rejection, &iam.Error{Code: iam.AccessDenied}) {
		return rejection
	}
	if c.Node.Identity.VerifySignature(c.Context, id.token, idp.IssuerOf(p), c.Now.Go()) != nil {
		return errClaims
	}
	return rejection
}

// reportRejection audits and logs a rejected token, if a provider of the role's account has signed it. Only the node's log has the
// reason, because the reason can quote the trust policy.
func reportRejection(c *call.Call, id webIdentity, rejection error) {
	role, now := c.Form["RoleArn"], c.Now.Go()
	p, ok := c.View.Provider(iam.ARN(role).Account(), id.issuer)
	if !ok || p.Pending || c.Node.Identity.VerifySignature(c.Context, id.token, idp.IssuerOf(p), now) != nil {
		return
	}
	count := func(key ...string) int { return c.Node.RejectedTokens.Add(fmt.Sprintf("%s %.500q", p.ARN(), key), now) }
	attempts := count("attempts")
	if attempts == maxAuditedRejections+1 {
		c.Node.Log.Warn("too many rejected tokens, the audit log omits the rest of this minute", "provider", p.ARN())
	}
	if attempts > maxAuditedRejections {
		return
	}
	subject, reason := id.token.Text("sub"), explainRejection(c, id, p, rejection)
	if count(role, id.audience, subject, reason) == 1 && count("messages") <= maxLoggedRejections {
		c.Node.Log.Warn("a token was rejected", "request", c.ID, "provider", p.URL, "role", role, "client", id.audience, "subject", subject, "reason", reason)
	}
	c.Caller.Account, c.Caller.ARN = p.Account, p.ARN() // only calls with a caller are audited
	c.Form = form.Values{"RoleArn": role, "RoleSessionName": c.Form["RoleSessionName"], "SourceIdentity": p.URL + ":" + subject}
}

// explainRejection returns the cause behind the errors that hide it from the caller.
func explainRejection(c *call.Call, id webIdentity, p *iam.Provider, rejection error) string {
	invalid := c.Node.Identity.Verify(c.Context, id.token, idp.IssuerOf(p), c.Now.Go())
	_, isExpired := errors.AsType[*oidc.ExpiredError](invalid)
	role, exists := roleAt(c, iam.ARN(c.Form["RoleArn"]))
	switch {
	case isExpired:
		return "The token has expired."
	case invalid != nil:
		return invalid.Error()
	case rejection != errClaims && rejection != errWebIdentity:
		return messageOf(rejection)
	case id.audience == "":
		return "The token lacks the claim aud."
	case !slices.Contains(p.ClientIDs, id.audience):
		return "The token's client (azp, or else aud) is not a client ID of the provider."
	case !exists:
		return "The role does not exist."
	}
	return explainTrust(c, role, id, p, false)
}
