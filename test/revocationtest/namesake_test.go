package revocationtest

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	goldap "github.com/go-ldap/ldap/v3"

	"github.com/doorward/doorward/api/ldap"
	"github.com/doorward/doorward/api/ldap/slapdtest"
	"github.com/doorward/doorward/api/ldapsync"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

func TestTheIdentityOfAnEntry(t *testing.T) {
	t.Parallel()
	runOnStaff(t, 4, map[string]func(*staff){
		"a namesake inherits no policy":          namesakeInheritsNoPolicy,
		"a namesake escapes no Deny":             namesakeEscapesNoDeny,
		"a relinked entry keeps its policies":    relinkedEntryKeepsItsPolicies,
		"policies follow a relinked entry":       policiesFollowARelinkedEntry,
		"a new group keeps the policies":         newGroupKeepsThePolicies,
		"an unreadable ID gets no bound policy":  unreadableIDGetsNoBoundPolicy,
		"undoing a relink suspends a leaver":     undoneRelinkSuspendsALeaver,
		"no one relinks herself":                 noOneRelinksHerself,
		"a renamed user keeps her home folder":   renamedUserKeepsHerHomeFolder,
		"a user who gains an ID keeps her keys":  userWhoGainsAnIDKeepsHerKeys,
		"an unknown expiration needs a password": unreadableExpirationNeedsAPassword,
		"a moved leaver gets no new policy":      movedLeaverGetsNoNewPolicy,
		"a deletion names the leaver's buckets":  deletionNamesBuckets,
	})
}

func (f *staff) attachTo(user, name, policy string) response {
	f.tryQuery(f.admin, "CreatePolicy", "PolicyName", name, "PolicyDocument", policy) // it may exist
	return f.tryV1(f.admin, v1.AttachToEntry.Pattern, fmt.Sprintf(`{"dn":%q,"policy":%q}`, userDN(user), f.arn("policy/"+name)))
}

func (f *staff) wantAllowed(want bool, user, action string) {
	f.t.Helper()
	if r := f.tryQuery(f.login(user), action); (r.status == http.StatusOK) != want {
		f.t.Errorf("%s gets %d, want it allowed: %v", action, r.status, want)
	}
}

func (f *staff) wantProblem(text string) {
	f.t.Helper()
	f.checkNow(0)
	if got := f.lastCheck().Problem; !strings.Contains(got, text) || text == "" && got != "" {
		f.t.Errorf("the check has the problem %q, want %q", got, text)
	}
}

func (f *staff) relinkByName(user string) response {
	return f.v1(f.admin, v1.RelinkUsers.Pattern, fmt.Sprintf(`{"user":%q}`, user))
}

func namesakeInheritsNoPolicy(f *staff) {
	ann := f.names[0]
	f.must(f.attachTo(ann, "admin", administrator))
	f.wantAllowed(true, ann, "ListUsers")
	f.reload(ann)
	f.wantProblem("relink or delete user " + ann)
	f.wantAllowed(false, ann, "ListUsers")
	f.wantStatus(f.attachTo(ann, "roles", allow("", "iam:ListRoles")), http.StatusConflict, "relink or delete")

	f.deleteCascading(ann)
	f.wantAllowed(false, ann, "ListUsers")
	f.wantProblem("doorward ldap attach")
	binding := f.must(f.attachTo(ann, "roles", allow("", "iam:ListRoles")))
	f.wantWarning(binding, "were detached: admin")
	f.wantProblem("")
	f.wantAllowed(true, ann, "ListRoles")
	f.wantAllowed(false, ann, "ListUsers")
	f.tryV1(f.admin, "POST /v1/undo", fmt.Sprintf(`{"changes":[%q]}`, binding.request))
	f.wantAllowed(false, ann, "ListUsers")
}

func namesakeEscapesNoDeny(f *staff) {
	f.must(f.attachTo(f.names[0], "deny", strings.Replace(reader, "Allow", "Deny", 1)))
	f.reload(f.names[0])
	f.checkNow(0)
	f.wantStatus(f.tryLogin(f.names[0]), http.StatusForbidden, "AccessDenied")
	f.relinkByName(f.names[0])
	f.wantReads(false, f.login(f.names[0]))
}

func relinkedEntryKeepsItsPolicies(f *staff) {
	f.must(f.attachTo(f.names[0], "admin", administrator))
	f.reload(f.names[0])
	relink := f.relinkByName(f.names[0])
	f.wantProblem("")
	f.wantAllowed(true, f.names[0], "ListUsers")
	f.undo(f.admin, relink)
	f.wantAllowed(false, f.names[0], "ListUsers")
}

