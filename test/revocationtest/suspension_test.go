package revocationtest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/api/ldap"
	"github.com/doorward/doorward/api/ldap/slapdtest"
	"github.com/doorward/doorward/api/ldapsync"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
)

// accessRules make Alice a lookup account that cannot read UUIDs, and Bob one that finds no user.
var accessRules = []string{
	`access to attrs=entryUUID by dn.exact="` + slapdtest.AliceDN + `" none by * read`,
	`access to dn.children="ou=people,` + slapdtest.Base + `" by dn.exact="` + slapdtest.BobDN + `" none by * read`,
	`access to * by * read`,
}

func withoutUUIDs(c *ldap.Config) { c.LookupDN, c.LookupPassword = slapdtest.AliceDN, "alice-secret" }
func withoutUsers(c *ldap.Config) { c.LookupDN, c.LookupPassword = slapdtest.BobDN, "bob-secret" }
func unreachable(c *ldap.Config)  { c.LookupPassword = "expired" }
func repaired(*ldap.Config)       {}

// staff is an account whose LDAP users each have a service account.
type staff struct {
	*tenant
	d        *directory
	group    string
	names    []string
	programs []credential
}

func newStaff(s *site, d *directory, size int) *staff {
	f := &staff{tenant: s.newTenant(""), d: d}
	f.group = "staff" + string(f.id)
	f.configure(repaired)
	for i := range size {
		f.names = append(f.names, fmt.Sprintf("u%d-%s", i, f.id))
		d.addUser(f.names[i])
	}
	d.addGroup(f.tenant, f.group, reader, f.names...)
	for _, name := range f.names {
		f.programs = append(f.programs, f.serviceAccount(f.login(name)))
	}
	f.check(f.checkDirectory())
	return f
}

func (f *staff) configure(change func(*ldap.Config)) {
	c := ldap.Config{
		URL: f.d.url, LookupDN: slapdtest.LookupDN, LookupPassword: slapdtest.LookupPassword, UserBase: "ou=people," + slapdtest.Base, GroupBase: "ou=groups," + slapdtest.Base,
	}
	change(&c)
	client, err := ldap.New(c)
	f.check(err)
	f.directories[f.id] = client
}

// reload gives entries new UUIDs.
func (f *staff) reload(names ...string) {
	for _, name := range names {
		f.d.remove(userDN(name))
		f.d.addUser(name)
	}
}

func decode[T any](n *tenant, r response) (answer T) {
	n.check(json.Unmarshal([]byte(r.body), &answer))
	return answer
}

func (f *staff) checkNow(confirm int) v1.DirectoryReport {
	return decode[v1.DirectoryReport](f.tenant, f.v1(f.admin, v1.CheckDirectory.Pattern, fmt.Sprintf(`{"confirm":%d}`, confirm)))
}

func (f *staff) relink(body string) []v1.RelinkedUser {
	return decode[v1.Relinked](f.tenant, f.v1(f.admin, v1.RelinkUsers.Pattern, body)).Users
}

func (f *staff) wantHeld(confirm, want int) {
	f.t.Helper()
	if report := f.checkNow(confirm); report.Held != want || len(report.HeldUsers) != want {
		f.t.Errorf("the check reports %+v, want %d held back", report, want)
	}
}

func (n *tenant) user(name string) *iam.User {
	u, ok := n.node.View().User(n.id, name)
	if !ok {
		n.t.Fatalf("user %s does not exist", name)
	}
	return u
}

func (n *tenant) wantCause(want iam.Cause, names ...string) {
	n.t.Helper()
	for _, name := range names {
		if u := n.user(name); u.SuspendedFor() != want || (u.SuspendedSince() == 0) != (want == "") {
			n.t.Errorf("%s has the suspension %+v, want the cause %q", name, u.Suspension, want)
		}
	}
}

