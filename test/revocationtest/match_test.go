package revocationtest

import (
	"fmt"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
)

func (m *mapped) unmatch(by credential, provisioned string) response {
	return m.tryV1(by, "DELETE /v1/users/"+m.userIn("sso")+"/scim-matches/"+provisioned, "")
}

// matchAnn returns the path of a provisioned user, and the credentials of the SSO user whom it matches by name.
func (m *mapped) matchAnn() (string, []credential) {
	return m.provision("ann@x", "nickname"), m.equippedAs("1", named("email", "ann@x"))
}

var matchRules = map[string]func(m *mapped){
	"a deactivation reaches a person whom the provider has renamed": func(m *mapped) {
		path, all := m.matchAnn()
		m.patch(path, `"userName":"anne@x"`)
		m.wantReads(true, all...)
		m.deactivate(path)
		m.wantReads(false, all...)
	},
	"so does a deletion, also for a token with the former name, and a new user matches again": func(m *mapped) {
		path, all := m.matchAnn()
		earlier := m.p.tokenOf(m.tenant, "1", named("email", "ann@x"))
		m.patch(path, `"userName":"anne@x"`)
		m.pass(time.Second)
		m.scim("DELETE "+path, "")
		m.wantReads(false, all...)
		m.wantError(m.present("sso", earlier), "Sign in again")
		again := m.equippedAs("1", named("email", "anne@x"))
		m.wantReads(true, again...)
		m.deactivate(m.provision("anne@x", "nickname"))
		m.wantReads(false, again...)
	},
	"an edited name lifts no Deny, in any role": func(m *mapped) {
		m.must(m.change(m.admin, "map", "readers", "analysis"))
		_, all := m.matchAnn()
		m.block("ann@x")
		m.wantReads(false, m.must(m.presentAs("1", named("email", "other@x"))).credential())
		other := m.must(m.present("analysis", m.p.tokenOf(m.tenant, "1", named("email", "other@x")))).credential()
		m.wantReads(false, append(all, other)...)
		m.v1(m.admin, "DELETE /v1/users/"+m.userIn("sso")+"?cascade=true", "")
		m.wantReads(false, m.must(m.presentAs("1", named("email", "other@x"))).credential())
	},
	"a newcomer with her former name does not restrict her": func(m *mapped) {
		m.trustClients("sso", `"app","console"`)
		path, all := m.matchAnn()
		m.patch(path, `"userName":"anne@x"`)
		newcomer := m.provision("ann@x", "newcomer")
		all = append(all, m.must(m.presentAs("1", groupsClaim("readers")+`,"aud":"app"`)).credential())
		m.deactivate(newcomer)
		m.wantReads(true, all...)
	},
	"nor does a user whose externalId matches a colleague": func(m *mapped) {
		all := m.equippedAs("1", named("email", "ann@x"))
		path, colleague := m.provision("bob@x", "2"), m.equippedAs("2", named("email", "bob@x"))
		m.patch(path, `"userName":"ann@x"`)
		m.deactivate(path)
		m.wantReads(false, colleague...)
		earlier := m.p.tokenOf(m.tenant, "1", named("email", "ann@x"))
		m.wantReads(true, slices.Concat(all, m.equippedAs("1", named("email", "ann@x")))...)
		m.scim("DELETE "+path, "")
		m.wantReads(true, append(all, m.must(m.present("sso", earlier)).credential())...)
	},
	"the first sign-in of that colleague removes the match": func(m *mapped) {
		m.provision("ann@x", "2")
		all := m.equippedAs("1", named("email", "ann@x"))
		m.block("ann@x")
		m.wantReads(false, all...)
		m.wantReads(false, m.must(m.presentAs("2", named("email", "bob@x"))).credential())
		m.wantReads(true, all...)
	},
	"deleting the user scim lifts no Deny": func(m *mapped) {
		_, all := m.matchAnn()
		m.block("ann@x")
		m.v1(m.admin, "DELETE /v1/users/scim?cascade=true", "")
		m.wantReads(false, all...)
	},
	"the users and the status of SCIM name the match": func(m *mapped) {
		m.matchAnn()
		want := fmt.Sprintf(`[{"provisioned_user":"ann@x","sso_user":%q,"by":"name"}]`, m.userIn("sso"))
		for _, path := range []string{"users/ann@x", "users/" + m.userIn("sso"), "scim?show=matches"} {
			m.wantText(m.v1(m.admin, "GET /v1/"+path, "").body, want)
		}
	},
	"a cleared match returns only with a sign-in under that name, or an undo": func(m *mapped) {
		m.must(m.change(m.admin, "map", "readers", "analysis"))
		path, all := m.matchAnn()
		all = append(all, m.must(m.present("analysis", m.p.tokenOf(m.tenant, "1", named("email", "ann@x")))).credential())
		m.block("ann@x")
		clearing := m.must(m.unmatch(m.admin, "ann@x"))
		m.wantWarning(clearing, "returns at the next sign-in")
		m.wantReads(true, all...)
		m.wantStatus(m.unmatch(m.admin, "ann@x"), http.StatusNotFound, "matches by name")
		m.undoCall(clearing)
		m.wantReads(false, all...)

		m.must(m.unmatch(m.admin, "ann@x"))
		m.patch(path, `"title":"Dr"`)
		m.equippedAs("1", named("email", "other@x"))
		m.patch(path, `"userName":"other@x"`)
		m.wantReads(true, all...)
		m.must(m.presentAs("1", named("email", "other@x")))
		m.wantReads(false, all...)
	},
	"clearing, or deleting the provisioned user by hand, needs the permission to lift each restriction": func(m *mapped) {
		path, _ := m.matchAnn()
		m.block("ann@x")
		m.query(m.admin, "AttachUserPolicy", "UserName", "ann@x", "PolicyArn", m.blockingPolicy())
		m.query(m.admin, "PutUserPolicy", "UserName", "ann@x", "PolicyName", "p", "PolicyDocument", policyOf(readStatement("Deny", allResources)))
		denied := readStatement("Deny", fmt.Sprintf(`"Principal":{"AWS":%q},"Resource":"arn:aws:s3:::bucket-%s/*"`, m.arn("user/scim/ann@x"), m.id))
		m.must(m.send(m.admin, sigv4.S3, "PUT /bucket-"+string(m.id)+"?policy", "", policyOf(denied)))
		m.deactivate(path)
		operator := m.createUser("operator", reader)
		allowExcept := func(action, resource string) {
			m.query(m.admin, "PutUserPolicy", "UserName", "operator"+string(m.id), "PolicyName", "more", "PolicyDocument",
				policyOf(`{"Effect":"Allow","Action":"*","Resource":"*"}`, fmt.Sprintf(`{"Effect":"Deny","Action":%q,"Resource":%q}`, action, resource)))
		}
		for _, action := range []string{"iam:RemoveUserFromGroup", "iam:DetachUserPolicy", "iam:DeleteUserPolicy", "s3:PutBucketPolicy"} {
			allowExcept(action, "*")
			m.wantStatus(m.unmatch(operator, "ann@x"), http.StatusForbidden, action)
			m.wantStatus(m.tryV1(operator, "DELETE /v1/users/ann@x?cascade=true&allow_sign_in=true", ""), http.StatusForbidden, action)
		}
		allowExcept("iam:UpdateUser", m.arn("user/scim/*"))
		m.wantStatus(m.unmatch(operator, "ann@x"), http.StatusForbidden, "iam:UpdateUser")
		allowExcept("iam:DeleteUser", "*")
		m.must(m.unmatch(operator, "ann@x"))
		m.wantReads(true, m.equippedAs("1", named("email", "anne@x"))...)
	},
	"a temporary administrator cannot clear her own match": func(m *mapped) {
		_, all := m.matchAnn()
		m.block("ann@x")
		m.grantTemporarily("Group", "readers")
		m.wantError(m.unmatch(all[0], "ann@x"), "expires at")
	},
	"the undo of a deletion restores the match of a renamed user": func(m *mapped) {
		path, _ := m.matchAnn()
		m.block("ann@x")
		m.patch(path, `"userName":"anne@x"`)
		m.undoCall(m.v1(m.admin, "DELETE /v1/users/anne@x?cascade=true", ""))
		m.wantReads(false, m.must(m.presentAs("1", named("email", "other@x"))).credential())
	},
	"an undo does not enable the service account of a renamed leaver": func(m *mapped) {
		path, all := m.matchAnn()
		m.patch(path, `"userName":"anne@x"`)
		m.v1(m.root, "PATCH /v1/settings", `{"manage_service_accounts":true}`)
		disabling := m.v1(m.admin, "PATCH /v1/service-accounts/"+all[1].id, `{"status":"Inactive"}`)
		m.deactivate(path)
		m.patch(path, `"active":true`)
		m.equippedAs("1", named("email", "ann@x"))
		m.undoCall(disabling)
		m.wantReads(false, all[1])
	},
	"nor does the undo of her SSO user's deletion": func(m *mapped) {
		path, all := m.matchAnn()
		m.patch(path, `"userName":"anne@x"`)
		deletion := m.v1(m.admin, "DELETE /v1/users/"+m.userIn("sso")+"?cascade=true", "")
		m.pass(time.Second)
		m.scim("DELETE "+path, "")
		m.undoCall(deletion)
		m.wantReads(false, all...)
	},
}

func TestSCIMRemembersItsMatch(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	p := s.startProvider()
	for name, test := range matchRules {
		t.Run(name, func(t *testing.T) {
			s.t = t
			test(newMapped(s, p))
		})
	}
}
