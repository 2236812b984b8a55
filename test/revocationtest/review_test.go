package revocationtest

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"strings"
	"testing"
	"time"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
)

func TestAccessListsOnlyTheOutsidersThatAPolicyAdmits(t *testing.T) {
	t.Parallel()
	x := newSubject(newSite(t), "role")
	other := string(x.newTenant("").id)
	when := func(operator, key, value string) string {
		return fmt.Sprintf(`,"Condition":{%q:{%q:%q}}`, operator, key, value)
	}
	for elements, want := range map[string]map[string]string{
		everyone: nil,
		everyone + when("IpAddress", "aws:SourceIp", "10.0.0.0/8"):                                              nil,
		everyone + when("StringEquals", "aws:PrincipalAccount", string(x.id)):                                   nil,
		everyone + when("StringEquals", "aws:PrincipalAccount", other):                                          {"other account " + other: "all"},
		everyone + when("StringEquals", "aws:PrincipalTag/team", "red"):                                         {"other account *": "conditional"},
		`"Principal":{"AWS":"` + other + `"}` + when("ArnLike", "aws:PrincipalArn", "arn:aws:iam::*:user/etl*"): {"other account " + other: "conditional"},
		`"Principal":{"AWS":"` + x.sessionARN + `"}`:                                                            {"session " + x.sessionARN: "all"},
	} {
		x.must(x.setBucketPolicy(x.bucketStatement("Allow", elements)))
		got := x.listReaders()
		maps.DeleteFunc(got, func(row, _ string) bool {
			return !strings.HasPrefix(row, "other ") && !strings.HasPrefix(row, "session ")
		})
		if !maps.Equal(got, want) {
			t.Errorf("%s: %v, want %v", elements, got, want)
		}
	}
	x.query(x.admin, "DeleteRolePolicy", "RoleName", "work", "PolicyName", "p")
	x.must(x.setBucketPolicy(x.bucketStatement("Allow", `"Principal":{"AWS":"`+x.sessionARN+`"}`)))
	if x.listReaders()["role work"] != "" || x.explain(v1.Question{Role: "work"}) != "DENY" {
		t.Error("a role has the access of another role's session")
	}
}

func TestAccessListsAnExcludedBucketAsInaccessible(t *testing.T) {
	t.Parallel()
	x := newSubject(newSite(t), "local")
	x.setManaged("base", policyOf(readStatement("Allow", `"NotResource":"arn:aws:s3:::secret/*"`)))
	got := map[string]bool{}
	for _, b := range decode[v1.OwnBuckets](x.tenant, x.v1(x.admin, "GET /v1/users/ann/buckets", "")).Buckets {
		got[b.Bucket] = mayRead(b.Access)
	}
	if !maps.Equal(got, map[string]bool{"*": true, "secret": false}) {
		t.Errorf("the readable buckets are %v", got)
	}
}

func TestExplainGuardsGroupsAndSuppliedPolicies(t *testing.T) {
	t.Parallel()
	x := newSubject(newSite(t), "local")
	for fields, want := range map[string]string{
		`"group":"team"`:              "AccessDenied",
		`"group":"absent"`:            "AccessDenied",
		`"group":"team","user":"ann"`: "InvalidParameterCombination",
		fmt.Sprintf(`"access_key_id":%q,"policies":[%q]`, x.credentials["service account"].id, reader): "InvalidParameterCombination",
	} {
		if r := x.tryV1(x.credentials["key"], "POST /v1/explain", `{"action":"s3:GetObject","resource":"*",`+fields+`}`); r.text("code") != want {
			t.Errorf("%s: %s, want %s", fields, r.body, want)
		}
	}
}

func TestAGrantToAnLDAPUserNamesItsReach(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	for _, kind := range []string{"LDAP", "local"} {
		x := newSubject(s, kind)
		for i, r := range []response{
			x.v1(x.admin, "POST /v1/grants", fmt.Sprintf(`{"user":%q,"bucket":%q,"access":["read"]}`, x.user, x.bucket())),
			x.query(x.admin, "PutUserPolicy", "UserName", x.user, "PolicyName", "p", "PolicyDocument", reader),
			x.query(x.admin, "AddUserToGroup", "UserName", x.user, "GroupName", x.group),
		} {
			if strings.Contains(r.warning, "service accounts") != (kind == "LDAP") {
				t.Errorf("%s, call %d: the warning is %q", kind, i, r.warning)
			}
		}
	}
}

