package revocationtest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/doorward/doorward/api/ldap/slapdtest"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
)

// subject is one kind of caller with all its credentials. Its only permissions are those of the managed policy base.
type subject struct {
	*tenant
	owner       *tenant // of the bucket
	user, role  string  // either can be empty
	signedInAs  string  // the user of the credentials, if that is another one
	group       string
	sessionARN  string
	credentials map[string]credential
}

var subjectKinds = map[string]func(x *subject){
	"local": (*subject).addLocalUser,
	"tenant": func(x *subject) {
		x.owner = x.newTenant("")
		x.must(x.setBucketPolicy())
		x.addLocalUser()
	},
	"SCIM": func(x *subject) {
		x.user = "pushed"
		x.provision(x.user, "1")
		x.equipUser()
	},
	"SCIM with SSO": func(x *subject) {
		x.user = "pushed"
		x.provision(x.user, "ann")
		x.joinTeam()
		m := &mapped{x.tenant, x.startProvider()}
		m.p.register(x.tenant, "")
		x.query(x.admin, "CreateGroup", "GroupName", "staff")
		x.must(m.change(x.admin, "map", "staff", "sso"))
		x.useRole("sso")
		x.credentials["session"] = m.enter("staff")
		x.signedInAs = x.userIn("sso")
		x.addDerived(x.credentials["session"])
	},
	"LDAP": func(x *subject) {
		x.signInWithLDAP()
		x.addDerived(x.credentials["session"])
		x.addLongTermKey()
	},
	"renamed LDAP": func(x *subject) {
		d := x.signInWithLDAP()
		d.rename("lee", "lea")
		d.replace(groupDN("crew"), "member", userDN("lea"))
		x.credentials["session"] = x.login("lea")
		x.sessionARN = x.stsARN("federated-user/lea")
		x.signedInAs = "lea"
	},
	"SSO": func(x *subject) {
		m := &mapped{x.tenant, x.startProvider()}
		m.p.register(x.tenant, "")
		x.must(m.change(x.admin, "map", "team", "sso"))
		x.useRole("sso")
		x.credentials["session"] = m.enter("team")
		x.user = x.userIn("sso")
		x.group = "team"
		x.addDerived(x.credentials["session"])
	},
	"role": func(x *subject) {
		x.query(x.admin, "CreateRole", "RoleName", "job", "AssumeRolePolicyDocument",
			policyOf(fmt.Sprintf(`{"Effect":"Allow","Principal":{"AWS":%q},"Action":["sts:AssumeRole","sts:TagSession"]}`, x.id)))
		x.useRole("job")
		key := x.createUser("starter", allow("", "sts:*"))
		request := []string{"RoleArn", x.arn("role/job"), "RoleSessionName", "ann"}
		x.credentials["session"] = x.query(key, "AssumeRole", request...).credential()
		request = append(request, "Tags.member.1.Key", "file", "Tags.member.1.Value", "object")
		x.credentials["tagged session"] = x.query(key, "AssumeRole", request...).credential()
	},
	"anonymous": func(x *subject) { x.credentials["request"] = credential{} },
}

func newSubject(s *site, kind string) *subject {
	n := s.newTenant("")
	x := &subject{tenant: n, owner: n, credentials: map[string]credential{}}
	x.query(x.admin, "CreatePolicy", "PolicyName", "base", "PolicyDocument", allow("", "s3:*", "sts:*"))
	x.query(x.admin, "CreatePolicy", "PolicyName", "extra", "PolicyDocument", policyOf(unrelated))
	x.query(x.admin, "CreateGroup", "GroupName", "team")
	subjectKinds[kind](x)
	return x
}

func (x *subject) stsARN(resource string) string {
	return "arn:aws:sts::" + string(x.id) + ":" + resource
}

func (x *subject) bucket() string { return "bucket-" + string(x.owner.id) }

// ownARN returns the ARN of the subject's user, or else of its role.
func (x *subject) ownARN() string {
	if u, ok := x.node.View().User(x.id, x.user); ok {
		return string(u.ARN())
	}
	return x.roleARN()
}

func (x *subject) roleARN() string {
	if x.role == "" {
		return ""
	}
	return x.arn("role/" + x.role)
}

func (x *subject) useRole(name string) {
	x.role = name
	x.sessionARN = x.stsARN("assumed-role/" + name + "/ann")
	x.query(x.admin, "AttachRolePolicy", "RoleName", name, "PolicyArn", x.arn("policy/base"))
}

func (x *subject) joinTeam() {
	x.group = "team"
	x.query(x.admin, "AddUserToGroup", "UserName", x.user, "GroupName", x.group)
}

func (x *subject) addLocalUser() {
	x.user = "ann"
	x.query(x.admin, "CreateUser", "UserName", x.user)
	x.equipUser()
}

func (x *subject) equipUser() {
	x.joinTeam()
	x.query(x.admin, "AttachUserPolicy", "UserName", x.user, "PolicyArn", x.arn("policy/base"))
	key := x.addLongTermKey()
	x.credentials["session"] = x.query(key, "GetSessionToken").credential()
	x.addDerived(key)
}

