package revocationtest

import (
	"fmt"
	"net/http"
	"strings"

	"github.com/doorward/doorward/api/ldap"
	"github.com/doorward/doorward/api/ldap/slapdtest"
)

func keepTheirJobsWhenTheyLeaveOneProject(n *tenant, d *directory, ann, _ string) {
	project := "project" + string(n.id)
	d.addGroup(n, project, allow("", "s3:PutObject", "iam:ListUsers"), ann)
	program := n.serviceAccount(n.login(ann))
	job, inRole := n.query(program, "AssumeRole").credential(), n.assume(program)
	n.query(job, "ListUsers")

	d.replace(groupDN(project), "member", slapdtest.LookupDN)
	n.check(n.checkDirectory())
	n.wantReads(true, program, job)
	n.wantReads(false, inRole)
	if r := n.tryQuery(job, "ListUsers"); r.status != http.StatusForbidden {
		n.t.Errorf("the job keeps the permission of the project: %+v", r)
	}
}

func approveAccessRequests(n *tenant, _ *directory, ann, bob string) {
	leader, member := n.login(ann), n.login(bob)
	approvers := func(who string) response {
		return n.tryV1(n.admin, "PUT /v1/approvers", fmt.Sprintf(`{"bucket":"bucket-%s",%s}`, n.id, who))
	}
	approves := func(by credential) bool {
		id := n.v1(member, "POST /v1/access-requests", fmt.Sprintf(`{"resource":"s3://bucket-%s","access":["write"],"reason":"paper"}`, n.id)).text("id")
		isListed := strings.Contains(n.v1(by, "GET /v1/access-requests", "").body, id)
		return n.tryV1(by, "POST /v1/access-requests/"+id+"/approve", "{}").status == http.StatusOK && isListed
	}
	if r := approvers(fmt.Sprintf(`"groups":[%q]`, groupDN("staff"+string(n.id)))); r.status != http.StatusBadRequest {
		n.t.Errorf("an LDAP group became an approver: %+v", r)
	}
	n.query(n.admin, "CreateGroup", "GroupName", "leaders")
	n.must(approvers(`"groups":["leaders"]`))
	if approves(leader) {
		n.t.Error("a user outside the group has approved")
	}
	n.query(n.admin, "AddUserToGroup", "GroupName", "leaders", "UserName", ann)
	if !approves(leader) {
		n.t.Error("a member of the local group cannot approve")
	}
	n.must(approvers(fmt.Sprintf(`"users":[%q,%q]`, ann, bob)))
	if !approves(leader) || approves(member) || approves(n.serviceAccount(leader)) {
		n.t.Error("only the named user's own sign-in must approve the requests of others")
	}
}

func getNoPolicyFromAContainer(n *tenant, d *directory, _, _ string) {
	change := func(verb, dn string) response {
		return n.tryV1(n.admin, "POST /v1/identity-providers/ldap/"+verb, fmt.Sprintf(`{"dn":%q,"policy":"arn:aws:iam::aws:policy/AmazonS3FullAccess"}`, dn))
	}
	staff, container := groupDN("staff"+string(n.id)), "ou=people,"+slapdtest.Base
	n.must(change("attach", staff))
	var err error
	n.directories[n.id], err = ldap.New(ldap.Config{URL: d.url, UserBase: container, Policies: map[string][]string{container: {"AmazonS3FullAccess"}}})
	n.check(err)
	for _, dn := range []string{container, staff} {
		if r := change("attach", dn); r.status != http.StatusBadRequest || !strings.Contains(r.body, "apply to no user") {
			n.t.Errorf("%s: %+v", dn, r)
		}
	}
	n.must(change("detach", staff))
	n.v1(n.admin, "POST /v1/identity-providers/ldap/detach", fmt.Sprintf(`{"dn":%q,"policy":%q}`, staff, n.arn("policy/staff"+string(n.id))))
	if report := n.v1(n.admin, "POST /v1/identity-providers/ldap/check", "{}"); !strings.Contains(report.body, container+" apply to no user") {
		n.t.Errorf("the check does not report the entry of the file: %s", report.body)
	}
}
