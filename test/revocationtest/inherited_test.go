package revocationtest

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
)

// named returns the claims of a reader with a name.
func named(claim, name string) string {
	return fmt.Sprintf(`%s,%q:%q`, groupsClaim("readers"), claim, name)
}

func (m *mapped) presentAs(subject, claims string) response {
	m.pass(time.Second)
	return m.present("sso", m.p.tokenOf(m.tenant, subject, claims))
}

// equippedAs returns a session, a service account and a link.
func (m *mapped) equippedAs(subject, claims string) []credential {
	m.t.Helper()
	session := m.must(m.presentAs(subject, claims)).credential()
	return []credential{session, m.serviceAccount(session), m.link(session)}
}

func (m *mapped) patch(path, attributes string) {
	m.t.Helper()
	m.scim("PATCH "+path, `{"Operations":[{"op":"replace","value":{`+attributes+`}}]}`)
}

// provisionedKey returns an access key of a provisioned user who can read and assume roles.
func (m *mapped) provisionedKey(user string) credential {
	m.query(m.admin, "PutUserPolicy", "UserName", user, "PolicyName", "p", "PolicyDocument", allow("", "s3:*", "sts:*"))
	return m.query(m.admin, "CreateAccessKey", "UserName", user).credential()
}

func (m *mapped) block(user string) {
	m.query(m.admin, "AddUserToGroup", "UserName", user, "GroupName", "blocked")
}

// withSecondProvider returns the account with another provider, which has sign-in and the mapped group readers.
func (m *mapped) withSecondProvider() *mapped {
	other := &mapped{m.tenant, m.startProvider()}
	arn := m.query(m.admin, "CreateOpenIDConnectProvider", "Url", "http://"+other.p.host, "ClientIDList.member.1", "console").text("OpenIDConnectProviderArn")
	m.v1(m.admin, "PUT /v1/identity-providers/"+url.PathEscape(arn)+"/sign-in", `{"client_id":"console","addresses":["`+console+`"]}`)
	m.must(other.change(m.admin, "map", "readers", "second"))
	return other
}

func (m *mapped) grantTemporarily(kind, name string) {
	m.query(m.admin, "Put"+kind+"Policy", kind+"Name", name, "PolicyName", "p", "PolicyDocument",
		allow(fmt.Sprintf(`"DateLessThan":{"aws:CurrentTime":%q}`, m.now().Add(30*time.Minute).UTC().Format(time.RFC3339)), "*"))
}

