package revocationtest

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	goldap "github.com/go-ldap/ldap/v3"

	"github.com/doorward/doorward/api/ldap/slapdtest"
	"github.com/doorward/doorward/api/ldapsync"
	"github.com/doorward/doorward/iam"
)

func TestAnSSOUserIsDisabledWithoutAServiceAccount(t *testing.T) {
	t.Parallel()
	n := newSite(t).newTenant("")
	provider := n.startProvider()
	provider.register(n, "")
	staff, guest := n.must(provider.signIn(n, "staff", `"staff","guests"`)).credential(), n.must(provider.signIn(n, "guests", `"staff","guests"`)).credential()
	n.wantStatus(n.v1(n.admin, "GET /v1/users/"+n.userIn("staff"), ""), http.StatusOK, n.userIn("guests"))
	n.wantStatus(n.v1(n.admin, "GET /v1/sessions?user="+n.userIn("staff"), ""), http.StatusOK, guest.id)
	n.setStatus(n.userIn("staff"), "Inactive")
	n.wantReads(false, staff, guest)
	for _, role := range []string{"staff", "guests"} {
		n.wantStatus(provider.signIn(n, role, `"staff","guests"`), http.StatusForbidden, "is disabled")
	}

	other := n.newTenant("") // the same subject is another user in another account
	provider.register(other, "")
	other.wantReads(true, n.must(provider.signIn(other, "staff", `"staff"`)).credential())

	n.setStatus(n.userIn("staff"), "Active")
	program := n.serviceAccount(n.must(provider.signIn(n, "guests", `"guests"`)).credential())
	n.v1(n.admin, "DELETE /v1/roles/guests?cascade=true", "")
	n.createRole("guests", provider.trust(n, "guests", ""))
	n.wantReads(false, program)
	n.must(provider.signIn(n, "guests", `"guests"`))
	n.wantReads(true, program)
}

func TestLDAPUsers(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	d := s.startDirectory()
	for name, test := range map[string]func(n *tenant, d *directory, ann, bob string){
		"are disabled without a service account": areDisabledWithoutAServiceAccount,
		"are addressed by any name":              areAddressedByAnyName,
		"are signed out without a record":        areSignedOutWithoutARecord,
		"are denied with their service accounts": areDeniedWithTheirServiceAccounts,
		"are checked one at a time":              areCheckedOneAtATime,
		"lose access with the lease":             loseAccessWithTheLease,
		"keep the Deny of a moved group":         keepTheDenyOfAMovedGroup,
		"stay the same when they are moved":      stayTheSameWhenMoved,
		"sign in again without a change":         signInWithoutAChange,
		"keep their jobs in other projects":      keepTheirJobsWhenTheyLeaveOneProject,
		"approve access requests":                approveAccessRequests,
		"get no policy from a container":         getNoPolicyFromAContainer,
		"are locked":                             areLocked,
		"end when their name is reused":          endWhenTheirNameIsReused,
		"are disabled under all their names":     areDisabledUnderAllTheirNames,
		"are signed out beside a local namesake": areSignedOutBesideALocalNamesake,
		"are restricted under a taken name":      areRestrictedUnderATakenName,
		"get nothing under a taken name":         getNothingUnderATakenName,
		"lose a session that lacks their user":   loseASessionThatLacksTheirUser,
		"cannot lift a Deny under a taken name":  cannotLiftADenyUnderATakenName,
		"are denied by the ARNs of all names":    areDeniedByTheARNsOfAllNames,
		"inherit the newest boundary":            inheritTheNewestBoundary,
	} {
		t.Run(name, func(t *testing.T) {
			defer func(outer testing.TB) { s.t = outer }(s.t)
			s.t = t
			n := s.newTenant("")
			ann, bob := "ann"+string(n.id), "bob"+string(n.id)
			d.connect(n, slapdtest.LookupPassword)
			d.addUser(ann)
			d.addUser(bob)
			d.addGroup(n, "staff"+string(n.id), reader, ann, bob, "jörg k")
			test(n, d, ann, bob)
		})
	}
}