func TestATemporaryLDAPAdministratorCannotLiftHerDeny(t *testing.T) {
	t.Parallel()
	x := newSubject(newSite(t), "LDAP")
	session, deny := x.credentials["session"], policyOf(readStatement("Deny", allResources))
	x.setManaged("base", allow(fmt.Sprintf(`"DateLessThan":{"aws:CurrentTime":%q}`, x.now().Add(30*time.Minute).UTC().Format(time.RFC3339)), "*"))
	x.setManaged("extra", deny)
	x.query(x.admin, "AttachGroupPolicy", "GroupName", "team", "PolicyArn", x.arn("policy/extra"))
	x.query(x.admin, "PutGroupPolicy", "GroupName", "team", "PolicyName", "p", "PolicyDocument", deny)
	x.query(x.admin, "PutUserPolicy", "UserName", "lee", "PolicyName", "p", "PolicyDocument", deny)
	x.query(x.admin, "PutUserPermissionsBoundary", "UserName", "lee", "PermissionsBoundary", x.arn("policy/base"))
	x.must(x.setBucketPolicy(x.bucketStatement("Deny", `"Principal":{"AWS":"`+x.ownARN()+`"}`)))
	for i, r := range []response{
		x.tryQuery(session, "DeleteGroupPolicy", "GroupName", "team", "PolicyName", "p"),
		x.tryQuery(session, "CreatePolicyVersion", "PolicyArn", x.arn("policy/extra"), "PolicyDocument", reader, "SetAsDefault", "true"),
		x.tryQuery(session, "DetachGroupPolicy", "GroupName", "team", "PolicyArn", x.arn("policy/extra")),
		x.tryQuery(session, "PutGroupPolicy", "GroupName", "team", "PolicyName", "more", "PolicyDocument", administrator),
		x.tryQuery(session, "RemoveUserFromGroup", "GroupName", "team", "UserName", "lee"),
		x.tryQuery(session, "DeleteUserPolicy", "UserName", "lee", "PolicyName", "p"),
		x.tryQuery(session, "DeleteUserPermissionsBoundary", "UserName", "lee"),
		x.send(session, sigv4.S3, "DELETE /"+x.bucket()+"?policy", "", ""),
		x.tryV1(session, "DELETE /v1/users/lee?cascade=true", ""),
	} {
		if r.status != http.StatusForbidden || !strings.Contains(r.body, "expires at") {
			t.Errorf("call %d: %d %s", i, r.status, r.body)
		}
	}
	x.wantReads(false, session)
	x.query(session, "CreateGroup", "GroupName", "others")
	x.query(session, "PutGroupPolicy", "GroupName", "others", "PolicyName", "p", "PolicyDocument", reader)
}

func TestAccessLeavesAnotherAccountsBucketOpen(t *testing.T) {
	t.Parallel()
	x := newSubject(newSite(t), "local")
	x.setManaged("base", reader)
	for _, name := range []string{"bucket-" + string(x.newTenant("").id), "absent"} {
		all := decode[v1.Access](x.tenant, x.v1(x.admin, "GET /v1/access?kind=user&search=ann&resource=s3://"+name, "")).Principals
		if len(all) != 1 || all[0].Access["read"].Reach != "conditional" {
			t.Errorf("%s: %+v", name, all)
		}
	}
}

func TestExplainLeavesTheMappedGroupsOfARoleOpen(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	m := newMapped(s, s.startProvider())
	for resource, want := range map[string]string{"bucket-" + string(m.id) + "/a": "NEED", "bucket-" + string(m.id): "DENY"} {
		question := fmt.Sprintf(`{"role":"sso","action":"s3:GetObject","resource":"arn:aws:s3:::%s"}`, resource)
		if got := decode[v1.Explanation](m.tenant, m.v1(m.admin, "POST /v1/explain", question)).Effect; got != want {
			t.Errorf("%s: %s, want %s", resource, got, want)
		}
	}
}

func TestATemporaryLDAPAdministratorCannotExtendARoleThatSheCanAssume(t *testing.T) {
	t.Parallel()
	x := newSubject(newSite(t), "LDAP")
	session := x.credentials["session"]
	x.setManaged("base", allow(fmt.Sprintf(`"DateLessThan":{"aws:CurrentTime":%q}`, x.now().Add(30*time.Minute).UTC().Format(time.RFC3339)), "*"))
	const trust = `{"Version":"2012-10-17","Statement":{"Effect":"Allow","Action":"sts:AssumeRole","Principal":{"AWS":%q}}}`
	for role, principal := range map[string]string{"session": "arn:aws:sts::" + string(x.id) + ":federated-user/lee", "key": x.ownARN(), "account": x.arn("root")} {
		x.query(x.admin, "CreateRole", "RoleName", role, "AssumeRolePolicyDocument", fmt.Sprintf(trust, principal))
		x.query(cmp.Or(x.credentials[role], session), "AssumeRole", "RoleArn", x.arn("role/"+role), "RoleSessionName", "test")
		// The account's role needs a permission, which expires.
		r := x.tryQuery(session, "PutRolePolicy", "RoleName", role, "PolicyName", "more", "PolicyDocument", administrator)
		if isDenied := strings.Contains(r.body, "expires at"); isDenied != (role != "account") || isDenied == (r.status == http.StatusOK) {
			t.Errorf("the role that trusts %s: %d %s", principal, r.status, r.body)
		}
	}
}
