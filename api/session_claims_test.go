package api

import (
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/iam"
)

// newFederatedWorld has the roles staff and lead. Each trusts every token of the provider, and allows only sts:AssumeRole.
func newFederatedWorld(t *testing.T) *signInWorld {
	t.Helper()
	s := newSignInWorld(t)
	s.must(s.root, "UpdateAssumeRolePolicy", "RoleName", "staff", "PolicyDocument", s.trustIf(""))
	s.must(s.root, "CreateRole", "RoleName", "lead", "MaxSessionDuration", "43200", "AssumeRolePolicyDocument", s.trustIf(""))
	for _, role := range []string{"staff", "lead"} {
		s.must(s.root, "PutRolePolicy", "RoleName", role, "PolicyName", "chain", "PolicyDocument", allow("sts:AssumeRole", "*"))
	}
	return s
}

// trustIf returns a trust policy for the provider, with a Bool condition unless key is empty.
func (s *signInWorld) trustIf(key string) string {
	if key != "" {
		key = `,"Condition":{"Bool":{"` + key + `":"true"}}`
	}
	return `{"Version":"2012-10-17","Statement":{"Effect":"Allow","Principal":{"Federated":"` + s.arn + `"},"Action":["sts:AssumeRoleWithWebIdentity","sts:TagSession"]` + key + `}}`
}

// exchange assumes a role of the provider's account as the subject ann. In claims, ~ stands for the prefix of AWS's claims.
func (s *signInWorld) exchange(role, claims string, more ...string) answer {
	if claims != "" {
		claims = "," + strings.ReplaceAll(claims, "~", "https://aws.amazon.com/")
	}
	token := s.idp.token(fmt.Sprintf(`{"iss":%q,"sub":"ann","aud":"console","exp":%d,"iat":%d%s}`, example, s.now().Add(time.Hour).Unix(), s.now().Unix(), claims))
	arn := "arn:aws:iam::" + string(iam.ARN(s.arn).Account()) + ":role/" + role
	return s.call(credentials{}, "AssumeRoleWithWebIdentity", append([]string{"RoleArn", arn, "RoleSessionName", "ann", "WebIdentityToken", token}, more...)...)
}

func (s *signInWorld) mustExchange(role, claims string) credentials {
	s.t.Helper()
	a := s.exchange(role, claims)
	if a.status != 200 {
		s.t.Fatalf("%s with %s: %d %s", role, claims, a.status, a.body)
	}
	return sessionOf(a)
}

func (s *signInWorld) providerPath(rest string) string {
	return "/v1/identity-providers/" + url.PathEscape(s.arn) + rest
}

func TestATokenLimitsItsSessions(t *testing.T) {
	t.Parallel()
	s := newFederatedWorld(t)
	const invalid, staffOnly = "InvalidIdentityToken", `"~roles":"` + home + `role/staff"`
	s.mustExchange("staff", staffOnly)
	s.mustExchange("lead", `"~roles":["`+home+`role/staff; `+home+`role/lead"]`)
	for _, claims := range []string{staffOnly, `"~roles":[]`, `"~roles":""`, `"~roles":"lead"`, `"~roles":"` + home + `role/*"`} {
		if a := s.exchange("lead", claims); a.code != invalid || !strings.Contains(a.message, "roles claim") {
			t.Errorf("%s: %d %s", claims, a.status, a.body)
		}
	}
	if exists, missing := s.exchange("lead", staffOnly), s.exchange("none", staffOnly); exists.message != missing.message {
		t.Errorf("the error reveals which roles exist: %q and %q", exists.message, missing.message)
	}
	s.claims = `,"https://aws.amazon.com/roles":"` + home + `role/lead"`
	s.begin(redirect)
	if offered := s.finish().body; !strings.Contains(offered, "role/lead") || strings.Contains(offered, "role/staff") {
		t.Errorf("the console offers %s", offered)
	}

	a := s.must(s.root, "UpdateAssumeRolePolicy", "RoleName", "staff", "PolicyDocument", s.trustIf("sts:RoleAuthorizedByIdp"))
	if warned := a.header.Get("X-Doorward-Warnings"); strings.Contains(warned, "RoleAuthorizedByIdp") {
		t.Errorf("lint does not know the key: %s", warned)
	}
	s.mustExchange("staff", staffOnly)
	s.want(s.exchange("staff", ""), 400, invalid)

	for _, row := range []struct{ claim, requested, want int }{{900, 0, 900}, {7200, 0, 3600}, {7200, 43200, 7200}, {7200, 1800, 1800}} {
		var more []string
		if row.requested > 0 {
			more = []string{"DurationSeconds", fmt.Sprint(row.requested)}
		}
		a := s.exchange("lead", fmt.Sprintf(`"~session_duration":%d`, row.claim), more...)
		if want := s.now().Add(time.Duration(row.want) * time.Second).Format(time.RFC3339); a.text("Expiration") != want {
			t.Errorf("%+v: %s", row, a.body)
		}
	}
	s.want(s.exchange("lead", `"~session_duration":"1h"`), 400, invalid)
	if arn := s.arnOf(s.mustExchange("lead", `"~role_session_name":"ann@example.com"`)); !strings.HasSuffix(arn, "assumed-role/lead/ann@example.com") {
		t.Errorf("the session is %s", arn)
	}
	s.want(s.exchange("lead", `"~role_session_name":"a/b"`), 400, invalid)

	for claims, warns := range map[string]bool{`"~role":"x"`: true, `"~session_duration":900`: false} {
		if a := s.exchange("lead", claims); a.status != 200 || strings.Contains(a.header.Get("X-Doorward-Warnings"), "Doorward ignores") != warns {
			t.Errorf("%s: %d, with the warnings %s", claims, a.status, a.header.Get("X-Doorward-Warnings"))
		}
	}
}