var inheritanceRules = []struct {
	name string
	test func(m *mapped)
}{
	{"a Deny reaches the SSO users with the name, in any letter case", func(m *mapped) {
		all := slices.Concat(m.equippedAs("1", named("email", "ANN@x")), m.equippedAs("2", named("preferred_username", "ann@X")))
		colleague := m.equippedAs("3", named("email", "bob@x"))
		m.provision("Ann@x", "nickname")
		m.wantReads(true, all...)
		m.block("Ann@x")
		m.wantReads(false, all...)
		m.wantReads(true, colleague...)
		m.wantText(m.v1(m.admin, "GET /v1/scim", "").body, `"matched_users":1`)
	}},
	{"a deactivation ends the credentials with the name permanently", func(m *mapped) {
		path := m.provision("ann@x", "nickname")
		all := m.equippedAs("1", named("email", "ann@x"))
		withoutName := m.p.tokenOf(m.tenant, "1", groupsClaim("staff", "readers"))
		all = append(all, m.must(m.present("staff", withoutName)).credential(), m.must(m.present("sso", withoutName)).credential())
		m.wantReads(true, all...)
		m.deactivate(path)
		m.wantReads(false, all...)
		const remedy = "enables, renames or deletes that user"
		m.wantError(m.presentAs("1", named("email", "ann@x")), remedy)
		m.wantError(m.presentAs("new", named("email", "ann@x")), remedy)
		m.wantError(m.finishSignIn(m.p.tokenOf(m.tenant, "new", named("email", "ann@x"))), remedy)
		m.patch(path, `"active":true`)
		m.wantReads(true, m.equippedAs("1", named("email", "ann@x"))...)
		m.wantReads(false, all...)
	}},
	{"so does one that renames the user, by both names", func(m *mapped) {
		path := m.provision("ann@x", "nickname")
		all := slices.Concat(m.equippedAs("1", named("email", "ann@x")), m.equippedAs("2", named("email", "gone@x")))
		earlier := m.p.tokenOf(m.tenant, "1", named("email", "ann@x"))
		m.pass(time.Second)
		m.patch(path, `"active":false,"userName":"gone@x"`)
		m.wantReads(false, all...)
		m.wantError(m.present("sso", earlier), "Sign in again")
		m.wantError(m.presentAs("1", named("email", "ann@x")), "has matched you by name")
		m.wantReads(true, m.equippedAs("successor", named("email", "ann@x"))...)
		m.wantReads(false, all...)
	}},
	{"and a deletion, which frees the name", func(m *mapped) {
		path := m.provision("ann@x", "nickname")
		all := m.equippedAs("1", named("email", "ann@x"))
		earlier := m.p.tokenOf(m.tenant, "1", named("email", "ann@x"))
		m.pass(time.Second)
		m.scim("DELETE "+path, "")
		m.wantError(m.present("sso", earlier), "Sign in again")
		m.wantReads(true, m.equippedAs("successor", named("email", "ann@x"))...)
		m.wantReads(false, all...)
	}},
	{"an undo does not enable the service account of a person who has left", func(m *mapped) {
		path := m.provision("ann@x", "nickname")
		account := m.equippedAs("1", named("email", "ann@x"))[1]
		m.v1(m.root, "PATCH /v1/settings", `{"manage_service_accounts":true}`)
		disabling := m.tryV1(m.admin, "PATCH /v1/service-accounts/"+account.id, `{"status":"Inactive"}`)
		m.deactivate(path)
		m.patch(path, `"active":true`)
		m.equippedAs("1", named("email", "ann@x"))
		m.undoCall(disabling)
		m.wantReads(false, account)
	}},
	{"an enabled namesake overrides no deactivation", func(m *mapped) {
		m.provision("bob@x", "bob")
		m.deactivate(m.provision("ann@x", "nickname"))
		m.wantError(m.presentAs("1", named("email", "ann@x")+`,"preferred_username":"bob@x"`), "is deactivated")
		m.deactivate(m.provision("cy@x", "2"))
		m.wantError(m.presentAs("2", named("email", "bob@x")), "has disabled the user")
	}},
	{"a leaver signs in neither with another name nor without one", func(m *mapped) {
		m.trustClients("sso", `"app","console"`)
		m.equippedAs("1", named("preferred_username", "ann@x"))
		m.deactivate(m.provision("ann@x", "nickname"))
		m.wantError(m.presentAs("1", groupsClaim("readers")+`,"aud":"app"`), "is deactivated")
		m.wantError(m.presentAs("1", named("preferred_username", "anne@x")), "scim unmatch")
	}},
	{"no name is compared if externalId matches", func(m *mapped) {
		m.provision("anne@x", "1")
		path := m.provision("ann@x", "nickname")
		m.block("ann@x")
		all := m.equippedAs("1", named("email", "ann@x"))
		m.deactivate(path)
		m.wantReads(true, append(all, m.equippedAs("1", named("email", "ann@x"))...)...)
	}},
	{"a name never restricts the provisioned user", func(m *mapped) {
		m.provision("boss@x", "nickname")
		key := m.provisionedKey("boss@x")
		m.must(m.presentAs("mallory", groupsClaim("blocked")+`,"email":"boss@x"`))
		m.setStatus(m.userIn("sso"), "Inactive")
		m.wantReads(true, key, m.assume(key))
	}},
	{"only the recorded provider's names are compared", func(m *mapped) {
		other := m.withSecondProvider()
		session := m.must(m.presentAs("1", named("email", "ann@x"))).credential()
		stranger := m.must(m.present("second", other.p.tokenOf(m.tenant, "1", named("email", "ann@x")))).credential()
		path := m.provision("ann@x", "nickname")
		m.block("ann@x")
		m.wantReads(true, session, stranger)
		m.wantError(m.tryV1(m.admin, "POST /v1/scim/token?provider=unknown.example", ""), "no identity provider")
		m.v1(m.admin, "POST /v1/scim/token?provider="+m.p.host, "")
		m.v1(m.admin, "DELETE /v1/scim/token", "")
		m.wantError(m.tryV1(m.admin, "POST /v1/scim/token?provider="+other.p.host, ""), "first delete the user scim")
		m.wantReads(false, session)
		m.deactivate(path)
		m.wantReads(true, stranger)
		m.wantText(m.v1(m.admin, "GET /v1/scim", "").text("provider"), m.p.host)
	}},
	{"a disable and a Deny reach the keys of the provisioned user, and no suspension does", func(m *mapped) {
		m.provision("ann", "ann")
		key := m.provisionedKey("ann")
		assumed := m.assume(key)
		m.enter("blocked")
		m.wantReads(false, key)
		m.wantError(m.present("sso", m.token(groupsClaim("unmapped"))), "is mapped")
		m.wantReads(true, key, assumed)
		m.setStatus(m.userIn("sso"), "Inactive")
		m.wantReads(false, key, assumed)
		m.wantText(m.v1(m.admin, "GET /v1/users/ann", "").text("disabled_as"), m.userIn("sso"))
		m.wantText(m.v1(m.admin, "GET /v1/users", "").text("disabled_as"), m.userIn("sso"))
		m.setStatus(m.userIn("sso"), "Active")
		m.wantReads(true, key)
		m.wantReads(false, assumed)
	}},
	{"a disable reaches the sessions of a provisioned user who is linked later", func(m *mapped) {
		path := m.provision("ann", "nickname")
		assumed := m.assume(m.provisionedKey("ann"))
		m.enter("readers")
		m.setStatus(m.userIn("sso"), "Inactive")
		m.patch(path, `"externalId":"ann"`)
		m.wantReads(false, assumed)
	}},
	{"a disable reaches the other subjects of an object ID", func(m *mapped) {
		m.trustClients("sso", `"app","console"`)
		m.equippedAs("ann", named("oid", "object"))
		user, program := m.userIn("sso"), named("oid", "object")+`,"aud":"app"`
		job := m.must(m.presentAs("ann-at-app", program)).credential()
		m.setStatus(user, "Inactive")
		m.wantReads(false, job)
		m.wantError(m.presentAs("ann-at-other-app", program), "is disabled")
	}},
	{"access does not count such keys among those of their group", func(m *mapped) {
		for _, name := range []string{"abe", "ann"} {
			m.provision(name, name)
			m.query(m.admin, "AddUserToGroup", "UserName", name, "GroupName", "readers")
		}
		m.enter("blocked")
		m.wantText(m.v1(m.admin, "GET /v1/access?kind=user&resource=bucket-"+string(m.id), "").body, "p (inherited from group blocked)")
	}},
	{"a temporary administrator cannot unlink her keys from a Deny", func(m *mapped) {
		m.provision("ann", "ann")
		key := m.provisionedKey("ann")
		m.grantTemporarily("User", "ann")
		m.enter("blocked")
		m.wantError(m.tryQuery(key, "DeleteGroupPolicy", "GroupName", "blocked", "PolicyName", "p"), "expires at")
		m.wantError(m.tryV1(key, "DELETE /v1/users/"+m.userIn("sso")+"?cascade=true", ""), "expires at")
		m.query(key, "DeleteGroupPolicy", "GroupName", "others", "PolicyName", "p")
	}},
	{"nor her name", func(m *mapped) {
		m.provision("ann@x", "nickname")
		m.block("ann@x")
		m.grantTemporarily("Group", "readers")
		session := m.must(m.presentAs("1", named("email", "ann@x"))).credential()
		m.wantError(m.tryV1(session, "DELETE /v1/users/scim?cascade=true", ""), "expires at")
		const statement = `{"Effect":"Deny","Principal":{"AWS":%q},"Action":"s3:GetObject","Resource":"arn:aws:s3:::bucket-%s/*"}`
		route := " /bucket-" + string(m.id) + "?policy"
		m.must(m.send(m.admin, sigv4.S3, "PUT"+route, "", policyOf(fmt.Sprintf(statement, m.arn("user/scim/ann@x"), m.id))))
		m.wantError(m.send(session, sigv4.S3, "DELETE"+route, "", ""), "expires at")
	}},
	{"the review tools name the source of an inherited Deny", func(m *mapped) {
		m.provisionContractor()
		m.query(m.admin, "AttachGroupPolicy", "GroupName", "contractors", "PolicyArn", m.blockingPolicy())
		m.enter("readers")
		const source = "policy/no-secrets (inherited from group contractors)"
		user, object := m.userIn("sso"), "bucket-"+string(m.id)+"/object"
		m.wantText(m.v1(m.admin, "POST /v1/explain", fmt.Sprintf(`{"user":%q,"action":"s3:GetObject","resource":%q}`, user, object)).body, source)
		m.wantText(m.v1(m.admin, "GET /v1/access-review", "").body, source)
		m.wantText(m.v1(m.admin, "GET /v1/users/"+user+"/permissions", "").body, `"source":"inherited-deny","group":"contractors","policy":"no-secrets"`)
	}},
}