func areDisabledWithoutAServiceAccount(n *tenant, _ *directory, ann, bob string) {
	session, others := n.login(ann), n.login(bob)
	n.setStatus(ann, "Inactive")
	n.check(n.checkDirectory())
	n.wantReads(false, session)
	n.wantReads(true, others)
	n.wantStatus(n.tryLogin(ann), http.StatusForbidden, "is disabled")
	n.setStatus(ann, "Active")
	n.wantReads(true, n.login(ann))
}

func areAddressedByAnyName(n *tenant, d *directory, _, _ string) {
	const name = "jörg k"
	d.addUser(name)
	program := n.serviceAccount(n.login(name))
	n.v1(n.admin, "GET /v1/users/"+url.PathEscape(name), "")
	n.v1(n.admin, "POST /v1/sessions/revoke", fmt.Sprintf(`{"user":%q}`, name))
	n.setStatus(name, "Inactive")
	n.wantReads(false, program)
	n.wantWarning(n.v1(n.admin, "DELETE /v1/users/"+url.PathEscape(name)+"?cascade=true&allow_sign_in=true", ""), "can sign in again")
}

func endWhenTheirNameIsReused(n *tenant, d *directory, ann, _ string) {
	session := n.login(ann)
	role, program := n.assume(session), n.serviceAccount(session)
	d.remove(userDN(ann))
	d.addUser(ann)
	newcomer := n.login(ann)
	n.check(n.checkDirectory())
	n.wantReads(true, newcomer)
	n.wantReads(false, session, role, program)
}

func areDisabledUnderAllTheirNames(n *tenant, d *directory, ann, bob string) {
	alias := "alias-" + ann
	d.replace(userDN(ann), "uid", ann, alias)
	n.login(ann)
	program, others := n.serviceAccount(n.login(alias)), n.serviceAccount(n.login(bob))
	n.setStatus(ann, "Inactive")
	n.wantReads(false, program)
	n.check(n.checkDirectory())
	n.wantReads(false, program)
	n.wantReads(true, others)
	n.setStatus(ann, "Active")
	n.check(n.checkDirectory())
	n.wantReads(true, program)
}

func areSignedOutBesideALocalNamesake(n *tenant, _ *directory, ann, bob string) {
	n.createUser("ann", reader)
	session, others := n.login(ann), n.login(bob)
	role := n.assume(session)
	n.wantWarning(n.v1(n.admin, "PATCH /v1/users/"+ann, `{"status":"Inactive"}`), "An LDAP user")
	n.wantReads(true, session, role)
	n.v1(n.admin, "POST /v1/sessions/revoke", fmt.Sprintf(`{"user":%q}`, ann))
	n.wantReads(false, session, role)
	n.wantReads(true, others)
}

func areSignedOutWithoutARecord(n *tenant, _ *directory, ann, bob string) {
	n.v1(n.root, "PATCH /v1/accounts/"+string(n.id), `{"quotas":{"users":1}}`)
	others, session := n.login(bob), n.login(ann)
	role := n.assume(session)
	n.wantStatus(n.tryV1(n.admin, "GET /v1/users/"+ann, ""), http.StatusNotFound, "NoSuchEntity")
	n.v1(n.admin, "POST /v1/sessions/revoke", fmt.Sprintf(`{"user":%q}`, ann))
	n.wantReads(false, session, role)
	n.wantReads(true, others)
}

func areDeniedWithTheirServiceAccounts(n *tenant, _ *directory, ann, bob string) {
	session := n.login(ann)
	program := n.serviceAccount(session)
	own, link := n.query(program, "AssumeRole").credential(), n.link(session)
	bucket := iam.Bucket{Name: "bucket-" + string(n.id), Account: n.id, Policy: fmt.Sprintf(
		`{"Version":"2012-10-17","Statement":{"Effect":"Deny","Principal":{"AWS":"arn:aws:sts::%s:federated-user/%s"},"Action":"s3:*","Resource":"arn:aws:s3:::bucket-%[1]s/*"}}`, n.id, ann)}
	_, err := n.node.Propose(n.t.Context(), iam.Envelope{Command: iam.PutBucket{Bucket: bucket}, Time: iam.At(n.now())})
	n.check(err)
	n.wantReads(false, session, program, own, link)
	n.wantReads(true, n.serviceAccount(n.login(bob)))
}