func (n *tenant) lastCheck() *iam.DirectoryCheck {
	check, _ := n.node.View().DirectoryCheck(n.id)
	return check
}

func TestDirectoryAccidents(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	d := s.startDirectory(accessRules...)
	for name, test := range map[string]func(*staff){
		"a reload is repaired by relinking":      reloadIsRelinked,
		"revoking reaches an unlinked entry":     revokingReachesAnUnlinkedEntry,
		"relinking needs a permission":           relinkingNeedsPermission,
		"undoing a relink ends its access":       relinkIsUndone,
		"a newcomer gets no earlier keys":        newcomerGetsNothing,
		"a disabled user survives a reload":      disabledUserStaysDisabled,
		"an unreadable UUID is unknown":          unreadableUUIDIsUnknown,
		"a hardened directory resumes no one":    hardenedDirectoryResumesNoOne,
		"a mass absence waits for an operator":   massAbsenceWaits,
		"a drip counts as a mass absence":        dripIsHeldBack,
		"disabled accounts are never held back":  layoffAppliesAtOnce,
		"each held-back user has an own lease":   leasesAreSeparate,
		"a node without settings suspends none":  nodeWithoutSettingsWaits,
		"a detached policy can be deleted":       detachedPolicyIsDeleted,
		"a suspension is explained everywhere":   suspensionIsExplained,
		"aliases share a count of wrong guesses": aliasesShareGuesses,
	} {
		t.Run(name, func(t *testing.T) {
			defer func(outer testing.TB) { s.t = outer }(s.t)
			s.t = t
			test(newStaff(s, d, 6))
		})
	}
}

func reloadIsRelinked(f *staff) {
	home := f.v1(f.admin, "GET /v1/users/"+f.names[0], "").text("home_folder")
	f.reload(f.names...)
	interim := f.login(f.names[0])
	f.wantStatus(f.tryV1(interim, "POST /v1/service-accounts", `{}`), http.StatusConflict, "earlier LDAP entry")
	f.wantHeld(0, 6)
	f.wantReads(true, f.programs...)
	f.skip(ldapsync.DirectoryLease + time.Minute)
	f.wantHeld(0, 6)
	f.wantReads(false, f.programs...)

	users := f.relink(`{"all":true,"dry_run":true}`)
	if len(users) != 6 || home == "" || users[0].HomeFolder != home || users[0].InterimHomeFolder == home || len(f.user(f.names[0]).Linked) > 0 {
		f.t.Errorf("the dry run lists %+v for the home folder %q", users, home)
	}
	f.wantReads(false, f.programs...)
	f.relink(`{"all":true}`)
	f.wantReads(true, f.programs...)
	session := f.login(f.names[0])
	if s, _ := f.node.View().Session(iam.AccessKeyID(session.id)); s.Subject != f.user(f.names[0]).UUID || f.v1(f.admin, "GET /v1/users/"+f.names[0], "").text("home_folder") != home {
		f.t.Error("the relinked user has another home folder")
	}
	f.wantHeld(0, 0)
	f.wantReads(true, session, f.serviceAccount(session))
	if check := f.lastCheck(); check.Held+check.Expired+check.Conflicts > 0 {
		f.t.Errorf("the repaired directory has the findings %+v", check)
	}
}

func revokingReachesAnUnlinkedEntry(f *staff) {
	f.reload(f.names[0])
	session := f.login(f.names[0])
	f.wantReads(true, session)
	f.v1(f.admin, "POST /v1/sessions/revoke", fmt.Sprintf(`{"user":%q}`, f.names[0]))
	f.wantReads(false, session)
}