func (x *subject) addLongTermKey() credential {
	key := x.keyFor(x.user, x.admin)
	x.credentials["key"] = key
	x.credentials["federation token"] = x.query(key, "GetFederationToken", "Name", "guest", "Policy", allow("", "s3:*")).credential()
	return key
}

func (x *subject) addDerived(from credential) {
	x.credentials["service account"] = x.serviceAccount(from)
	if x.owner == x.tenant { // links lead only to the account's own buckets
		x.credentials["link"] = x.link(from)
	}
}

func (x *subject) signInWithLDAP() *directory {
	d := x.startDirectory()
	d.connect(x.tenant, slapdtest.LookupPassword)
	d.addUser("lee")
	d.addGroup(x.tenant, "crew", policyOf(unrelated), "lee")
	x.v1(x.admin, "POST /v1/identity-providers/ldap/attach", fmt.Sprintf(`{"dn":%q,"policy":%q}`, groupDN("crew"), x.arn("policy/base")))
	x.user = "lee"
	x.sessionARN = x.stsARN("federated-user/lee")
	x.credentials["session"] = x.login("lee")
	x.joinTeam()
	return d
}

// unrelated is a statement that decides no download.
const unrelated = `{"Effect":"Allow","Action":"sts:GetCallerIdentity","Resource":"*"}`

func policyOf(statements ...string) string {
	return `{"Version":"2012-10-17","Statement":[` + strings.Join(statements, ",") + `]}`
}

func (x *subject) setManaged(name, document string) response {
	arn := x.arn("policy/" + name)
	old := x.query(x.admin, "GetPolicy", "PolicyArn", arn).text("DefaultVersionId")
	x.query(x.admin, "CreatePolicyVersion", "PolicyArn", arn, "PolicyDocument", document, "SetAsDefault", "true")
	return x.query(x.admin, "DeletePolicyVersion", "PolicyArn", arn, "VersionId", old)
}

func (x *subject) bucketStatement(effect, elements string) string {
	return fmt.Sprintf(`{"Effect":%q,"Action":"s3:GetObject*","Resource":"arn:aws:s3:::%s/*",%s}`, effect, x.bucket(), elements)
}

// setBucketPolicy replaces the bucket's policy. Without statements, the subject's own policies decide.
func (x *subject) setBucketPolicy(statements ...string) response {
	switch {
	case len(statements) > 0:
	case x.owner == x.tenant:
		return x.send(x.admin, sigv4.S3, "DELETE /"+x.bucket()+"?policy", "", "")
	default:
		statements = []string{x.bucketStatement("Allow", fmt.Sprintf(`"Principal":{"AWS":%q}`, x.id))}
	}
	return x.send(x.owner.admin, sigv4.S3, "PUT /"+x.bucket()+"?policy", "application/json", policyOf(statements...))
}

func (x *subject) explain(q v1.Question) string {
	q.Action = "s3:GetObject"
	q.Resource = x.bucket() + "/object"
	body, err := json.Marshal(q)
	x.check(err)
	return decode[v1.Explanation](x.tenant, x.v1(x.admin, "POST /v1/explain", string(body))).Effect
}

func mayRead(access map[string]v1.Reach) bool {
	return access["read"].Reach != "" && access["read"].Reach != "no"
}

// listReaders returns the reach of each row of `doorward access` that can read, by kind and name.
func (x *subject) listReaders() map[string]string {
	rows := map[string]string{}
	for _, p := range decode[v1.Access](x.tenant, x.v1(x.owner.admin, "GET /v1/access?resource="+x.bucket(), "")).Principals {
		if mayRead(p.Access) {
			rows[strings.TrimSpace(p.Kind+" "+p.Name)] = p.Access["read"].Reach
		}
	}
	return rows
}

// review returns for each review tool whether it reports that a credential can read, or may be able to.
func (x *subject) review(c credential) map[string]bool {
	rows := x.listReaders()
	if x.ownARN() == "" {
		return map[string]bool{"access": rows["everyone"] != ""}
	}
	kind, name := "role", x.role
	byName := v1.Question{Role: x.role}
	if x.user != "" {
		kind, name = "user", cmp.Or(x.signedInAs, x.user)
		byName = v1.Question{User: name}
	}
	tools := map[string]bool{"explain by name": x.explain(byName) != "DENY"}
	if c.link == "" {
		tools["explain by key"] = x.explain(v1.Question{AccessKeyID: iam.AccessKeyID(c.id)}) != "DENY"
	}
	if x.owner != x.tenant {
		const other = "other account "
		tools["access"] = rows[other+string(x.id)]+rows[other+x.ownARN()]+rows[other+"*"]+rows["everyone"] != ""
		return tools
	}
	tools["access"] = rows[kind+" "+name] != ""
	tools["access by name"] = false
	for _, b := range decode[v1.OwnBuckets](x.tenant, x.v1(x.admin, "GET /v1/"+kind+"s/"+name+"/buckets", "")).Buckets {
		if b.Bucket == "*" || b.Bucket == x.bucket() { // the bucket's own row comes last
			tools["access by name"] = mayRead(b.Access)
		}
	}
	return tools
}
