package api

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	goldap "github.com/go-ldap/ldap/v3"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/ldap"
	"github.com/doorward/doorward/api/ldap/slapdtest"
	"github.com/doorward/doorward/api/oidc"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

var workingDay = []string{"DurationSeconds", "43200", "FitDuration", "true"}

func TestFitDurationGivesTheLongestAllowedSession(t *testing.T) {
	t.Parallel()
	s := newPeopleWorld(t)
	lasts := func(c credentials) time.Duration {
		session, _ := s.store.View().Session(iam.AccessKeyID(c.id))
		return session.Expires.Go().Sub(session.Issued.Go()).Round(time.Minute)
	}
	want := func(limit string, d time.Duration) {
		t.Helper()
		if got := lasts(s.signInAs(example, "ann", "ann", "staff", workingDay...)); got != d {
			t.Errorf("limited by %s: %v, want %v", limit, got, d)
		}
	}
	want("the default maximum of a role", time.Hour)
	s.must(s.root, "UpdateRole", "RoleName", "staff", "MaxSessionDuration", "28800")
	want("the role's maximum", 8*time.Hour)
	s.mustJSON(s.root, "PATCH", "/v1/settings", `{"max_session":21600}`)
	want("the store's maximum", 6*time.Hour)
	alice := s.user("alice")
	if got := lasts(sessionOf(s.must(alice, "AssumeRole", workingDay...))); got != 6*time.Hour {
		t.Errorf("a user's own session lasts %v", got)
	}
	s.want(s.call(alice, "AssumeRole", "DurationSeconds", "43200"), 400, "ValidationError")
	s.must(s.root, "UpdateAssumeRolePolicy", "RoleName", "staff", "PolicyDocument", fmt.Sprintf(`{"Version":"2012-10-17","Statement":{"Effect":"Allow",
		"Principal":{"Federated":%q},"Action":"sts:AssumeRoleWithWebIdentity","Condition":{"StringEquals":{"idp.example.com:aud":"console"},
		"DateLessThan":{"aws:CurrentTime":%q}}}}`, s.arn, s.now().Add(2*time.Hour).UTC().Format(time.RFC3339)))
	want("a temporary permission", 2*time.Hour)
}

func TestASessionRevokesItselfAndNoOther(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	alice := w.user("alice", allow("sts:AssumeRole", "*"), deny("doorward:*", "*"))
	w.must(w.root, "CreateRole", "RoleName", "hop", "AssumeRolePolicyDocument", trustIn(home+"root"))
	w.must(w.root, "PutRolePolicy", "RoleName", "hop", "PolicyName", "p", "PolicyDocument", allow("sts:AssumeRole", "*"))
	hop := func(c credentials) credentials {
		return sessionOf(w.must(c, "AssumeRole", "RoleArn", home+"role/hop", "RoleSessionName", "hop"))
	}
	mine, other := sessionOf(w.must(alice, "AssumeRole")), sessionOf(w.must(alice, "AssumeRole"))
	child, nephew := hop(mine), hop(other)
	grandchild := hop(child)

	w.want(w.json(alice, "DELETE", "/v1/caller/session", ""), 400, "InvalidInput")
	w.want(w.json(mine, "DELETE", "/v1/sessions/"+other.id, ""), 403, "AccessDenied")
	w.mustJSON(mine, "DELETE", "/v1/caller/session", "")
	for _, c := range []credentials{mine, child, grandchild} {
		w.want(w.call(c, "GetCallerIdentity"), 403, "InvalidClientTokenId")
	}
	for _, c := range []credentials{alice, other, nephew} {
		w.must(c, "GetCallerIdentity")
	}
}

