package revocationtest

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/api/ldap/slapdtest"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/tier"
)

// A column is a path from the source, "src": the key of a local user, or the session of a sign-in. Each letter is a credential that
// the one before has issued, so AR is a role session of a service account.
var issuers = map[byte]func(p *person, by credential) credential{
	'S': func(p *person, by credential) credential { return p.query(by, "AssumeRole").credential() },
	'T': func(p *person, by credential) credential { return p.query(by, "GetSessionToken").credential() },
	'F': func(p *person, by credential) credential {
		return p.query(by, "GetFederationToken", "Name", "guest", "Policy", allow("", "s3:*")).credential()
	},
	'R': func(p *person, by credential) credential { return p.assume(by) },
	'X': func(p *person, by credential) credential { return p.partner.assume(by) },
	'A': func(p *person, by credential) credential { return p.serviceAccount(by) },
	'L': func(p *person, by credential) credential { return p.link(by) },
	'K': func(p *person, by credential) credential { return p.query(by, "CreateAccessKey").credential() },
	'O': func(p *person, _ credential) credential { return p.serviceAccount(p.enter()) }, // from another key or sign-in
}

var columns = map[string]string{
	"local": "src S T F R X A L K O SR SL SX RR AS AR KR",
	"SSO":   "src R X A L O RR AS AR AX",
	"LDAP":  "src R X A L O RR AS AR AX",
}

// The sets of columns that rows share. Each row ignores the columns that its kind of user does not have.
const (
	everything = "src S T F R X A L K O SR SL SX RR AS AR KR AX"
	sessions   = "S T F R X SR SX RR AS AR KR AX"
	allButO    = "src S T F R X A L K SR SL SX RR AS AR KR AX"
	ofSource   = "src S T F R X SR SX RR" // the source key and its sessions
	ssoKeys    = "A L O AS AR AX"
)

// row is a way to end access.
type row struct {
	kinds, name string
	call        string // the route or action; empty if the cause is outside the API
	dead        string
	end         func(p *person)
}

// isLeftToLeader reports whether a periodic job ends the access. All other calls take effect at once.
func (r *row) isLeftToLeader() bool {
	return r.call == "" || strings.HasSuffix(r.call, "Policy") || strings.HasSuffix(r.call, "Provider")
}