func relinkingNeedsPermission(f *staff) {
	f.reload(f.names[:2]...)
	operator := f.createUser("operator", allow("", "iam:UpdateUser", "iam:AttachUserPolicy"))
	for _, body := range []string{`{"all":true}`, `{"all":true,"dry_run":true}`, fmt.Sprintf(`{"user":%q}`, f.names[0])} {
		f.wantStatus(f.tryV1(operator, v1.RelinkUsers.Pattern, body), http.StatusForbidden, "iam:CreateAccessKey")
	}
	limited := f.createUser("limited", fmt.Sprintf(`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"iam:CreateAccessKey","Resource":"*"},
		{"Effect":"Deny","Action":"iam:CreateAccessKey","Resource":%q}]}`, f.user(f.names[0]).ARN()))
	f.v1(limited, v1.RelinkUsers.Pattern, `{"all":true}`)
	f.checkNow(0)
	f.wantReads(false, f.programs[0])
	f.wantReads(true, f.programs[1])
}

func relinkIsUndone(f *staff) {
	f.reload(f.names[0])
	f.checkNow(0)
	relink := f.v1(f.admin, v1.RelinkUsers.Pattern, fmt.Sprintf(`{"user":%q}`, f.names[0]))
	session := f.login(f.names[0])
	f.wantReads(true, session, f.programs[0])
	f.v1(f.admin, "POST /v1/undo", fmt.Sprintf(`{"changes":[%q]}`, relink.request))
	f.checkNow(0)
	f.wantReads(false, session, f.programs[0])
}

func newcomerGetsNothing(f *staff) {
	f.d.remove(userDN(f.names[0]))
	f.checkNow(0)
	f.skip(ldapsync.DirectoryLease + time.Minute)
	f.d.addUser(f.names[0])
	f.reload(f.names[1])
	newcomer := f.login(f.names[0])
	if users := f.relink(`{"all":true}`); len(users) != 2 || users[0].Skipped == "" || users[0].Suspension == nil || users[1].Skipped != "" {
		f.t.Errorf("relinking all users reports %+v", users)
	}
	f.checkNow(0)
	f.wantReads(false, f.programs[0])
	f.wantReads(true, newcomer, f.programs[1])
	f.wantStatus(f.tryV1(newcomer, "POST /v1/service-accounts/"+f.programs[0].id+"/rotate", ""), http.StatusNotFound, "NoSuchEntity")
	if check := f.lastCheck(); check.Conflicts != 1 || check.Conflict != f.names[0] {
		f.t.Errorf("the check has the findings %+v", check)
	}
	f.wantStatus(f.v1(f.admin, "GET /v1/service-accounts?user="+f.names[0], ""), http.StatusOK, "doorward user delete "+f.names[0])
	f.v1(f.admin, "DELETE /v1/users/"+f.names[0]+"?cascade=true", "")
	f.wantReads(true, f.serviceAccount(f.login(f.names[0])))
}

func disabledUserStaysDisabled(f *staff) {
	f.setStatus(f.names[0], "Inactive")
	f.reload(f.names...)
	f.wantStatus(f.tryLogin(f.names[0]), http.StatusForbidden, "is disabled")
	f.relink(`{"all":true}`)
	f.checkNow(0)
	f.wantStatus(f.tryLogin(f.names[0]), http.StatusForbidden, "is disabled")
	f.wantReads(false, f.programs[0])
	f.wantReads(true, f.programs[1:]...)
}

func unreadableUUIDIsUnknown(f *staff) {
	f.configure(withoutUUIDs)
	f.login(f.names[0])
	if report := f.checkNow(6); report.Suspended > 0 || f.lastCheck().Unreadable == "" || len(f.relink(`{"all":true}`)) > 0 {
		f.t.Errorf("the check reports %+v and records %+v", report, f.lastCheck())
	}
	f.wantReads(true, f.programs...)
	f.skip(ldapsync.DirectoryLease + time.Minute)
	f.checkNow(0)
	f.login(f.names[0])
	f.wantCause(iam.Unconfirmed, f.names...)
	f.configure(repaired)
	f.checkNow(0)
	f.wantReads(true, f.programs...)
}

