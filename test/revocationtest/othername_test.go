package revocationtest

import (
	"fmt"
	"net/http"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
)

// takeName gives an LDAP entry a second name, which a local user has.
func takeName(n *tenant, d *directory, name string) string {
	taken := "taken-" + name
	n.query(n.admin, "CreateUser", "UserName", taken)
	d.replace(userDN(name), "uid", name, taken)
	return taken
}

func (n *tenant) createPolicy(name, document string) string {
	n.query(n.admin, "CreatePolicy", "PolicyName", name, "PolicyDocument", document)
	return n.arn("policy/" + name)
}

func (n *tenant) denyInBucket(principal string) {
	denied := readStatement("Deny", fmt.Sprintf(`"Principal":{"AWS":%q},"Resource":"arn:aws:s3:::bucket-%s/*"`, principal, n.id))
	n.must(n.send(n.admin, sigv4.S3, "PUT /bucket-"+string(n.id)+"?policy", "", policyOf(denied)))
}

func (n *tenant) bothARNs(name string) []string {
	return []string{n.arn("user/ldap/" + name), "arn:aws:sts::" + string(n.id) + ":federated-user/" + name}
}

func areRestrictedUnderATakenName(n *tenant, d *directory, ann, bob string) {
	former := "former-" + ann
	d.addUser(former)
	d.replace(groupDN("staff"+string(n.id)), "member", userDN(ann), userDN(bob), userDN(former))
	n.login(former)
	d.remove(userDN(former))
	n.login(ann)
	taken := takeName(n, d, ann)
	d.replace(userDN(ann), "uid", ann, taken, former)
	sessions, colleague := []credential{n.login(taken), n.login(former)}, n.login(bob)
	n.check(n.checkDirectory())
	n.wantReads(true, sessions...)

	n.query(n.admin, "PutUserPolicy", "UserName", ann, "PolicyName", "p", "PolicyDocument", policyOf(readStatement("Deny", allResources)))
	n.wantReads(false, sessions...)
	n.query(n.admin, "DeleteUserPolicy", "UserName", ann, "PolicyName", "p")
	n.query(n.admin, "PutUserPermissionsBoundary", "UserName", ann, "PermissionsBoundary", n.createPolicy("narrow", policyOf(unrelated)))
	n.wantReads(false, sessions...)
	n.query(n.admin, "DeleteUserPermissionsBoundary", "UserName", ann)
	n.wantReads(true, sessions...)
	for _, arn := range n.bothARNs(ann) {
		n.denyInBucket(arn)
		n.wantReads(false, sessions...)
		n.wantReads(true, colleague)
	}
}

func getNothingUnderATakenName(n *tenant, d *directory, ann, _ string) {
	byName := allow(fmt.Sprintf(`"StringEquals":{"aws:username":%q}`, ann), "iam:ListRoles")
	d.addGroup(n, "named"+string(n.id), byName, ann)
	own := n.login(ann)
	request := n.v1(own, "POST /v1/access-requests", fmt.Sprintf(`{"resource":"s3://bucket-%s-2","access":["read"]}`, n.id)).text("id")
	n.v1(n.root, "PUT /v1/buckets/bucket-"+string(n.id)+"-2", fmt.Sprintf(`{"account":%q}`, n.id))
	n.v1(n.admin, "POST /v1/access-requests/"+request+"/approve", "{}")
	n.query(n.admin, "PutUserPolicy", "UserName", ann, "PolicyName", "p", "PolicyDocument", allow("", "iam:ListGroups"))
	session := n.login(takeName(n, d, ann))
	n.query(own, "ListRoles")
	n.wantStatus(n.tryQuery(session, "ListRoles"), http.StatusForbidden, "AccessDenied")
	n.wantStatus(n.tryQuery(session, "ListGroups"), http.StatusForbidden, "AccessDenied")
	n.v1(n.admin, "POST /v1/identity-providers/ldap/attach", fmt.Sprintf(`{"dn":%q,"policy":%q}`, userDN(ann), n.createPolicy("little", policyOf(unrelated))))
	d.remove(groupDN("staff" + string(n.id)))
	if !n.reads(n.login(ann), n.id+"-2") || n.reads(n.login("taken-"+ann), n.id+"-2") {
		n.t.Error("the approved access must apply only under the user's own name")
	}
}

func loseASessionThatLacksTheirUser(n *tenant, d *directory, ann, _ string) {
	taken := takeName(n, d, ann)
	early := n.login(taken)
	n.check(n.checkDirectory())
	n.wantReads(true, early)
	own, late := n.login(ann), n.login(taken)
	n.check(n.checkDirectory())
	n.wantReads(false, early)
	n.wantReads(true, own, late)
}

func cannotLiftADenyUnderATakenName(n *tenant, d *directory, ann, _ string) {
	until := fmt.Sprintf(`"DateLessThan":{"aws:CurrentTime":%q}`, n.now().Add(30*time.Minute).UTC().Format(time.RFC3339))
	d.addGroup(n, "admins"+string(n.id), allow(until, "*"), ann)
	n.login(ann)
	n.query(n.admin, "CreateGroup", "GroupName", "blocked")
	n.query(n.admin, "PutGroupPolicy", "GroupName", "blocked", "PolicyName", "p", "PolicyDocument", policyOf(readStatement("Deny", allResources)))
	n.query(n.admin, "AddUserToGroup", "UserName", ann, "GroupName", "blocked")
	session := n.login(takeName(n, d, ann))
	n.wantStatus(n.tryQuery(session, "DeleteGroupPolicy", "GroupName", "blocked", "PolicyName", "p"), http.StatusForbidden, "expires at")
}

func areDeniedByTheARNsOfAllNames(n *tenant, d *directory, ann, bob string) {
	alias := bob + " junior" // its first word is a colleague's name
	d.replace(userDN(ann), "uid", ann, alias)
	n.login(alias)
	session, colleague := n.login(ann), n.login(bob)
	all := []credential{session, n.serviceAccount(session), n.query(n.keyFor(ann, n.admin), "GetFederationToken", "Name", "guest", "Policy", reader).credential()}
	n.denyInBucket(n.bothARNs(bob)[1])
	n.wantReads(true, all...)

	later := "later-" + ann
	d.replace(userDN(ann), "uid", ann, alias, later)
	n.login(later)
	for _, arn := range n.bothARNs(later) {
		n.denyInBucket(arn)
		n.wantReads(false, all...)
		n.wantReads(true, colleague)
	}
}

func inheritTheNewestBoundary(n *tenant, d *directory, ann, _ string) {
	older, newer := "b-"+ann, "c-"+ann
	d.replace(userDN(ann), "uid", ann, older, newer)
	for _, name := range []string{older, newer} {
		n.login(name)
		n.pass(time.Second)
	}
	session := n.login(ann)
	all := []credential{session, n.serviceAccount(session)}
	narrow, wide := n.createPolicy("narrow", policyOf(unrelated)), n.createPolicy("wide", reader)
	for _, step := range []struct {
		user, boundary string
		reads          bool
	}{{older, narrow, false}, {newer, wide, true}, {ann, narrow, false}, {newer, narrow, false}, {ann, wide, true}} {
		n.query(n.admin, "PutUserPermissionsBoundary", "UserName", step.user, "PermissionsBoundary", step.boundary)
		n.wantReads(step.reads, all...)
	}
}