func TestMFAFollowsTheTokenOfATrustedProvider(t *testing.T) {
	t.Parallel()
	s := newFederatedWorld(t)
	const withMFA = `"amr":["pwd","mfa"]`
	needsMFA := strings.Replace(allow("s3:GetObject", "*"), `"Resource"`, `"Condition":{"Bool":{"aws:MultiFactorAuthPresent":"true"}},"Resource"`, 1)
	putPolicy := func() (warned bool) {
		return s.must(s.root, "PutRolePolicy", "RoleName", "staff", "PolicyName", "mfa", "PolicyDocument", needsMFA).header.Get("X-Doorward-Warnings") != ""
	}
	s.must(s.root, "UpdateAssumeRolePolicy", "RoleName", "lead", "PolicyDocument", s.trustIf("aws:MultiFactorAuthPresent"))
	if !putPolicy() || s.reads(s.mustExchange("staff", withMFA)) || s.exchange("lead", withMFA).status == 200 {
		t.Error("the claim counts, or lint does not warn, although the provider is not trusted for MFA")
	}

	s.want(s.json(s.user("helper", allow("iam:*", "*")), "PUT", s.providerPath("/mfa"), `{"methods":["pwd"]}`), 403, "AccessDenied")
	s.mustJSON(s.root, "PUT", s.providerPath("/mfa"), `{"methods":["mfa"]}`)
	trusted := s.newest()
	s.tells(s.root, "", `"what":"mfa"`)
	if putPolicy() {
		t.Error("lint still warns")
	}
	strong, weak := s.mustExchange("staff", withMFA), s.mustExchange("staff", `"amr":["pwd"]`)
	second := s.roleFor("second", home+"role/staff", "", needsMFA)
	chain := func(from credentials) credentials {
		return sessionOf(s.must(from, "AssumeRole", "RoleArn", second, "RoleSessionName", "next"))
	}
	for name, row := range map[string]struct {
		caller credentials
		want   bool
	}{
		"a session with MFA": {strong, true}, "a role that it assumes": {chain(strong), true}, "its service account": {s.program(strong), false},
		"a session without MFA": {weak, false}, "a role that that assumes": {chain(weak), false}, "a token without amr": {s.mustExchange("staff", ""), false},
	} {
		if got := s.reads(row.caller); got != row.want {
			t.Errorf("%s has MFA: %v", name, got)
		}
	}
	s.mustExchange("lead", withMFA)
	s.want(s.exchange("lead", `"amr":["pwd"]`), 400, "InvalidIdentityToken")
	for _, key := range []string{iam.MFATag, iam.POSIXTag, iam.UserTag, iam.EntryTag} {
		if a := s.exchange("staff", `"~tags/principal_tags/`+key+`":"true"`); a.status != 400 {
			t.Errorf("a token passes the tag %s: %d", key, a.status)
		}
	}

	s.mustUndo(s.root, trusted)
	if s.reads(s.mustExchange("staff", withMFA)) {
		t.Error("the claim counts after the trust was undone")
	}
}
