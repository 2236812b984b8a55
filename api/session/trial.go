package session

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
	"github.com/doorward/doorward/api/idp"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

// TrySignIn finishes a sign-in as a test. It returns the token's claims, and for each role that names the provider why the role is or
// is not granted. It starts no session and does not return the token. Reasons quote trust policies, so only the roles that the
// caller is allowed to read are listed.
func TrySignIn(c *call.Call, in *v1.SignInAttempt) (*v1.SignInTrial, error) {
	p, err := idp.Provider(c, idp.NoProvider)
	if err != nil {
		return nil, err
	}
	in.Provider, in.Reauthenticate = p.ARN(), true
	s, err := redeemCode(c, in)
	if err != nil {
		return nil, err
	}
	if s.userInfoProblem != nil {
		c.Warnings = append(c.Warnings, fmt.Sprintf("The provider's UserInfo could not be read, so only the claims of the ID token count: %v.", s.userInfoProblem))
	}
	id := s.id
	trial := &v1.SignInTrial{Name: displayName(id.token), Claims: id.token.Claims, Omitted: id.token.LeftOut(), Roles: []v1.RoleTrial{}}
	warnUnknownClaims(c, id)
	_, deprovisioned := pushedAs(c, p.Account, id.token)
	granted := rolesFor(c, p, id)
	for role := range c.View.Roles(p.Account, "") {
		if !strings.Contains(role.Trust, id.issuer) {
			continue
		}
		if !c.DecideUse("iam:GetRole", entity.TargetOf(entity.OfRole(role)), nil).Allowed() {
			trial.Incomplete = true
			continue
		}
		result := v1.RoleTrial{ARN: role.ARN(), Granted: deprovisioned == nil && slices.Contains(granted, role.ARN())}
		if deprovisioned != nil {
			result.Reason = messageOf(deprovisioned)
		} else {
			result.Reason = explainTrust(c, role, id, p, result.Granted)
		}
		claims := claimsFor(c, role, id)
		result.Mappings = idp.DescribeMappings(c, slices.DeleteFunc(c.View.MappingsOf(role), func(g iam.GroupMapping) bool {
			return g.Mapping.Provider != p.URL || !slices.Contains(iam.ClaimValues(claims, g.Mapping.Claim), g.Mapping.Value)
		}))
		trial.Roles = append(trial.Roles, result)
	}
	return trial, nil
}

// explainTrust returns why a role is or is not granted to a verified identity.
func explainTrust(c *call.Call, role *iam.Role, id webIdentity, p *iam.Provider, granted bool) string {
	x := authz.Explain(authz.Policies{Trust: &authz.Policy{Name: "trust policy", Document: role.Trust}}, &authz.Request{
		Principal: authz.Principal{Type: authz.WebIdentity, ARN: p.ARN()},
		Action:    withWebIdentity, Resource: string(role.ARN()), ResourceAccount: role.Account, Context: claimed(c, role, id, p),
	})
	switch {
	case granted && x.By != nil:
		return fmt.Sprintf("The token meets all conditions of statement %d of the trust policy.", x.By.Index+1)
	case x.Explicit && x.By != nil:
		return fmt.Sprintf("Statement %d of the trust policy explicitly denies this token.", x.By.Index+1)
	case x.Decision.Allowed() || leftOut(role, id) != "" || !id.limits.AllowsRole(string(role.ARN())):
		_, err := trusted(c, role, id)
		return messageOf(cmp.Or(err, checkUserInfo(c, role, id, p), checkMappings(c, role, id, p)))
	}
	var reasons []string
	for _, layer := range x.Layers {
		for _, miss := range layer.Near {
			if miss.Statement.Effect == "Allow" && miss.Key != "" {
				reasons = append(reasons, describeMiss(&miss, id.issuer))
			}
		}
	}
	if len(reasons) == 0 {
		return "No statement of the trust policy allows " + withWebIdentity + " for this provider."
	}
	return strings.Join(reasons, " ")
}

// describeMiss describes a condition that a token does not meet.
func describeMiss(m *authz.Miss, issuer string) string {
	subject, source := m.Key, "request"
	if claim, ok := policy.ClaimOf(m.Key, issuer); ok {
		subject, source = "the claim "+claim, "token"
	}
	actual := "no such value"
	if m.Got != nil {
		actual = quoteAll(m.Got)
	}
	return fmt.Sprintf("Statement %d has a condition on %s: %s %s. The %s has %s.", m.Statement.Index+1, subject, m.Element, quoteAll(m.Expected), source, actual)
}

// maxQuoted is the maximum number of values in a reason. A token can list hundreds of groups.
const maxQuoted = 10

func quoteAll(values []string) string {
	var quoted []string
	for _, value := range values[:min(len(values), maxQuoted)] {
		quoted = append(quoted, fmt.Sprintf("%q", value))
	}
	if len(values) > maxQuoted {
		quoted = append(quoted, fmt.Sprintf("and %d more", len(values)-maxQuoted))
	}
	return strings.Join(quoted, ", ")
}

func messageOf(err error) string {
	if e, ok := errors.AsType[*iam.Error](err); ok {
		return e.Message
	}
	return "The token does not allow this role."
}