func hardenedDirectoryResumesNoOne(f *staff) {
	for i, control := range []string{"514", "512"} {
		f.d.replace(userDN(f.names[i]), "objectSid", "sid")
		f.d.replace(userDN(f.names[i]), "userAccountControl", control)
	}
	f.checkNow(0)
	f.d.replace(userDN(f.names[0]), "userAccountControl")
	f.d.replace(userDN(f.names[1]), "userAccountControl")
	f.login(f.names[0])
	f.skip(2 * ldapsync.DirectoryLease)
	f.check(f.checkDirectory())
	f.wantReads(false, f.programs[0])
	f.wantReads(true, f.programs[1:]...)
	if got := f.lastCheck().Unreadable; got != "userAccountControl" {
		f.t.Errorf("the unreadable attribute is %q", got)
	}
}

func massAbsenceWaits(f *staff) {
	session := f.login(f.names[0])
	f.configure(withoutUsers)
	if f.checkDirectory() == nil {
		f.t.Error("the check is complete")
	}
	f.wantHeld(5, 6)
	f.wantReads(true, append(f.programs, session)...)
	f.wantHeld(6, 0)
	f.wantReads(false, append(f.programs, session)...)
	f.wantCause(iam.EntryMissing, f.names...)
	f.configure(repaired)
	f.checkNow(0)
	f.wantReads(true, f.programs...)
	f.wantReads(false, session)
}

func dripIsHeldBack(f *staff) {
	for i, held := range []int{0, 0, 1} {
		f.d.remove(userDN(f.names[i]))
		f.skip(time.Hour)
		f.wantHeld(0, held)
	}
	f.wantReads(false, f.programs[:2]...)
	f.wantReads(true, f.programs[2:]...)
	f.wantHeld(1, 0)
	f.d.remove(userDN(f.names[3])) // the confirmation has reset the count
	f.wantHeld(0, 0)
	f.wantReads(false, f.programs[:4]...)
}

func layoffAppliesAtOnce(f *staff) {
	for i := range 3 {
		f.d.replace(userDN(f.names[i]), "userAccountControl", "514")
		f.d.remove(userDN(f.names[3+i]))
	}
	f.wantHeld(0, 3)
	f.wantReads(false, f.programs[:3]...)
	f.wantCause(iam.EntryDisabled, f.names[:3]...)
}

func leasesAreSeparate(f *staff) {
	for _, name := range f.names[:3] {
		f.d.remove(userDN(name))
	}
	f.skip(ldapsync.DirectoryLease - time.Minute)
	f.wantHeld(0, 3)
	f.wantReads(true, f.programs...)
	f.d.remove(userDN(f.names[3]))
	f.skip(2 * time.Minute)
	f.wantHeld(0, 4)
	f.wantReads(false, f.programs[:3]...)
	f.wantReads(true, f.programs[3:]...)
	f.skip(ldapsync.DirectoryLease)
	f.wantHeld(0, 4)
	f.wantReads(false, f.programs[:4]...)
	f.wantReads(true, f.programs[4:]...)
	f.wantHeld(4, 0)
	if check := f.lastCheck(); check.Held+check.Expired > 0 {
		f.t.Errorf("after the confirmation, the check has the findings %+v", check)
	}
}

func nodeWithoutSettingsWaits(f *staff) {
	f.otherNodes = []string{"other"}
	defer func() { f.otherNodes = nil }()
	f.check(f.api.ReportLDAPSettings(f.t.Context(), "other"))
	isUnchecked := func() bool { return slices.Contains(f.api.UncheckedDirectories(), f.id) }
	wasUnchecked := isUnchecked()
	f.skip(time.Hour)
	if wasUnchecked || !isUnchecked() {
		f.t.Errorf("followers check the directory: %v after a check, and %v an hour later", wasUnchecked, isUnchecked())
	}
	delete(f.directories, f.id)
	if f.checkDirectory() == nil {
		f.t.Error("the check of a node without settings is complete")
	}
	f.wantStatus(f.tryV1(f.admin, v1.CheckDirectory.Pattern, `{"confirm":6}`), http.StatusBadRequest, "lacks the settings")
	f.wantReads(true, f.programs...)

	f.check(f.api.ReportLDAPSettings(f.t.Context(), "other")) // now no node has them
	f.wantHeld(0, 6)
	f.wantHeld(6, 0)
	f.wantCause(iam.DirectoryRemoved, f.names...)
}