var rows = []row{
	{"local SSO LDAP", "nothing happens", "", "", func(*person) {}},
	{"local", "a temporary grant expires", "", everything, func(p *person) { p.pass(grant) }},
	{"SSO", "a temporary grant expires", "", everything, func(p *person) { p.pass(grant) }},
	{"LDAP", "a temporary grant expires", "", "R X RR AR AX", func(p *person) { p.pass(grant) }},
	{"local SSO LDAP", "the user is disabled", "PATCH /v1/users/{name}", everything, func(p *person) { p.setStatus(p.name, "Inactive") }},
	{"local", "the user is disabled and enabled", "PATCH /v1/users/{name}", sessions, (*person).disableAndEnable},
	{"SSO LDAP", "the user is disabled and enabled", "PATCH /v1/users/{name}", "src " + sessions, (*person).disableAndEnable},
	{"local SSO LDAP", "the user is deleted", "DELETE /v1/users/{name}", everything, func(p *person) { p.v1(p.admin, "DELETE /v1/users/"+p.name+"?cascade=true", "") }},
	{"local", "the user's sessions are revoked", "POST /v1/sessions/revoke", sessions, (*person).revokeSessions},
	{"SSO LDAP", "the user's sessions are revoked", "POST /v1/sessions/revoke", "src " + sessions, (*person).revokeSessions},
	{"local SSO LDAP", "the sessions of the role work are revoked", "POST /v1/sessions/revoke", "R SR RR AR KR", func(p *person) { p.v1(p.admin, "POST /v1/sessions/revoke", `{"role":"work"}`) }},
	{"SSO", "the sessions of the sign-in's role are revoked", "POST /v1/sessions/revoke", "src R X RR", func(p *person) { p.v1(p.admin, "POST /v1/sessions/revoke", `{"role":"staff"}`) }},
	{"local", "a session is revoked", "DELETE /v1/sessions/{key}", "S SR SX", func(p *person) { p.v1(p.admin, "DELETE /v1/sessions/"+p.has["S"].id, "") }},
	{"SSO LDAP", "a session is revoked", "DELETE /v1/sessions/{key}", "src R X RR", func(p *person) { p.v1(p.admin, "DELETE /v1/sessions/"+p.has["src"].id, "") }},
	{"local", "logout", "DELETE /v1/caller/session", "S SR SX", func(p *person) { p.v1(p.has["S"], "DELETE /v1/caller/session", "") }},
	{"SSO LDAP", "logout", "DELETE /v1/caller/session", "src R X RR", func(p *person) { p.v1(p.has["src"], "DELETE /v1/caller/session", "") }},
	{"local SSO LDAP", "the account is disabled", "PATCH /v1/accounts/{account}", everything, func(p *person) { p.v1(p.root, "PATCH /v1/accounts/"+string(p.id), `{"status":"Inactive"}`) }},
	{"local SSO LDAP", "the account is deleted", "DELETE /v1/accounts/{account}", everything, func(p *person) {
		p.v1(p.root, "DELETE /v1/accounts/"+string(p.id)+"?cascade=true&take_buckets=true", "")
	}},
	{"local LDAP", "the role is deleted", "DELETE /v1/roles/{name}", "R SR RR AR KR", func(p *person) { p.v1(p.admin, "DELETE /v1/roles/work?cascade=true", "") }},
	{"SSO", "the role is deleted", "DeleteRole", "src " + ssoKeys, func(p *person) {
		p.query(p.admin, "DeleteRolePolicy", "RoleName", "staff", "PolicyName", "p")
		p.query(p.admin, "DeleteRole", "RoleName", "staff")
	}},
	{"local LDAP", "the trust is removed", "UpdateAssumeRolePolicy", "", func(p *person) { p.setTrust("work", p.partner.id) }},
	{"SSO", "the trust is removed", "UpdateAssumeRolePolicy", ssoKeys, func(p *person) { p.setTrust("staff", p.partner.id) }},
	{"SSO", "the role trusts another group", "UpdateAssumeRolePolicy", ssoKeys, func(p *person) {
		p.query(p.admin, "UpdateAssumeRolePolicy", "RoleName", "staff", "PolicyDocument", p.provider.trust(p.tenant, "others", ""))
	}},
	{"SSO", "the provider is deleted", "DeleteOpenIDConnectProvider", ssoKeys, func(p *person) {
		p.query(p.admin, "DeleteOpenIDConnectProvider", "OpenIDConnectProviderArn", p.arn("oidc-provider/"+p.provider.host))
	}},
	{"local SSO LDAP", "the source is quarantined", "POST /v1/access-keys/{key}/quarantine", allButO, func(p *person) { p.quarantine(p.admin, p.has["src"].id, `{}`) }},
	{"local SSO LDAP", "the root key is replaced", "POST /v1/accounts/{account}/root-key", "", func(p *person) { p.v1(p.root, "POST /v1/accounts/"+string(p.id)+"/root-key", "") }},
	{"local", "the quarantine is undone", "", sessions, (*person).quarantineAndUndo},
	{"SSO LDAP", "the quarantine is undone", "", "src " + sessions, (*person).quarantineAndUndo},
	{"local", "IAM deletes the user", "DeleteUser", "A L K O SL AS AR " + ofSource, (*person).deleteByIAM},
	{"local", "IAM deletes the user with service accounts and links", "DeleteUser", everything, (*person).deleteWhatIAMLists},
	{"local", "IAM disables the key", "UpdateAccessKey", ofSource, func(p *person) {
		p.query(p.admin, "UpdateAccessKey", "UserName", p.name, "AccessKeyId", p.name, "Status", "Inactive")
	}},
	{"local", "the key is disabled", "PATCH /v1/users/{name}/access-keys/{key}", ofSource, func(p *person) {
		p.v1(p.admin, "PATCH /v1/users/"+p.name+"/access-keys/"+p.name, `{"status":"Inactive"}`)
	}},
	{"local", "the key is disabled and enabled", "UpdateAccessKey", "S T F R X SR SX RR", func(p *person) {
		for _, status := range []string{"Inactive", "Active"} {
			p.query(p.admin, "UpdateAccessKey", "UserName", p.name, "AccessKeyId", p.name, "Status", status)
		}
	}},
	{"local", "a node fails after it has disabled the key", "", ofSource, func(p *person) {
		p.commitAlone(iam.UpdateAccessKey{Owner: p.user(p.name).Ref(), Key: iam.AccessKeyID(p.name), Status: iam.Inactive})
	}},
	{"local", "a node fails after it has disabled the service account", "", "A AS AR", func(p *person) {
		s, _ := p.node.View().ServiceAccount(iam.AccessKeyID(p.has["A"].id))
		p.commitAlone(iam.UpdateServiceAccount{ServiceAccount: s.Ref(), Status: iam.Inactive})
	}},
	{"local", "IAM deletes the password", "DeleteAccessKey", ofSource, func(p *person) { p.query(p.has["K"], "DeleteAccessKey", "AccessKeyId", p.name) }},
	{"local", "IAM deletes a generated key", "DeleteAccessKey", "K", func(p *person) { p.query(p.has["K"], "DeleteAccessKey", "AccessKeyId", p.has["K"].id) }},
	{"local", "a key deletes itself", "DELETE /v1/access-keys/{key}", "K KR", func(p *person) { p.v1(p.has["K"], "DELETE /v1/access-keys/"+p.has["K"].id, "") }},
	{"local", "the key is deleted", "DELETE /v1/access-keys/{key}", "K KR", func(p *person) { p.v1(p.admin, "DELETE /v1/access-keys/"+p.has["K"].id+"?UserName="+p.name, "") }},
	{"local", "the secret is removed", "DELETE /v1/users/{name}/secret-key", ofSource, func(p *person) { p.v1(p.admin, "DELETE /v1/users/"+p.name+"/secret-key", "") }},
	{"local", "a new secret is set", "PUT /v1/users/{name}/secret-key", ofSource, func(p *person) { p.setSecret(p.name, "Second-Secret-2") }},
	{"local", "the same secret is set", "PUT /v1/users/{name}/secret-key", "", func(p *person) { p.setSecret(p.name, "First-Secret-1") }},
	{"local", "the user changes her password", "ChangePassword", ofSource, func(p *person) {
		p.query(p.admin, "PutUserPolicy", "UserName", p.name, "PolicyName", "own", "PolicyDocument", allow("", "iam:ChangePassword"))
		p.query(p.has["src"], "ChangePassword", "OldPassword", "First-Secret-1", "NewPassword", "Second-Secret-2")
	}},
	{"local", "the user is renamed", "UpdateUser", "src", func(p *person) { p.query(p.admin, "UpdateUser", "UserName", p.name, "NewUserName", "new-"+p.name) }},
	{"local", "the case of the name changes", "UpdateUser", "src", func(p *person) {
		p.query(p.admin, "UpdateUser", "UserName", p.name, "NewUserName", strings.ToUpper(p.name))
	}},
	{"local", "a renamed user gets a new secret", "PUT /v1/users/{name}/secret-key", ofSource, func(p *person) {
		p.query(p.admin, "UpdateUser", "UserName", p.name, "NewUserName", "new-"+p.name)
		p.setSecret("new-"+p.name, "Second-Secret-2")
	}},
	{"local", "a renamed user's key is disabled", "UpdateAccessKey", ofSource, func(p *person) {
		p.rename("new-" + p.name)
		p.query(p.admin, "UpdateAccessKey", "UserName", p.name, "AccessKeyId", p.name, "Status", "Inactive")
	}},
	{"local", "a renamed user's secret is removed", "DELETE /v1/users/{name}/secret-key", ofSource, func(p *person) {
		p.rename("new-" + p.name)
		p.v1(p.admin, "DELETE /v1/users/"+p.name+"/secret-key", "")
	}},
	{"local", "the new name is a key of another account", "UpdateUser", "src", func(p *person) { p.rename(p.partner.createUser("bob", reader).id) }},
	{"local", "the rename is undone", "POST /v1/undo", "", func(p *person) { p.undo(p.admin, p.rename("new-"+p.name)) }},
	{"local", "a new secret is undone", "POST /v1/undo", "S T F R X SR SX RR", func(p *person) {
		change := p.v1(p.admin, "PUT /v1/users/"+p.name+"/secret-key", `{"secret_key":"Second-Secret-2"}`)
		p.has["R"] = p.assume(credential{id: p.name, secret: "Second-Secret-2"})
		p.undoAndEnable(change)
	}},
	{"local", "the same secret is undone", "POST /v1/undo", "", func(p *person) {
		p.undoAndEnable(p.v1(p.admin, "PUT /v1/users/"+p.name+"/secret-key", `{"secret_key":"First-Secret-1"}`))
	}},
	{"local", "an import sets a new secret", "POST /v1/import", ofSource, func(p *person) { p.importUser(`"secret_key":"Second-Secret-2"`) }},
	{"local", "an import disables the user", "POST /v1/import", everything, func(p *person) { p.importUser(`"disabled":true`) }},
	{"local", "the enabling of the user is undone", "POST /v1/undo", everything, func(p *person) {
		p.setStatus(p.name, "Inactive")
		enabling := p.v1(p.admin, "PATCH /v1/users/"+p.name, `{"status":"Active"}`)
		p.has["R"] = p.assume(p.has["src"])
		p.undo(p.admin, enabling)
	}},
	{"local", "an import disables a key", "POST /v1/import", "K KR", func(p *person) {
		p.importUser(fmt.Sprintf(`"access_keys":[{"access_key_id":%q,"secret_access_key":%q,"disabled":true}]`, p.has["K"].id, p.has["K"].secret))
	}},
	{"local", "the service account gets the same secret", "PATCH /v1/service-accounts/{key}", "", func(p *person) {
		p.v1(p.has["src"], "PATCH /v1/service-accounts/"+p.has["A"].id, fmt.Sprintf(`{"secret_access_key":%q}`, p.has["A"].secret))
	}},
	{"local", "the service account gets a new secret", "PATCH /v1/service-accounts/{key}", "A AS AR", func(p *person) {
		p.v1(p.has["src"], "PATCH /v1/service-accounts/"+p.has["A"].id, `{"secret_access_key":"Second-Secret-2"}`)
	}},
	{"local", "the key of the next user with the former name is disabled", "", "src", func(p *person) {
		p.query(p.admin, "UpdateUser", "UserName", p.name, "NewUserName", "new-"+p.name)
		p.query(p.admin, "CreateUser", "UserName", p.name)
		p.setSecret(p.name, "Second-Secret-2")
		p.query(p.admin, "UpdateAccessKey", "UserName", p.name, "AccessKeyId", p.name, "Status", "Inactive")
	}},
	{"local SSO LDAP", "the service account is disabled", "PATCH /v1/service-accounts/{key}", "A AS AR AX", func(p *person) {
		p.v1(p.has["src"], "PATCH /v1/service-accounts/"+p.has["A"].id, `{"status":"Inactive"}`)
	}},
	{"local", "the service account is rotated", "POST /v1/service-accounts/{key}/rotate", "A AS AR", func(p *person) { p.v1(p.has["src"], "POST /v1/service-accounts/"+p.has["A"].id+"/rotate", "") }},
	{"local", "the service account is deleted", "DELETE /v1/service-accounts/{key}", "A AS AR", func(p *person) { p.v1(p.has["src"], "DELETE /v1/service-accounts/"+p.has["A"].id, "") }},
	{"local", "the link is revoked", "DELETE /v1/links/{key}", "L", func(p *person) { p.v1(p.has["src"], "DELETE /v1/links/"+p.has["L"].id, "") }},
	{"local SSO", "SCIM deactivates the user", "", everything, func(p *person) { p.deactivate(p.scimPath) }},
	{"local SSO", "SCIM deletes the user", "", everything, func(p *person) { p.scim("DELETE "+p.scimPath, "") }},
	{"SSO", "a user provisioned by oid after the sign-in is deactivated", "", everything, func(p *person) { p.deactivate(p.provision("ann", "object-of-ann")) }},
	{"SSO", "SCIM deactivates a user provisioned by oid", "", everything, func(p *person) { p.deactivate(p.scimPath) }},
	{"SSO", "the user of another role is disabled", "PATCH /v1/users/{name}", everything, func(p *person) {
		p.must(p.provider.signIn(p.tenant, "guests", `"staff","guests"`))
		p.setStatus(p.userIn("guests"), "Inactive")
	}},
	{"SSO", "a sign-in to another role, with the group", "", "", func(p *person) { p.must(p.provider.signIn(p.tenant, "guests", `"staff","guests"`)) }},
	{"SSO", "a sign-in to another role, without the group", "", ssoKeys, func(p *person) { p.must(p.provider.signIn(p.tenant, "guests", `"guests"`)) }},
	{"SSO", "a sign-in without any group", "", ssoKeys, (*person).signInWithoutRole},
	{"LDAP", "the entry is removed", "", everything, func(p *person) { p.directory.remove(userDN(p.name)) }},
	{"LDAP", "the entry is replaced by a namesake", "", everything, (*person).replaceEntry},
	{"LDAP", "the namesake signs in", "", everything, func(p *person) { p.replaceEntry(); p.wantReads(true, p.login(p.name)) }},
	{"LDAP", "the account expires", "", everything, func(p *person) { p.directory.replace(userDN(p.name), "accountExpires", "133000000000000000") }},
	{"LDAP", "the directory is removed from the settings", "", everything, func(p *person) { delete(p.directories, p.id) }},
	{"LDAP", "the group for roles is lost", "", "src R X RR AR AX", (*person).loseGroup},
	{"LDAP", "the group for roles is lost before a sign-in", "", "src R X RR AR AX", func(p *person) { p.loseGroup(); p.login(p.name) }},
}

