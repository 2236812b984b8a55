package revocationtest

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/api/ldap/slapdtest"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

func TestAStolenLDAPPassword(t *testing.T) {
	t.Parallel()
	runOnStaff(t, 2, map[string]func(*staff){
		"is limited by since":                     isLimitedBySince,
		"reaches the keys of other users":         reachesTheKeysOfOtherUsers,
		"reaches what an earlier release issued":  reachesUntracedServiceAccounts,
		"reaches every name of the entry":         reachesEveryName,
		"needs the permission to disable":         needsThePermissionToDisable,
		"leaves its meaning to the name of a key": leavesItsMeaningToAKey,
		"outlasts the undo of a wider one":        outlastsAWiderQuarantine,
		"covers a deleted, quarantined key":       coversADeletedQuarantinedKey,
		"reviews the sign-ins that have ended":    reviewsEndedSignIns,
		"spares a namesake in another tenant":     sparesAnotherTenant,
	})
}

// runOnStaff runs each test in an account of its own.
func runOnStaff(t *testing.T, size int, tests map[string]func(*staff)) {
	s := newSite(t)
	d := s.startDirectory(accessRules...)
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			defer func(outer testing.TB) { s.t = outer }(s.t)
			s.t = t
			test(newStaff(s, d, size))
		})
	}
}

func isLimitedBySince(f *staff) {
	earlier := f.login(f.names[0])
	rotated, since := f.serviceAccount(earlier), f.sinceNow()
	intruder := f.login(f.names[0])
	rotated = f.v1(intruder, "POST /v1/service-accounts/"+rotated.id+"/rotate", "").credential()
	program, link, role := f.serviceAccount(intruder), f.link(intruder), f.assume(intruder)
	f.wantCounts(f.quarantine(f.admin, f.names[0], `{"dry_run":true,`+since+`}`), "5 ended, 0 unconfirmed, 0 left")
	f.wantReads(true, intruder, program)

	call := f.v1(f.admin, "POST /v1/access-keys/"+f.names[0]+"/quarantine", `{`+since+`}`)
	f.wantStatus(call, http.StatusOK, "that still work: 2.")
	f.wantReads(false, intruder, program, rotated, link, role)
	f.wantReads(true, earlier, f.programs[0], f.programs[1], f.login(f.names[0]))
	f.wantStatus(f.tryV1(f.admin, "PATCH /v1/service-accounts/"+f.programs[0].id, `{"status":"Inactive"}`), http.StatusForbidden, "manage_service_accounts")
	f.undo(f.admin, call)
	f.wantReads(true, program, link)
}

func reachesTheKeysOfOtherUsers(f *staff) {
	f.d.addGroup(f.tenant, "admins"+f.group, administrator, f.names...)
	bob, intruder := f.createUser("bob", reader), f.login(f.names[0])
	issued, unrelated := f.keyFor(bob.id, intruder), f.keyFor(bob.id, f.login(f.names[1]))
	f.v1(intruder, "DELETE /v1/caller/session", "")
	result := f.quarantine(f.admin, f.names[0], `{"review":true}`)
	f.wantCounts(result, "2 ended, 1 unconfirmed, 0 left")
	created := slices.DeleteFunc(result.Review.Changes, func(r v1.AccountRecord) bool { return r.Action != "CreateAccessKey" })
	if len(created) != 1 || !slices.Contains(result.Review.Keys, iam.AccessKeyID(intruder.id)) {
		f.t.Errorf("the review has the keys %v and the new keys %+v", result.Review.Keys, created)
	}
	f.quarantine(f.admin, f.names[0], `{"other_users":true}`)
	f.wantReads(false, issued)
	f.wantReads(true, bob, unrelated)
}