func detachedPolicyIsDeleted(f *staff) {
	policy := f.arn("policy/" + f.group)
	f.v1(f.admin, v1.DetachFromEntry.Pattern, fmt.Sprintf(`{"dn":%q,"policy":%q}`, groupDN(f.group), policy))
	f.wantReads(false, f.programs...)
	f.query(f.admin, "DeletePolicy", "PolicyArn", policy)
	f.wantHeld(0, 0)
	f.wantCause(iam.PolicyDetached, f.names...)
	f.d.addGroup(f.tenant, "new"+f.group, reader, f.names...)
	f.checkNow(0)
	f.wantReads(true, f.programs...)
}

func suspensionIsExplained(f *staff) {
	name, program := f.names[0], f.programs[0]
	f.d.replace(userDN(name), "shadowExpire", "1")
	f.checkNow(0)
	const reason = "disabled, locked or expired"
	list := f.v1(f.admin, "GET /v1/service-accounts?user="+name, "")
	if list.text("cause") != "entry-disabled" || list.text("since") == "" || list.text("remedy") == "" {
		f.t.Errorf("the list of service accounts is %s", list.body)
	}
	for _, route := range []string{"GET /v1/users/" + name, "GET /v1/users", "GET /v1/access-keys"} {
		f.wantStatus(f.v1(f.admin, route, ""), http.StatusOK, reason)
	}
	f.wantStatus(f.v1(f.admin, "GET /v1/history?about=user/"+name, ""), http.StatusOK, reason)
	f.wantStatus(f.tryV1(program, "GET /v1/caller", ""), http.StatusForbidden, "is suspended")
	if r := f.tryV1(credential{id: program.id, secret: "wrong"}, "GET /v1/caller", ""); strings.Contains(r.body, name) {
		f.t.Errorf("a wrong secret reveals the user: %s", r.body)
	}
	f.catchUp()
	r, w := httptest.NewRequest("GET", "/bucket-"+string(f.id)+"/object", nil), httptest.NewRecorder()
	f.sign(r, program, sigv4.S3, "")
	f.gateway.ServeHTTP(w, r)
	f.wantStatus(response{status: w.Code, body: w.Body.String()}, http.StatusForbidden, "suspended user")
}

func aliasesShareGuesses(f *staff) {
	aliases := []string{"first@example.org", "second@example.org", "third@example.org"}
	f.d.replace(userDN(f.names[0]), "mail", aliases...)
	f.configure(func(c *ldap.Config) { c.UserFilter = "(|(uid=%s)(mail=%s))" })
	f.login(aliases[2])
	for i := range 10 {
		f.tryQuery(credential{}, "AssumeRoleWithLDAPIdentity", "LDAPUsername", aliases[i%2], "LDAPPassword", "wrong", "ConfigName", string(f.id))
	}
	f.wantStatus(f.tryLogin(aliases[2]), http.StatusForbidden, "Too many wrong passwords")
	f.login(f.names[1])
}