// grant is how long a temporary grant lasts.
const grant = 10 * time.Minute

// person is a user with a credential for each column, in an account of its own.
type person struct {
	*tenant
	partner   *tenant
	provider  *provider
	directory *directory
	name      string
	scimPath  string
	enter     func() credential // returns another key or sign-in
	has       map[string]credential
}

func (p *person) begin(kind string, r *row) {
	condition := ""
	if strings.Contains(r.name, "temporary") {
		condition = fmt.Sprintf(`"DateLessThan":{"aws:CurrentTime":%q}`, p.now().Add(grant).UTC().Format(time.RFC3339))
	}
	p.name = "ann" + string(p.id)
	switch isProvisioned := strings.HasPrefix(r.name, "SCIM"); {
	case isProvisioned && strings.HasSuffix(r.name, "oid"):
		p.scimPath = p.provision(p.name, "object-of-ann")
	case isProvisioned:
		p.scimPath = p.provision(p.name, "subject-of-ann")
	case kind == "local":
		p.query(p.admin, "CreateUser", "UserName", p.name)
	}
	switch kind {
	case "local":
		p.has["src"] = p.equip(p.name, allow(condition, "s3:*", "sts:*", "iam:*AccessKey"))
		p.enter = func() credential { return p.query(p.admin, "CreateAccessKey", "UserName", p.name).credential() }
	case "SSO":
		p.provider.register(p.tenant, condition)
		p.enter = func() credential { return p.must(p.provider.signIn(p.tenant, "staff", `"staff"`)).credential() }
		p.has["src"] = p.enter()
		p.name = p.userIn("staff")
	case "LDAP":
		p.directory.connect(p.tenant, slapdtest.LookupPassword)
		p.directory.addUser(p.name)
		p.directory.addGroup(p.tenant, "readers"+string(p.id), allow("", "s3:*"), p.name)
		p.directory.addGroup(p.tenant, "workers"+string(p.id), allow(condition, "sts:*"), p.name)
		p.enter = func() credential { return p.login(p.name) }
		p.has["src"] = p.enter()
	}
	for _, path := range strings.Fields(columns[kind])[1:] {
		by, isNested := p.has[path[:len(path)-1]]
		if !isNested {
			by = p.has["src"]
		}
		p.has[path] = issuers[path[len(path)-1]](p, by)
	}
}