// eraseSignIn gives a key the ancestry that release 0.14 recorded, with a sign-in that has expired.
func (n *tenant) eraseSignIn(c credential, owner string) {
	stored, _ := n.node.View().AccessKey(iam.AccessKeyID(c.id))
	k := *stored
	k.Ancestry = &iam.Ancestry{Issuers: []iam.Issuer{{Account: n.id, Key: "ASIAEXPIRED", At: k.Created}}}
	restore := iam.Restore{Records: []iam.Restored{{Change: iam.Change{AccessKey: &k}, Owner: n.user(owner).ID}}}
	if result, err := n.node.Propose(n.t.Context(), iam.Envelope{Command: restore, Time: iam.At(n.now())}); err != nil || result.Err != nil {
		n.t.Fatal(err, result.Err)
	}
}

func reachesUntracedServiceAccounts(f *staff) {
	bob := f.createUser("bob", reader)
	f.eraseSignIn(bob, bob.id)
	f.eraseSignIn(f.programs[0], f.names[0])
	f.eraseSignIn(f.programs[1], f.names[1])
	role := f.assume(f.programs[0])
	if notes := fmt.Sprint(f.quarantine(f.admin, f.names[0], `{"other_users":true}`).Notes); !strings.Contains(notes, "1 access keys come from sign-ins") {
		f.t.Errorf("the notes are %s", notes)
	}
	f.wantReads(false, f.programs[0], role)
	f.wantReads(true, f.programs[1], bob)

	deletion := f.deleteCascading(f.names[1])
	f.quarantine(f.admin, f.names[1], `{}`)
	f.undo(f.admin, deletion)
	f.wantQuarantined(true, f.programs[1])
}

func reachesEveryName(f *staff) {
	f.d.replace(userDN(f.names[0]), "uid", f.names[0], "jörg k")
	session := f.login("jörg k")
	f.quarantine(f.admin, "j%C3%B6rg%20k", `{}`)
	f.wantReads(false, session, f.programs[0])
}

func needsThePermissionToDisable(f *staff) {
	help := f.createUser("help", fmt.Sprintf(`{"Version":"2012-10-17","Statement":{"Effect":"Allow","Action":"iam:UpdateUser","Resource":%q}}`, f.user(f.names[0]).ARN()))
	stranger := f.newTenant("").createUser("eve", administrator)
	for _, options := range []string{`{}`, `{"sign_ins":true}`} {
		known, unknown := f.tryV1(help, "POST /v1/access-keys/"+f.names[1]+"/quarantine", options), f.tryV1(help, "POST /v1/access-keys/unknown/quarantine", options)
		f.wantStatus(known, http.StatusForbidden, unknown.text("message"))
		f.wantStatus(f.tryV1(stranger, "POST /v1/access-keys/"+f.names[1]+"/quarantine", options), http.StatusNotFound, "There is no")
	}
	f.quarantine(help, f.names[0], `{}`)
	f.wantReads(false, f.programs[0])
	f.wantReads(true, f.programs[1])
}

func leavesItsMeaningToAKey(f *staff) {
	local := f.createUser("ann", reader)
	f.d.addUser(local.id)
	f.d.replace(groupDN(f.group), "member", userDN(local.id))
	session := f.login(local.id)
	role := f.assume(session)
	f.quarantine(f.admin, local.id, `{"sign_ins":true}`)
	f.wantReads(false, session, role)
	f.wantReads(true, local)

	session = f.login(local.id)
	f.wantStatus(f.v1(f.admin, "POST /v1/access-keys/"+local.id+"/quarantine", `{}`), http.StatusOK, local.id+" --sign-ins")
	f.wantReads(false, local)
	f.wantReads(true, session)
}

func outlastsAWiderQuarantine(f *staff) {
	route, since := "POST /v1/access-keys/"+f.names[0]+"/quarantine", f.sinceNow()
	intruder := f.serviceAccount(f.login(f.names[0]))
	wide := f.v1(f.admin, route, `{}`)
	narrow := f.v1(f.admin, route, `{`+since+`}`)
	f.wantStatus(narrow, http.StatusOK, narrow.request+", in one command")
	f.undo(f.admin, wide)
	f.wantReads(true, f.programs[0])
	f.wantReads(false, intruder)
	f.v1(f.admin, "POST /v1/undo", fmt.Sprintf(`{"changes":[%q,%q]}`, wide.request, narrow.request))
	f.wantReads(true, f.programs[0], intruder)
}