func areCheckedOneAtATime(n *tenant, d *directory, ann, bob string) {
	overloaded, leaver := n.serviceAccount(n.login(ann)), n.serviceAccount(n.login(bob))
	d.connectWithTooManyPolicies(n, ann)
	d.remove(userDN(bob))
	n.check(n.checkDirectory())
	n.wantReads(false, overloaded, leaver)
	if check, _ := n.node.View().DirectoryCheck(n.id); check.Completed == 0 || !strings.Contains(check.Problem, ann) {
		n.t.Errorf("the check is recorded as %+v", check)
	}
	d.connect(n, slapdtest.LookupPassword)
	n.check(n.checkDirectory())
	n.wantReads(true, overloaded)
}

// loseAccessWithTheLease has a new leader run each check.
func loseAccessWithTheLease(n *tenant, d *directory, ann, _ string) {
	program := n.serviceAccount(n.login(ann))
	n.check(n.checkDirectory())
	d.connect(n, "wrong")
	for _, works := range []bool{true, false} {
		n.pass(ldapsync.DirectoryLease/2 + time.Minute)
		if n.checkDirectory() == nil {
			n.t.Error("the check of a directory that rejects the lookup account is complete")
		}
		n.wantReads(works, program)
	}
	d.connect(n, slapdtest.LookupPassword)
	n.check(n.checkDirectory())
	n.wantReads(true, program)
}

func (d *directory) move(dn, rdn, below string) {
	d.add("ou=moved-"+below, map[string][]string{"objectClass": {"organizationalUnit"}})
	d.site.check(d.ModifyDN(goldap.NewModifyDNRequest(dn, rdn, true, "ou=moved-"+below)))
}

func keepTheDenyOfAMovedGroup(n *tenant, d *directory, ann, bob string) {
	name := "contractors" + string(n.id)
	d.addGroup(n, name, strings.Replace(allow("", "s3:*"), "Allow", "Deny", 1), ann)
	d.move(groupDN(name), "cn=externals", "group,ou=groups,"+slapdtest.Base)
	n.wantReads(false, n.login(ann))
	n.check(n.checkDirectory())
	n.wantStatus(n.v1(n.admin, "GET /v1/identity-providers", ""), http.StatusOK, "cn=externals,ou=moved-group")
	d.add(groupDN(name), map[string][]string{"objectClass": {"groupOfNames"}, "member": {userDN(bob)}})
	n.wantReads(false, n.login(ann))
	n.wantReads(true, n.login(bob))
}

func stayTheSameWhenMoved(n *tenant, d *directory, ann, _ string) {
	program := n.serviceAccount(n.login(ann))
	n.setStatus(ann, "Inactive")
	d.move(userDN(ann), "uid="+ann, "user,ou=people,"+slapdtest.Base)
	d.replace(groupDN("staff"+string(n.id)), "member", "uid="+ann+",ou=moved-user,ou=people,"+slapdtest.Base)
	n.wantStatus(n.tryLogin(ann), http.StatusForbidden, "is disabled")
	n.setStatus(ann, "Active")
	n.check(n.checkDirectory())
	n.wantReads(true, program)
}

func areLocked(n *tenant, d *directory, ann, _ string) {
	program := n.serviceAccount(n.login(ann))
	for _, row := range []struct {
		attribute, value string
		works            bool
	}{
		{"accountExpires", "9223372036854775807", true}, {"accountExpires", "0", true}, {"accountExpires", "133000000000000000", false},
		{"shadowExpire", "-1", true}, {"shadowExpire", "99999", true}, {"shadowExpire", "1", false},
		{"userAccountControl", "512", true}, {"userAccountControl", "514", false},
	} {
		d.replace(userDN(ann), row.attribute, row.value)
		n.check(n.checkDirectory())
		if n.reads(program, n.id) != row.works {
			n.t.Errorf("with %s %s, the service account works: %v", row.attribute, row.value, !row.works)
		}
		d.replace(userDN(ann), row.attribute)
	}
}

func signInWithoutAChange(n *tenant, _ *directory, ann, _ string) {
	n.login(ann)
	before := n.countChanges()
	n.pass(time.Minute)
	n.login(ann)
	if now := n.countChanges(); now != before || before == 0 {
		n.t.Errorf("the history had %d changes, and now has %d", before, now)
	}
}