// findDead returns the columns that the gateway does not serve.
func (p *person) findDead(kind string) (dead []string) {
	for _, path := range strings.Fields(columns[kind]) {
		account := p.id
		if strings.HasSuffix(path, "X") {
			account = p.partner.id
		}
		if !p.reads(p.has[path], account) {
			dead = append(dead, path)
		}
	}
	return dead
}

// wantDead fails the test unless exactly the row's columns are dead.
func (p *person) wantDead(kind string, r *row) (want []string) {
	p.t.Helper()
	want = slices.DeleteFunc(strings.Fields(columns[kind]), func(path string) bool { return !slices.Contains(strings.Fields(r.dead), path) })
	if dead := p.findDead(kind); !slices.Equal(dead, want) {
		p.t.Errorf("dead: %v, want %v", dead, want)
	}
	return want
}

// commitAlone applies a command without the API's follow-up steps.
func (p *person) commitAlone(cmd iam.Command) { (&mapped{tenant: p.tenant}).mustCommit(cmd) }

func (p *person) disableAndEnable() {
	p.setStatus(p.name, "Inactive")
	p.setStatus(p.name, "Active")
}

func (p *person) rename(name string) response {
	call := p.query(p.admin, "UpdateUser", "UserName", p.name, "NewUserName", name)
	p.name = name
	return call
}