func TestSSOSuspensionsEndWithTheirCause(t *testing.T) {
	t.Parallel()
	n := newSite(t).newTenant("")
	provider := n.startProvider()
	provider.register(n, "")
	program := n.serviceAccount(n.must(provider.signIn(n, "staff", `"staff","guests"`)).credential())
	name, arn := n.userIn("staff"), n.arn("oidc-provider/"+provider.host)
	want := func(cause iam.Cause) {
		t.Helper()
		n.check(n.api.Settle(t.Context()))
		n.wantCause(cause, name)
		n.wantReads(cause == "", program)
	}
	setTrust := func(trust string) response {
		return n.query(n.admin, "UpdateAssumeRolePolicy", "RoleName", "staff", "PolicyDocument", trust)
	}
	mistyped, correct := provider.trust(n, "staf", ""), provider.trust(n, "staff", "")
	for change, count := range map[v1.SuspendingChange]int{
		{Role: "staff"}: 1, {Role: "guests"}: 0, {Provider: iam.ARN(arn)}: 1, {Role: "staff", Trust: mistyped}: 1, {Role: "staff", Trust: correct}: 0,
	} {
		body, _ := json.Marshal(change)
		if got := decode[v1.SuspensionPreview](n, n.v1(n.admin, v1.PreviewSuspensions.Pattern, string(body))); got.Count != count || len(got.ServiceAccounts) != count {
			t.Errorf("the preview of %+v is %+v", change, got)
		}
	}

	n.wantWarning(setTrust(mistyped), program.id)
	want(iam.NotTrusted)
	setTrust(strings.ReplaceAll(correct, ":groups", ":department")) // the stored claims do not decide this
	want(iam.NotTrusted)
	setTrust(correct)
	want("")

	n.wantWarning(n.v1(n.admin, "DELETE /v1/identity-providers/"+url.PathEscape(arn)+"/sign-in", ""), program.id)
	want(iam.ProviderRemoved)
	n.v1(n.admin, "PUT /v1/identity-providers/"+url.PathEscape(arn)+"/sign-in", `{"client_id":"console","addresses":["`+console+`"]}`)
	want("")

	deletion := n.v1(n.admin, "DELETE /v1/roles/staff?cascade=true", "")
	n.wantWarning(deletion, program.id)
	want(iam.RoleDeleted)
	n.v1(n.admin, "POST /v1/undo", fmt.Sprintf(`{"changes":[%q]}`, deletion.request))
	want("")

	setTrust(mistyped)
	want(iam.NotTrusted)
	n.must(provider.signIn(n, "guests", `"guests"`)) // ann leaves the group meanwhile
	setTrust(correct)
	want(iam.NotTrusted)
}

func TestAPersonWhoIsProvisionedAgainSignsIn(t *testing.T) {
	t.Parallel()
	n := newSite(t).newTenant("")
	provider := n.startProvider()
	provider.register(n, "")
	n.deactivate(n.provision("ann", "object-of-ann"))
	n.wantStatus(provider.signIn(n, "staff", `"staff"`), http.StatusForbidden, "disabled")
	n.provision("ann.again", "subject-of-ann")
	n.wantReads(true, n.must(provider.signIn(n, "staff", `"staff"`)).credential())
}

func TestTheLeaderFinishesAnInterruptedDeletion(t *testing.T) {
	t.Parallel()
	n := newSite(t).newTenant("")
	provider := n.startProvider()
	provider.register(n, "")
	ann, bob := n.createUser("ann", reader), n.createUser("bob", reader)
	signIn := n.must(provider.signIn(n, "staff", `"staff"`)).credential()
	role, others := n.assume(ann), n.assume(bob)
	sessions := []credential{role, n.assume(role), signIn, n.assume(signIn)}
	for _, name := range []string{ann.id, n.userIn("staff")} { // without the follow-up steps of the call
		result, err := n.node.Propose(t.Context(), iam.Envelope{Command: iam.DeleteUser{User: n.user(name).Ref(), Cascade: true}, Time: iam.At(n.now())})
		if err != nil || result.Err != nil {
			t.Fatal(err, result.Err)
		}
	}
	later := n.must(provider.signIn(n, "staff", `"staff"`)).credential()
	n.check(n.api.Settle(t.Context()))
	n.wantReads(false, sessions...)
	n.wantReads(true, others, later)
}