func TestInheritedRestrictions(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	p := s.startProvider()
	for _, rule := range inheritanceRules {
		t.Run(rule.name, func(t *testing.T) {
			s.t = t
			rule.test(newMapped(s, p))
		})
	}
}

func TestATokenWithoutUserInfoEscapesNoInheritedDeny(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	m := newMapped(s, s.startProviderWith(`{"sub":"ann","email":"ann@x"}`))
	m.provision("ann@x", "nickname")
	m.block("ann@x")
	m.must(m.present("sso", m.must(m.finishSignIn(m.token(groupsClaim("readers")))).text("token")))
	m.wantReads(false, m.enter("readers"))

	m.query(m.admin, "CreateGroup", "GroupName", "interns")
	m.v1(m.admin, "POST /v1/groups/interns/map", fmt.Sprintf(`{"provider":%q,"claim":"title","value":"intern","role":"analysis"}`, m.p.host))
	m.must(m.presentAs("bob", groupsClaim("readers")))
	m.query(m.admin, "AttachGroupPolicy", "GroupName", "interns", "PolicyArn", m.blockingPolicy())
	m.wantError(m.presentAs("bob", groupsClaim("readers")), "by the claim title")
	m.must(m.presentAs("bob", named("title", "chief")))
}

// human is what the store has received about one person.
type human struct {
	name, path    string
	isMatchedByID bool
	groups        []string // of the newest token
	isOnLeave     bool     // the provisioned user is in the group leave
	key           credential
	signIns       map[string][]credential // that are valid, by role
	ended         []credential
}