func (p *person) undoAndEnable(call response) {
	p.v1(p.admin, "POST /v1/undo", fmt.Sprintf(`{"changes":[%q],"enable_secrets":true}`, call.request))
}

func (p *person) importUser(fields string) {
	p.v1(p.admin, "POST /v1/import", fmt.Sprintf(`{"format":"doorward/1","adopt":["*"],"users":[{"name":%q,%s}]}`, p.name, fields))
}

func (p *person) revokeSessions() {
	p.v1(p.admin, "POST /v1/sessions/revoke", fmt.Sprintf(`{"user":%q}`, p.name))
}

func (p *person) setTrust(role string, account iam.AccountID) {
	p.query(p.admin, "UpdateAssumeRolePolicy", "RoleName", role, "PolicyDocument",
		fmt.Sprintf(`{"Version":"2012-10-17","Statement":{"Effect":"Allow","Principal":{"AWS":%q},"Action":"sts:AssumeRole"}}`, account.Root()))
}

func (p *person) quarantineAndUndo() {
	p.undo(p.admin, p.v1(p.admin, "POST /v1/access-keys/"+p.has["src"].id+"/quarantine", `{}`))
}

func (p *person) deleteByIAM() {
	for _, path := range []string{"A", "O"} {
		p.v1(p.has["src"], "DELETE /v1/service-accounts/"+p.has[path].id, "")
	}
	for _, path := range []string{"L", "SL"} {
		p.v1(p.has["src"], "DELETE /v1/links/"+p.has[path].id, "")
	}
	p.deleteWhatIAMLists()
}