func policiesFollowARelinkedEntry(f *staff) {
	ann := f.names[0]
	f.must(f.attachTo(ann, "admin", administrator))
	f.reload(ann)
	relink := f.relinkByName(ann)
	f.d.move(userDN(ann), "uid="+ann, "user,ou=people,"+slapdtest.Base)
	f.wantProblem("")
	f.wantAllowed(true, ann, "ListUsers")
	f.undo(f.admin, relink)
	f.wantProblem("relink or delete user " + ann)
	f.wantStatus(f.tryLogin(ann), http.StatusForbidden, "AccessDenied")
}

func newGroupKeepsThePolicies(f *staff) {
	f.configure(func(c *ldap.Config) { c.UserBase = slapdtest.Base })
	f.d.remove(groupDN(f.group))
	f.d.add(groupDN(f.group), map[string][]string{"objectClass": {"groupOfNames"}, "member": {userDN(f.names[0]), userDN(f.names[1])}})
	f.wantProblem("")
	f.wantReads(true, f.programs[0], f.login(f.names[0]))
}

func unreadableIDGetsNoBoundPolicy(f *staff) {
	name := "solo" + f.group
	f.d.addUser(name)
	f.must(f.attachTo(name, "reader", reader))
	program := f.serviceAccount(f.login(name))
	f.configure(withoutUUIDs)
	f.checkNow(0)
	f.wantStatus(f.tryLogin(name), http.StatusForbidden, "AccessDenied")
	f.wantReads(true, program) // within the lease
}

func undoneRelinkSuspendsALeaver(f *staff) {
	f.d.remove(userDN(f.names[0]))
	f.checkNow(0)
	f.d.addUser(f.names[0])
	f.reload(f.names[1:]...)
	relink := f.v1(f.admin, v1.RelinkUsers.Pattern, `{"all":true}`)
	f.skip(ldapsync.DirectoryLease - time.Hour)
	f.checkNow(0)
	session := f.login(f.names[1])
	f.wantReads(true, session, f.programs[0])

	f.wantStatus(f.v1(f.admin, "POST /v1/undo", fmt.Sprintf(`{"changes":[%q]}`, relink.request)), http.StatusOK, "doorward user disable "+f.names[1])
	f.wantReads(false, session, f.programs[0])
	f.wantHeld(0, 3)
	f.wantReads(false, f.programs[0])
	f.wantReads(true, f.programs[1:]...)
	f.skip(2 * time.Hour)
	f.checkNow(0)
	f.wantReads(false, f.programs...)
	if skipped := f.relink(`{"all":true}`)[0].Skipped; !strings.Contains(skipped, "--suspended-within") {
		f.t.Errorf("the leaver is skipped with %q", skipped)
	}
}

func noOneRelinksHerself(f *staff) {
	f.d.addGroup(f.tenant, "admins"+f.group, administrator, f.names[0])
	f.query(f.admin, "PutRolePolicy", "RoleName", "work", "PolicyName", "p", "PolicyDocument", administrator)
	f.createUser("boss", administrator)
	f.reload(f.names[:2]...)
	f.checkNow(0)
	newcomer := f.login(f.names[0])
	for _, by := range []credential{newcomer, f.assume(newcomer)} {
		for _, body := range []string{`{"all":true}`, fmt.Sprintf(`{"user":%q}`, f.names[0])} {
			f.wantStatus(f.v1(by, v1.RelinkUsers.Pattern, body), http.StatusOK, "cannot relink yourself")
		}
	}
	undo := f.v1(f.admin, "POST /v1/undo", fmt.Sprintf(`{"changes":[%q]}`, f.relinkByName(f.names[0]).request))
	f.wantStatus(f.tryV1(f.login(f.names[0]), "POST /v1/undo", fmt.Sprintf(`{"changes":[%q]}`, undo.request)), http.StatusForbidden, "cannot relink yourself")
	f.wantReads(false, f.programs[0])
	f.wantReads(true, f.programs[1])
}

func renamedUserKeepsHerHomeFolder(f *staff) {
	subject, renamed := f.user(f.names[0]).UUID, "new-"+f.names[0]
	hasHomeFolder := func(c credential) bool {
		s, _ := f.node.View().Session(iam.AccessKeyID(c.id))
		return s.Subject == subject
	}
	f.reload(f.names[0])
	f.checkNow(0)
	relink := f.relinkByName(f.names[0])
	f.check(f.d.ModifyDN(goldap.NewModifyDNRequest(userDN(f.names[0]), "uid="+renamed, true, "")))
	f.d.addGroup(f.tenant, "new"+f.group, reader, renamed)
	session := f.login(renamed)
	program := f.serviceAccount(session)
	f.checkNow(0)
	f.wantReads(true, session, program)
	if !hasHomeFolder(session) || !hasHomeFolder(f.login(renamed)) || f.user(renamed).UUID != subject {
		f.t.Error("the renamed user has another home folder")
	}
	f.undo(f.admin, relink)
	f.wantReads(false, session, program)
	if hasHomeFolder(f.login(renamed)) {
		f.t.Error("the entry keeps the home folder without its link")
	}
}

