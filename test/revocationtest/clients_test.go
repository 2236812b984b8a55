package revocationtest

import (
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/released"
)

// runAs presents a token of another client than the console's.
func (m *mapped) runAs(client string, groups ...string) response {
	return m.present("sso", m.token(groupsClaim(groups...)+`,"aud":"`+client+`"`))
}

// equippedWithDeny returns the credentials of a member of readers, after it has added an unrelated Deny to that group.
func (m *mapped) equippedWithDeny() []credential {
	m.query(m.admin, "PutGroupPolicy", "GroupName", "readers", "PolicyName", "keep", "PolicyDocument", policyOf(`{"Effect":"Deny","Action":"s3:DeleteObject","Resource":"*"}`))
	return m.equipped("readers")
}

func (n *tenant) countChanges() int {
	return strings.Count(n.v1(n.admin, "GET /v1/history", "").body, `"request"`)
}

var clientRules = []struct {
	name string
	test func(m *mapped)
}{
	{"a program lifts no Deny, but removes the other groups", func(m *mapped) {
		session := m.enter("readers", "others", "blocked")
		all := []credential{session, m.serviceAccount(session)}
		m.wantError(m.runAs("app", "readers"), "sign in to the console")
		m.wantReads(false, all...)
		if slices.Contains(m.ann().Groups, "others") {
			m.t.Error("the group without a Deny was kept")
		}
		m.enter("readers")
		m.wantReads(true, append(all, m.must(m.runAs("app", "readers")).credential())...)
	}},
	{"a rejected token adds no group, and an empty list removes none", func(m *mapped) {
		session := m.enter("blocked")
		m.wantError(m.runAs("app", "others"), "group blocked")
		if slices.Contains(m.ann().Groups, "others") {
			m.t.Error("the rejected token has added a group")
		}
		m.enter("readers")
		m.wantError(m.runAs("app"), "claim groups")
		m.wantReads(true, session)
	}},
	{"a Deny outlasts a program's token without any mapped value", func(m *mapped) {
		session := m.enter("readers", "blocked")
		m.wantError(m.runAs("app", "chess"), "")
		m.wantError(m.runAs("app", "readers"), "group blocked")
		m.wantReads(false, session)
	}},
	{"a Deny outlasts a suspension for a missing claim", func(m *mapped) {
		session := m.enter("readers", "blocked")
		m.wantError(m.finishSignIn(m.token(`"_claim_names":{"groups":"overage"}`)), "claim groups")
		for range 2 {
			m.wantError(m.runAs("app", "readers"), "group blocked")
		}
		if !m.ann().Left {
			m.t.Error("a rejected token has ended the suspension")
		}
		m.wantReads(false, session, m.must(m.runAs("app", "readers", "blocked")).credential())
	}},
	{"a user without a console token follows only her own client", func(m *mapped) {
		session := m.must(m.runAs("app", "readers", "blocked")).credential()
		m.wantError(m.runAs("second-app", "readers"), "group blocked")
		m.wantReads(false, session)
		m.must(m.runAs("app", "readers"))
		m.wantReads(true, session)
		m.must(m.finishSignIn(m.token(groupsClaim("readers", "blocked"))))
		m.wantError(m.runAs("app", "readers"), "group blocked")
		m.wantReads(false, session)
	}},
	{"a user who may have left a group with a Deny loses its Allows", func(m *mapped) {
		all := m.equippedWithDeny()
		for _, resume := range []func(){
			func() { m.enter("readers") },
			func() { m.must(m.finishSignIn(m.token(groupsClaim("readers")))) },
			func() { m.must(m.runAs("app", "readers")) },
		} {
			filtered := m.token(groupsClaim("others") + `,"aud":"app"`)
			for range 2 {
				m.wantError(m.present("sso", filtered), "group readers")
				m.wantReads(false, all...)
			}
			m.wantText(m.v1(m.admin, "GET /v1/users/"+m.ann().Name, "").text("cause"), "group-missing")
			m.must(m.change(m.admin, "unmap", "blocked", "sso"))
			m.must(m.change(m.admin, "map", "blocked", "sso"))
			m.wantReads(false, all...)
			resume()
			m.must(m.present("sso", filtered)) // it is older now
			m.wantReads(true, all...)
		}
	}},
	{"an administrator who ends the suspension is warned of the group", func(m *mapped) {
		all := m.equippedWithDeny()
		update := func(body string) response { return m.v1(m.admin, "PATCH /v1/users/"+m.ann().Name, body) }
		m.wantError(m.runAs("app", "others"), "group readers")
		m.wantWarning(update(`{"status":"Active"}`), "regains a group")
		m.wantReads(true, all...)
		m.wantError(m.runAs("app", "others"), "group readers")
		m.wantWarning(update(`{"status":"Inactive"}`), "regains a group") // the next call cannot see the cause
	}},
	{"a user who follows her error gets a session without the group, and no warning", func(m *mapped) {
		m.equippedWithDeny()
		m.wantError(m.runAs("app", "others"), "then sign in to this program again")
		for _, r := range []response{
			m.query(m.admin, "TagUser", "UserName", m.ann().Name, "Tags.member.1.Key", "a", "Tags.member.1.Value", "b"),
			m.must(m.finishSignIn(m.token(groupsClaim("others")))),
			m.must(m.runAs("app", "others")),
		} {
			if r.warning != "" {
				m.t.Error(r.warning)
			}
		}
		if slices.Contains(m.ann().Groups, "readers") {
			m.t.Error("the group was kept")
		}
	}},
	{"no token from before the suspension resumes a user", func(m *mapped) {
		all := m.equippedWithDeny()
		member := groupsClaim("readers")
		earlier := m.token(member)
		filtered := m.token(groupsClaim("chess") + `,"aud":"app"`)
		sameSecond := m.p.tokenOf(m.tenant, "ann", member)
		tokens := []string{earlier, sameSecond, m.token(member), m.token(member + `,"aud":"app"`)}
		m.wantError(m.present("sso", filtered), "")
		for _, token := range tokens {
			m.finishSignIn(token)
			m.wantError(m.present("sso", token), "Sign in again")
			m.wantReads(false, all...)
		}
	}},
	{"the console confirms that a suspended user has left", func(m *mapped) {
		all := m.equippedWithDeny()
		m.wantError(m.runAs("app", "chess"), "")
		m.finishSignIn(m.token(groupsClaim("chess")))
		m.wantText(string(new(m.ann()).SuspendedFor()), "no-mapped-group")
		m.enter("others")
		m.wantReads(false, all...)
	}},
	{"a filtered token does not restore the trust in a user", func(m *mapped) {
		all := m.equippedWithDeny()
		m.trustClients("sso", `"app"`)
		m.finishSignIn(m.token(groupsClaim("readers")))
		m.wantText(string(new(m.ann()).SuspendedFor()), "not-trusted")
		m.wantError(m.runAs("app", "others"), "group readers")
		m.wantText(string(new(m.ann()).SuspendedFor()), "group-missing")
		m.wantReads(false, all...)
	}},
	{"a corrected clock does not return a group that a token has lacked since", func(m *mapped) {
		all := m.equippedWithDeny()
		m.skip(40 * 24 * time.Hour)
		m.mustCommit(iam.KeepPerson{User: new(m.ann()).Suspended(iam.SignInTooOld, m.node.View().Level())})
		m.skip(-40 * 24 * time.Hour)
		m.wantError(m.runAs("app", "others"), "group readers")
		m.wantText(string(new(m.ann()).SuspendedFor()), "group-missing")
		m.wantReads(false, all...)
	}},
	{"the console does not resume a disabled person", func(m *mapped) {
		all := m.equippedWithDeny()
		m.must(m.present("staff", m.token(groupsClaim("readers", "staff"))))
		m.wantError(m.runAs("app", "others"), "group readers")
		m.setStatus(m.userIn("staff"), "Inactive")
		m.wantError(m.present("sso", m.token(groupsClaim("chess"))), "")
		m.must(m.change(m.admin, "unmap", "blocked", "sso"))
		m.wantText(string(new(m.ann()).SuspendedFor()), "group-missing")
		m.wantReads(false, all...)
	}},
	{"a token without the claim suspends no user", func(m *mapped) {
		all := m.equippedWithDeny()
		m.wantError(m.runAs("app"), "claim groups")
		m.wantError(m.present("sso", m.token(`"aud":"app"`)), "claim groups")
		m.wantReads(true, all...)
	}},
	{"a user's own client does not suspend her for a group with a Deny", func(m *mapped) {
		session := m.must(m.runAs("app", "readers", "blocked")).credential()
		m.must(m.runAs("app", "readers"))
		m.wantReads(true, session)
	}},
	{"deleting a machine's user lets it leave a group with a Deny", func(m *mapped) {
		m.enter("readers", "blocked")
		m.wantError(m.runAs("app", "readers"), "group blocked")
		m.v1(m.admin, "DELETE /v1/users/"+m.ann().Name+"?cascade=true", "")
		m.wantReads(true, m.must(m.runAs("app", "readers")).credential())
	}},
	{"only the console removes POSIX IDs", func(m *mapped) {
		provider := url.PathEscape(m.arn("oidc-provider/" + m.p.host))
		operator := m.root
		operator.in = m.id
		m.v1(operator, "PUT /v1/identity-providers/"+provider+"/posix", `{"uids":"1000-2000","gids":"1000-2000"}`)
		m.must(m.present("sso", m.token(groupsClaim("readers")+`,"uidNumber":1001,"gidNumber":1002`)))
		m.must(m.runAs("app", "readers"))
		if ids := released.POSIX(new(m.ann())); ids == nil || ids.UID != 1001 {
			m.t.Errorf("after the program's token, the IDs are %v", ids)
		}
		m.enter("readers")
		if ids := released.POSIX(new(m.ann())); ids != nil {
			m.t.Errorf("after the console's token, the IDs are %v", ids)
		}
	}},
	{"the history has only the sign-ins that change something", func(m *mapped) {
		m.enter("readers")
		before := m.countChanges()
		m.must(m.runAs("app", "readers", "chess"))
		m.must(m.finishSignIn(m.token(groupsClaim("readers"))))
		m.must(m.present("sso", m.token(groupsClaim("readers")), "RoleSessionName", "renamed"))
		m.enter("others")
		if n := m.countChanges() - before; n != 1 {
			m.t.Errorf("the history has %d new changes, want 1", n)
		}
	}},
	{"a search finds the user that Entra ID's other subject creates", func(m *mapped) {
		const claims = `"preferred_username":"ann@example.org","groups":["readers"]`
		m.must(m.present("sso", m.p.tokenOf(m.tenant, "one", claims), "RoleSessionName", "ann@example.org"))
		m.must(m.present("sso", m.p.tokenOf(m.tenant, "two", claims+`,"aud":"app"`), "RoleSessionName", "botocore-session-1"))
		if found := m.v1(m.admin, "GET /v1/users?search=ann@", "").body; strings.Count(found, `"arn"`) != 2 {
			m.t.Errorf("the search finds %s", found)
		}
	}},
	{"a mistyped or nested claim is reported", func(m *mapped) {
		m.wantError(m.change(m.admin, "map", "readers", "sso", `"claim":"groups ",`), "space")
		m.wantError(m.tryV1(m.admin, "POST /v1/import", strings.Replace(m.export(), `"groups",`, `" groups",`, 1)), "space")
		m.wantText(m.must(m.change(m.admin, "map", "readers", "sso", `"claim":"realm_access.roles",`)).warning, "Nested claims")
		m.wantError(m.finishSignIn(m.token(groupsClaim("readers"))), "the claim realm_access.roles.")
	}},
}

func TestClientsWithOtherClaims(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	p := s.startProvider()
	for _, rule := range clientRules {
		t.Run(rule.name, func(t *testing.T) {
			defer func(outer testing.TB) { s.t = outer }(s.t)
			s.t = t
			m := newMapped(s, p)
			m.trustClients("sso", `"console","app","second-app"`)
			m.query(m.admin, "AddClientIDToOpenIDConnectProvider", "OpenIDConnectProviderArn", m.arn("oidc-provider/"+p.host), "ClientID", "second-app")
			rule.test(m)
		})
	}
}