func (p *person) deleteWhatIAMLists() {
	for k := range p.node.View().KeysOf(iam.Ref{Account: p.id, Kind: iam.KindUser, Name: p.name}) {
		p.query(p.admin, "DeleteAccessKey", "UserName", p.name, "AccessKeyId", string(k.ID))
	}
	p.query(p.admin, "DeleteUserPolicy", "UserName", p.name, "PolicyName", "p")
	p.query(p.admin, "DeleteUser", "UserName", p.name)
}

func (p *person) signInWithoutRole() {
	p.provider.next = p.provider.token(p.tenant, "")
	r := p.tryV1(credential{}, "POST /v1/sign-in/finish",
		fmt.Sprintf(`{"provider":%q,"redirect_uri":%q,"nonce":"n","code":"c","code_verifier":"v"}`, p.arn("oidc-provider/"+p.provider.host), console))
	if !strings.Contains(r.body, "not allowed to assume any role") {
		p.t.Errorf("the sign-in: %d %s", r.status, r.body)
	}
}

func (p *person) replaceEntry() {
	p.directory.remove(userDN(p.name))
	p.directory.addUser(p.name)
}

func (p *person) loseGroup() {
	p.directory.replace(groupDN("workers"+string(p.id)), "member", slapdtest.LookupDN)
}

