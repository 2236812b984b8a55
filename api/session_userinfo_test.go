package api

import (
	"crypto/sha1"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/api/call"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

// userInfoWorld has a provider whose ID tokens have no groups, with endpoints for UserInfo and sign-out.
type userInfoWorld struct {
	*signInWorld
	info string // the response of UserInfo; empty: an error
}

func newUserInfoWorld(t *testing.T) *userInfoWorld {
	s := &userInfoWorld{signInWorld: newSignInWorld(t), info: `{"sub":"ann","groups":["staff"]}`}
	s.claims = ""
	others := s.idp.server.Config.Handler
	s.idp.server.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path == "/.well-known/openid-configuration":
			fmt.Fprintf(w, `{"issuer":"%s","jwks_uri":"%[1]s/keys","authorization_endpoint":"%[1]s/authorize","token_endpoint":"%[1]s/token",
				"userinfo_endpoint":"%[1]s/userinfo","end_session_endpoint":"%[1]s/logout?tenant=1"}`, example)
		case r.URL.Path != "/userinfo":
			others.ServeHTTP(w, r)
		case s.info == "":
			w.WriteHeader(http.StatusServiceUnavailable)
		default:
			fmt.Fprint(w, s.info)
		}
	})
	return s
}

func (s *signInWorld) authenticate() (given v1.SignedIn, a answer) {
	s.begin(redirect)
	a = s.finish()
	json.Unmarshal([]byte(a.body), &given)
	return given, a
}

func (s *signInWorld) assumeStaff(token string) answer {
	return s.call(credentials{}, "AssumeRoleWithWebIdentity", "RoleArn", home+"role/staff", "RoleSessionName", "ann", "WebIdentityToken", token)
}

func TestGroupsFromUserInfoGrantARoleOnlyToTheirToken(t *testing.T) {
	t.Parallel()
	s := newUserInfoWorld(t)
	given, _ := s.authenticate()
	s.want(s.assumeStaff(given.Token), 200, "")
	if trial, a := s.trial(s.root); len(trial.Roles) != 1 || !trial.Roles[0].Granted || trial.Claims["groups"] == nil {
		t.Errorf("the test sign-in: %s", a.body)
	}

	own, info, _ := strings.Cut(given.Token, "~")
	other := s.idp.token(fmt.Sprintf(`{"iss":%q,"sub":"eve","aud":"console","exp":%d,"iat":%d}`, example, s.now().Add(time.Hour).Unix(), s.now().Unix()))
	for _, token := range []string{own, own + "~", own + "~eyJncm91cHMiOlsic3RhZmYiXX0", other + "~" + info} {
		s.want(s.assumeStaff(token), 400, "InvalidIdentityToken")
	}
	s.info = `{"sub":"bob","groups":["staff"]}`
	_, a := s.authenticate()
	s.want(a, 403, "AccessDenied")
	if _, a := s.trial(s.root); !strings.Contains(a.header.Get("X-Doorward-Warnings"), "not that of the ID token") {
		t.Errorf("the test sign-in warns %q", a.header.Get("X-Doorward-Warnings"))
	}
}

func TestADenyByUserInfoIsNotAvoidedWithTheIDTokenAlone(t *testing.T) {
	t.Parallel()
	s := newUserInfoWorld(t)
	s.must(s.root, "UpdateAssumeRolePolicy", "RoleName", "staff", "PolicyDocument", fmt.Sprintf(`{"Version":"2012-10-17","Statement":[
		{"Effect":"Allow","Principal":{"Federated":%q},"Action":"sts:AssumeRoleWithWebIdentity"},
		{"Effect":"Deny","Principal":{"Federated":%[1]q},"Action":"sts:AssumeRoleWithWebIdentity","Condition":{"ForAnyValue:StringEquals":{"idp.example.com:groups":"guests"}}}]}`, s.arn))
	s.info = `{"sub":"ann"}`
	given, _ := s.authenticate()
	s.want(s.assumeStaff(given.Token), 200, "")
	alone, _, _ := strings.Cut(given.Token, "~")
	s.want(s.assumeStaff(alone), 400, "InvalidIdentityToken")
	for _, s.info = range []string{`{"sub":"ann","groups":["guests"]}`, ""} {
		_, a := s.authenticate()
		s.want(a, 403, "AccessDenied")
	}
}

func TestAFailureOfUserInfoSuspendsNoUser(t *testing.T) {
	t.Parallel()
	s := newUserInfoWorld(t)
	given, _ := s.authenticate()
	program := s.program(sessionOf(s.assumeStaff(given.Token)))
	s.info = ""
	if _, a := s.authenticate(); !strings.Contains(a.message, "UserInfo could not be read") {
		t.Errorf("%d %s", a.status, a.body)
	}
	s.must(program, "GetCallerIdentity")
	s.claims = `,"groups":["staff"]`
	given, _ = s.authenticate()
	s.want(s.assumeStaff(given.Token), 200, "")

	s.claims, s.info = "", `{"sub":"ann","groups":[]}`
	s.authenticate()
	s.want(s.call(program, "GetCallerIdentity"), 403, "InvalidClientTokenId")
}