func TestALoginEndsWhenItsLDAPUserIsDeleted(t *testing.T) {
	t.Parallel()
	address := slapdtest.Start(t)
	directory, err := ldap.New(ldap.Config{
		URL: address, LookupDN: slapdtest.LookupDN, LookupPassword: slapdtest.LookupPassword,
		UserBase: "ou=people," + slapdtest.Base, GroupBase: "ou=groups," + slapdtest.Base, Policies: map[string][]string{slapdtest.StaffDN: {"readonly"}},
	})
	if err != nil {
		t.Fatal(err)
	}
	w := newWorldAs(t, call.Config{Directories: inFirst(directory)})
	alice := sessionOf(w.must(credentials{}, "AssumeRoleWithLDAPIdentity", append([]string{"LDAPUsername", "alice", "LDAPPassword", "alice-secret"}, workingDay...)...))
	w.pass(4 * time.Hour)
	if err := w.checkDirectory(account); err != nil {
		t.Fatal(err)
	}
	w.must(alice, "GetCallerIdentity")
	admin, err := goldap.DialURL(address)
	if err != nil {
		t.Fatal(err)
	}
	defer admin.Close()
	err = errors.Join(admin.Bind(slapdtest.LookupDN, slapdtest.LookupPassword), admin.Del(goldap.NewDelRequest(slapdtest.AliceDN, nil)), w.checkDirectory(account))
	if err != nil {
		t.Fatal(err)
	}
	w.want(w.call(alice, "GetCallerIdentity"), 403, "InvalidClientTokenId")
}

func (s *signInWorld) trial(as credentials) (trial v1.SignInTrial, a answer) {
	s.t.Helper()
	s.begin(redirect)
	a = s.json(as, "POST", "/v1/identity-providers/"+url.PathEscape(s.arn)+"/test",
		`{"redirect_uri":"`+redirect+`","nonce":"nonce-1","code_verifier":"verifier","code":"code-1"}`)
	if err := json.Unmarshal([]byte(a.body), &trial); err != nil {
		s.t.Fatal(err)
	}
	return trial, a
}

func TestATestSignInExplainsEachRole(t *testing.T) {
	t.Parallel()
	s := newSignInWorld(t)
	for claims, want := range map[string]string{
		`,"groups":["staff"]`:          "true The token meets all conditions of statement 1",
		`,"groups":["/staff","other"]`: `false Statement 1 has a condition on the claim groups: ForAnyValue:StringEquals "staff". The token has "/staff", "other".`,
		``:                             `"staff". The token has no such value.`,
		`,"hasgroups":true`:            "has left that claim out of the token",
		`,"groups":["staff"],"https://aws.amazon.com/source_identity":"ann"`: "false Not authorized to perform sts:SetSourceIdentity",
	} {
		s.claims = claims
		before := s.store.View().Sum()
		trial, a := s.trial(s.root)
		if len(trial.Roles) != 1 || trial.Claims["sub"] != "ann" || !strings.Contains(fmt.Sprint(trial.Roles[0].Granted, " ", trial.Roles[0].Reason), want) {
			t.Errorf("%s: %s, want %s", claims, a.body, want)
		}
		if strings.Contains(a.body, "eyJ") || s.store.View().Sum() != before {
			t.Errorf("%s: the test returned a token or changed the store: %s", claims, a.body)
		}
	}

	s.claims = ""
	trial, a := s.trial(s.user("viewer", allow("iam:GetOpenIDConnectProvider", "*")))
	if !trial.Incomplete || strings.Contains(a.body, "staff") {
		t.Errorf("a caller without iam:GetRole receives %s", a.body)
	}
	s.nonce = "nonce-2"
	_, a = s.trial(s.root)
	s.want(a, 403, "AccessDenied")
}

func TestOnlyDevelopmentStoresAcceptPlainLoopbackProviders(t *testing.T) {
	t.Parallel()
	server := newWorld(t)
	server.want(server.call(server.root, "CreateOpenIDConnectProvider", "Url", "http://127.0.0.1:1/realms/a"), 400, "InvalidInput")
	dev := newWorldAs(t, call.Config{Identity: &oidc.Verifier{Loopback: true}})
	dev.must(dev.root, "CreateOpenIDConnectProvider", "Url", "http://127.0.0.1:1/realms/a")
	if p, ok := dev.store.View().Provider(account, "127.0.0.1:1/realms/a"); !ok || len(p.Thumbprints) != 1 || p.Thumbprints[0] != oidc.NoCertificate {
		t.Errorf("the provider is stored as %v", p)
	}
	dev.want(dev.call(dev.root, "CreateOpenIDConnectProvider", "Url", "http://127.0.0.1:1/realms/b", "ThumbprintList.member.1", strings.Repeat("a", 40)), 400, "InvalidInput")
}