func TestRevocationMatrix(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	playMatrix(t, newSite(t), rows)
}

func playMatrix(t *testing.T, s *site, rows []row) {
	provider, directory, kinds := s.startProvider(), s.startDirectory(), map[iam.SessionKind]bool{}
	for _, r := range rows {
		for _, kind := range strings.Fields(r.kinds) {
			t.Run(kind+"/"+r.name, func(t *testing.T) {
				defer func(outer testing.TB) { s.t = outer }(s.t)
				s.t = t
				p := &person{tenant: s.newTenant(""), provider: provider, directory: directory, has: map[string]credential{}}
				p.partner = s.newTenant(p.id)
				p.begin(kind, &r)
				if dead := p.findDead(kind); len(dead) > 0 { // which also fills the sidecar's cache
					t.Fatalf("%v do not work from the start", dead)
				}
				for session := range s.node.View().SessionsWithin(p.id, nil) {
					kinds[session.Kind] = true
				}
				clear(s.called)
				r.end(p)
				if r.call != "" && !s.called[r.call] {
					t.Errorf("the row does not call %s", r.call)
				}
				if r.isLeftToLeader() {
					s.check(s.api.Settle(t.Context()))
					s.check(p.checkDirectory())
				}
				p.wantDead(kind, &r)
			})
		}
	}
	if declared := findAll(t, "iam/entity.go", `Session\w+ +SessionKind = (\d+)`); len(kinds) > 1 && len(kinds) < len(declared) && !t.Failed() {
		t.Errorf("the columns have %d of the %d kinds of session", len(kinds), len(declared))
	}
}

func TestTheMatrixHasEveryRevokingRoute(t *testing.T) {
	const (
		holders   = `/v1/(?:users|accounts|roles|access-keys|service-accounts|links|sessions|caller)`
		candidate = `route\("((?:DELETE|PATCH) ` + holders + `[^"]*|(?:POST|PUT) ` + holders + `/[^"]*)"`
	)
	revokesNothing := regexp.MustCompile(`/limits$|/scim-matches/|^POST /v1/users/\{name\}/access-keys$`)
	for _, route := range findAll(t, "api/v1/*.go", candidate) {
		if !revokesNothing.MatchString(route) && !slices.ContainsFunc(rows, func(r row) bool { return r.call == route }) {
			t.Errorf("no row calls %s", route)
		}
	}
}

// findAll returns the first group of each match in source files.
func findAll(t *testing.T, glob, pattern string) (all []string) {
	paths, _ := filepath.Glob(filepath.Join("../..", glob))
	for _, path := range paths {
		source, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(string(source), -1) {
			all = append(all, match[1])
		}
	}
	if len(all) == 0 {
		t.Fatalf("%s has no %s", glob, pattern)
	}
	return all
}