func userWhoGainsAnIDKeepsHerKeys(f *staff) {
	for _, name := range f.names {
		f.deleteCascading(name)
	}
	f.configure(withoutUUIDs)
	session := f.login(f.names[0])
	program := f.serviceAccount(session)
	f.check(f.checkDirectory())
	if got := f.lastCheck().Unreadable; got != ldapsync.AnyIDAttribute {
		f.t.Errorf("the unreadable attribute is %q", got)
	}
	f.d.replace(userDN(f.names[0]), "ipaUniqueID", "1-"+f.names[0])
	f.check(f.checkDirectory())
	f.check(f.checkDirectory())
	f.wantReads(true, session, program)
	if home := f.v1(f.admin, "GET /v1/users/"+f.names[0], "").text("home_folder"); home == "" || f.lastCheck().Unreadable != "" {
		f.t.Errorf("the home folder is %q after the check %+v", home, f.lastCheck())
	}
	if entry, err := f.directories[f.id].Locate(f.t.Context(), userDN("moved"), "1-"+f.names[0]); entry.DN != userDN(f.names[0]) {
		f.t.Errorf("the ID finds %+v: %v", entry, err)
	}
	f.d.replace(userDN(f.names[0]), "ipaUniqueID", "2-"+f.names[0])
	f.checkNow(0)
	f.wantReads(false, program)
}

func unreadableExpirationNeedsAPassword(f *staff) {
	for _, name := range f.names[:2] {
		f.d.replace(userDN(name), "objectSid", "sid")
		f.d.replace(userDN(name), "userAccountControl", "512")
	}
	f.d.replace(userDN(f.names[0]), "accountExpires", "132000000000000000")
	f.checkNow(0)
	f.d.replace(userDN(f.names[0]), "accountExpires")
	f.checkNow(0)
	f.wantReads(false, f.programs[0])
	f.wantReads(true, f.programs[1:]...)
	if got := f.lastCheck().Unreadable; got != "accountExpires" {
		f.t.Errorf("the unreadable attribute is %q", got)
	}
	f.login(f.names[0])
	f.wantReads(true, f.programs[0])

	others := []string{userDN(f.names[0]), userDN(f.names[2]), userDN(f.names[3])}
	f.d.replace(groupDN(f.group), "member", others...)
	f.checkNow(0)
	f.wantReads(false, f.programs[1])
	f.d.replace(groupDN(f.group), "member", append(others, userDN(f.names[1]))...)
	f.checkNow(0)
	f.wantReads(true, f.programs[1])
}

func movedLeaverGetsNoNewPolicy(f *staff) {
	ann, roles := f.names[0], allow("", "iam:ListRoles")
	f.must(f.attachTo(ann, "admin", administrator))
	f.d.move(userDN(ann), "uid="+ann, "leavers,"+slapdtest.Base)
	f.d.addUser(ann)
	f.checkNow(0)
	f.wantStatus(f.attachTo(ann, "roles", roles), http.StatusConflict, "doorward ldap detach")
	f.v1(f.admin, v1.DetachFromEntry.Pattern, fmt.Sprintf(`{"dn":%q,"policy":%q}`, userDN(ann), f.arn("policy/admin")))
	f.must(f.attachTo(ann, "roles", roles))
	f.wantAllowed(true, ann, "ListRoles")
	f.wantAllowed(false, ann, "ListUsers")
}

func deletionNamesBuckets(f *staff) {
	for name, user := range map[string]string{"hers": f.names[0], "longer": f.names[0] + "e", "others": f.names[1]} {
		bucket := iam.Bucket{Name: name, Account: f.id, Policy: fmt.Sprintf(`{"Version":"2012-10-17","Statement":{"Effect":"Allow",
			"Principal":{"AWS":"arn:aws:sts::%s:federated-user/%s"},"Action":"s3:*","Resource":"arn:aws:s3:::%s/*"}}`, f.id, user, name)}
		_, err := f.node.Propose(f.t.Context(), iam.Envelope{Command: iam.PutBucket{Bucket: bucket}, Time: iam.At(f.now())})
		f.check(err)
	}
	f.wantRejected(f.tryV1(f.admin, "DELETE /v1/users/"+f.names[0]+"?cascade=true", ""), "these buckets grant: hers.")
}