func coversADeletedQuarantinedKey(f *staff) {
	route, since := "POST /v1/access-keys/"+f.names[0]+"/quarantine", f.sinceNow()
	intruder := f.serviceAccount(f.login(f.names[0]))
	wide := f.v1(f.admin, route, `{}`)
	deletion := f.deleteCascading(f.names[0])
	f.v1(f.admin, route, `{`+since+`}`)
	f.v1(f.admin, "POST /v1/undo", fmt.Sprintf(`{"changes":[%q,%q]}`, wide.request, deletion.request))
	f.wantReads(true, f.programs[0])
	f.wantReads(false, intruder)
}

// wantReviewed has both sign-ins create a group and end. The review of the user must have only the intruder's group.
func (n *tenant) wantReviewed(user, since string, intruder, colleague credential) {
	change := n.query(intruder, "CreateGroup", "GroupName", "intruders")
	n.query(colleague, "CreateGroup", "GroupName", "colleagues")
	n.v1(intruder, "DELETE /v1/caller/session", "")
	n.v1(colleague, "DELETE /v1/caller/session", "")
	review := n.quarantine(n.admin, user, `{"review":true,`+since+`}`).Review
	created := slices.DeleteFunc(review.Changes, func(r v1.AccountRecord) bool { return r.Action != "CreateGroup" })
	if len(created) != 1 || created[0].Request != change.request || len(review.Missing) > 0 {
		n.t.Errorf("the review has the new groups %+v, and lacks %q", created, review.Missing)
	}
}

func reviewsEndedSignIns(f *staff) {
	f.d.addGroup(f.tenant, "admins"+f.group, administrator, f.names...)
	f.wantReviewed(f.names[0], f.sinceNow(), f.login(f.names[0]), f.login(f.names[1]))
}

func TestAReviewHasTheEndedSignInsOfAnSSOUser(t *testing.T) {
	t.Parallel()
	n := newSite(t).newTenant("")
	provider, since := n.startProvider(), n.sinceNow()
	provider.register(n, "")
	n.query(n.admin, "PutRolePolicy", "RoleName", "staff", "PolicyName", "all", "PolicyDocument", administrator)
	intruder := n.must(provider.signInAs(n, "ann", "staff")).credential()
	ann := n.userIn("staff")
	n.wantReviewed(ann, since, intruder, n.must(provider.signInAs(n, "bob", "staff")).credential())
}

func sparesAnotherTenant(f *staff) {
	other := f.newTenant("")
	f.d.connect(other, slapdtest.LookupPassword)
	f.d.addGroup(other, "other"+f.group, reader, f.names[0])
	session := other.login(f.names[0])
	program := other.serviceAccount(session)
	f.wantCounts(f.quarantine(f.admin, f.names[0], `{"other_users":true}`), "2 ended, 0 unconfirmed, 0 left")
	f.wantReads(false, f.programs[0])
	other.wantReads(true, session, program)
}

func TestAStolenSSOPassword(t *testing.T) {
	t.Parallel()
	n := newSite(t).newTenant("")
	provider := n.startProvider()
	provider.register(n, "")
	others := n.must(provider.signInAs(n, "bob", "staff")).credential()
	n.must(provider.signInAs(n, "ann", "staff"))
	n.wantStatus(n.tryV1(n.admin, "POST /v1/access-keys/ann/quarantine", `{}`), http.StatusNotFound, "quarantine "+n.userIn("staff"))
	n.provision("ann@example.org", "ann")
	for _, name := range []string{n.userIn("staff"), "ann@example.org"} {
		session := n.must(provider.signInAs(n, "ann", "guests")).credential()
		program, role := n.serviceAccount(session), n.assume(session)
		n.quarantine(n.admin, name, `{}`)
		n.wantReads(false, session, program, role)
		n.wantReads(true, others)
	}
}

// sinceNow returns the option that spares everything that was issued so far.
func (s *site) sinceNow() string {
	s.pass(time.Minute)
	return fmt.Sprintf(`"since":%q`, s.now().UTC().Format(time.RFC3339))
}