func TestAFailureOfUserInfoKeepsTheClaimsOfOtherRoles(t *testing.T) {
	t.Parallel()
	s := newUserInfoWorld(t)
	s.must(s.root, "CreateRole", "RoleName", "everyone", "AssumeRolePolicyDocument",
		fmt.Sprintf(`{"Version":"2012-10-17","Statement":{"Effect":"Allow","Principal":{"Federated":%q},"Action":"sts:AssumeRoleWithWebIdentity"}}`, s.arn))
	given, _ := s.authenticate()
	program := s.program(sessionOf(s.assumeStaff(given.Token)))
	s.info = ""
	given, _ = s.authenticate()
	s.want(s.call(credentials{}, "AssumeRoleWithWebIdentity", "RoleArn", home+"role/everyone", "RoleSessionName", "ann", "WebIdentityToken", given.Token), 200, "")
	s.must(program, "GetCallerIdentity")
}

func TestSignOutAtTheProviderIsASetting(t *testing.T) {
	t.Parallel()
	s := newUserInfoWorld(t)
	if given, _ := s.authenticate(); given.Token == "" || given.SignOut != "" {
		t.Errorf("by default: %+v", given)
	}
	path, body := "/v1/identity-providers/"+url.PathEscape(s.arn)+"/sign-in", `{"client_id":"console","addresses":["`+redirect+`"],"sign_out":true}`
	s.mustJSON(s.root, "PUT", path, body)
	given, _ := s.authenticate()
	idToken, _, _ := strings.Cut(given.Token, "~")
	if want := example + "/logout?" + (url.Values{"tenant": {"1"}, "state": {"signed-out"}, "client_id": {"console"}, "id_token_hint": {idToken}, "post_logout_redirect_uri": {redirect}}).Encode(); given.SignOut != want {
		t.Errorf("the browser signs out at %s, want %s", given.SignOut, want)
	}

	without := newSignInWorld(t)
	if a := without.json(without.root, "PUT", path, body); !strings.Contains(a.message, "end_session_endpoint") {
		t.Errorf("a provider without sign-out: %d %s", a.status, a.body)
	}
}

func TestALoginAndATestNeedANewAuthentication(t *testing.T) {
	t.Parallel()
	s := newSignInWorld(t)
	attempt := fmt.Sprintf(`{"provider":%q,"redirect_uri":%q,"state":"s","nonce":"nonce-1","code_challenge":"c","code_verifier":"verifier","code":"code-1","reauthenticate":true}`, s.arn, redirect)
	if a := s.json(credentials{}, "POST", "/v1/sign-in/start", attempt); !strings.Contains(a.body, "prompt=login") || strings.Contains(s.begin(redirect).body, "prompt") {
		t.Errorf("only a new authentication has a prompt: %s", a.body)
	}
	for claim, status := range map[string]int{
		"": 200, `,"auth_time":0`: 200, fmt.Sprint(`,"auth_time":`, s.now().Unix()-10): 200, fmt.Sprint(`,"auth_time":`, s.now().Unix()-3600): 403, `,"auth_time":"now"`: 403,
	} {
		s.claims = `,"groups":["staff"]` + claim
		s.begin(redirect)
		login := s.json(credentials{}, "POST", "/v1/sign-in/finish", attempt)
		_, test := s.trial(s.root)
		if _, console := s.authenticate(); login.status != status || test.status != status || console.status != 200 {
			t.Errorf("%s: login %d, test %d, console %d; want %d, %[5]d, 200", claim, login.status, test.status, console.status, status)
		}
	}
}

func TestAnUntrustedCertificateNeedsItsThumbprint(t *testing.T) {
	t.Parallel()
	idp := newIdentityProvider(t)
	for _, isTrusted := range []bool{true, false} {
		verifier := idp.verifier()
		if !isTrusted {
			verifier.Roots = nil
		}
		w := newWorldAs(t, call.Config{Identity: verifier})
		a := w.call(w.root, "CreateOpenIDConnectProvider", "Url", example)
		if _, exists := w.store.View().Provider(account, "idp.example.com"); exists != isTrusted {
			t.Fatalf("trusted: %v: %s", isTrusted, a.body)
		}
		if isTrusted {
			continue
		}
		thumbprint := fmt.Sprintf("%x", sha1.Sum(idp.server.Certificate().Raw))
		if !regexp.MustCompile("oidc.authorities.*"+thumbprint).MatchString(a.message) || a.header.Get(iam.ReasonHeader) != "UntrustedCertificate" {
			t.Errorf("the rejection: %s", a.body)
		}
		w.must(w.root, "CreateOpenIDConnectProvider", "Url", example, "ThumbprintList.member.1", thumbprint)
	}
}

func TestAPolicyOfAProvisionedGroupWarnsOfSSOSessions(t *testing.T) {
	t.Parallel()
	p := newPushed(t)
	p.scim("POST", "/Groups", `{"displayName":"physics"}`)
	p.world.must(p.root, "CreateGroup", "GroupName", "local")
	for group, want := range map[string]bool{"physics": true, "local": false} {
		for _, a := range []answer{
			p.world.must(p.root, "AttachGroupPolicy", "GroupName", group, "PolicyArn", "arn:aws:iam::aws:policy/auditor"),
			p.world.must(p.root, "PutGroupPolicy", "GroupName", group, "PolicyName", "p", "PolicyDocument", deny("s3:PutObject", "*")),
			p.json(p.root, "POST", "/v1/grants", `{"group":"`+group+`","bucket":"photos","access":["read"]}`),
		} {
			if warning := a.header.Get("X-Doorward-Warnings"); strings.Contains(warning, "SSO sessions") != want {
				t.Errorf("%s: the warning is %q", group, warning)
			}
		}
	}
}