// markedGroups each allow the bucket ok-NAME and deny no-NAME. The first two are mapped in the role with their index.
var markedGroups, markedRoles = []string{"red", "blue", "leave"}, []string{"sso", "analysis"}

func (m *mapped) createMarkedGroups() {
	const statement = `{"Effect":%q,"Action":"s3:GetObject","Resource":"arn:aws:s3:::bucket-%s-%s/*"}`
	m.query(m.admin, "PutGroupPolicy", "GroupName", "readers", "PolicyName", "p", "PolicyDocument", policyOf(fmt.Sprintf(statement, "Allow", m.id, "no-*")))
	m.v1(m.root, "PUT /v1/buckets/bucket-"+string(m.id)+"-no-group", fmt.Sprintf(`{"account":%q}`, m.id))
	for _, name := range markedGroups {
		m.query(m.admin, "CreateGroup", "GroupName", name)
		m.query(m.admin, "PutGroupPolicy", "GroupName", name, "PolicyName", "p", "PolicyDocument",
			policyOf(fmt.Sprintf(statement, "Allow", m.id, "ok-"+name), fmt.Sprintf(statement, "Deny", m.id, "no-"+name)))
		for _, prefix := range []string{"-ok-", "-no-"} {
			m.v1(m.root, "PUT /v1/buckets/bucket-"+string(m.id)+prefix+name, fmt.Sprintf(`{"account":%q}`, m.id))
		}
	}
	for i, role := range markedRoles {
		m.must(m.change(m.admin, "map", "readers", role))
		m.must(m.change(m.admin, "map", markedGroups[i], role))
	}
}

func (m *mapped) newPerson(name string, isMatchedByID bool) *human {
	x := &human{name: name, isMatchedByID: isMatchedByID, signIns: map[string][]credential{}}
	x.path = m.provision(name, map[bool]string{true: "subject-" + name, false: "nickname-" + name}[isMatchedByID])
	m.query(m.admin, "AddUserToGroup", "UserName", name, "GroupName", "readers")
	x.key = m.query(m.admin, "CreateAccessKey", "UserName", name).credential()
	return x
}

func (m *mapped) takeRandomStep(random *rand.Rand, x *human) {
	switch random.IntN(8) {
	case 0, 1:
		m.query(m.admin, map[bool]string{false: "AddUserToGroup", true: "RemoveUserFromGroup"}[x.isOnLeave], "UserName", x.name, "GroupName", "leave")
		x.isOnLeave = !x.isOnLeave
	case 2:
		m.deactivate(x.path)
		for _, all := range x.signIns {
			x.ended = append(x.ended, all...)
		}
		clear(x.signIns)
		x.ended = append(x.ended, x.key)
		m.patch(x.path, `"active":true`)
		x.key = m.query(m.admin, "CreateAccessKey", "UserName", x.name).credential()
	default:
		x.groups = slices.DeleteFunc(slices.Clone(markedGroups[:2]), func(string) bool { return random.IntN(2) == 0 })
		role := markedRoles[random.IntN(2)]
		m.pass(time.Second)
		token := m.p.tokenOf(m.tenant, "subject-"+x.name, groupsClaim(append(x.groups, "readers")...)+`,"email":"`+strings.ToUpper(x.name)+`"`)
		session := m.must(m.present(role, token)).credential()
		x.signIns[role] = append(x.signIns[role], session, m.serviceAccount(session))
	}
}

// mayRead queries the store, because a gateway confirms each denial, which is slow.
func (m *mapped) mayRead(c credential, bucket string) bool {
	question, err := json.Marshal(v1.Question{AccessKeyID: iam.AccessKeyID(c.id), Action: "s3:GetObject", Resource: "bucket-" + string(m.id) + "-" + bucket + "/object"})
	m.check(err)
	return decode[v1.Explanation](m.tenant, m.v1(m.admin, "POST /v1/explain", string(question))).Effect == "ALLOW"
}

func (m *mapped) checkPerson(x *human) {
	for i, group := range markedGroups {
		check := func(c credential, isAllowed, isDenied bool) {
			if !m.reads(c, m.id+"-no-group") {
				m.t.Fatalf("%s of %+v is rejected", c.id, *x)
			}
			if m.mayRead(c, "ok-"+group) != isAllowed || m.mayRead(c, "no-"+group) == isDenied {
				m.t.Fatalf("%s of %+v: want the Allow of %s: %t, and its Deny: %t", c.id, *x, group, isAllowed, isDenied)
			}
		}
		isMapped, isMember := slices.Contains(x.groups, group), group == "leave" && x.isOnLeave
		check(x.key, isMember, isMember || isMapped && x.isMatchedByID)
		for role, all := range x.signIns {
			for _, c := range all {
				check(c, isMapped && role == markedRoles[i], isMapped || isMember)
			}
		}
	}
}

// TestDeniesFollowThePersonThroughTheAPI is package persontest's random test, with tokens and SCIM requests.
func TestDeniesFollowThePersonThroughTheAPI(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	p := s.startProvider()
	s.v1(s.root, "PATCH /v1/settings", `{"manage_service_accounts":true}`)
	for seed := range uint64(2) {
		m, random := newUnmapped(s, p), rand.New(rand.NewPCG(seed, 0))
		m.createMarkedGroups()
		persons := []*human{m.newPerson("ann@x", true), m.newPerson("bob@x", false)}
		for range 25 {
			m.takeRandomStep(random, persons[random.IntN(len(persons))])
			for _, x := range persons {
				m.checkPerson(x)
			}
		}
		for _, c := range slices.Concat(persons[0].ended, persons[1].ended) {
			if m.reads(c, m.id+"-no-group") {
				t.Errorf("%s has outlasted a deactivation", c.id)
			}
		}
	}
}
