package revocationtest

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/doorward/doorward/iam"
)

func TestUndoKeepsQuarantines(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.pass(-time.Minute) // tombstones have the real time, which must not be behind
	for name, test := range map[string]func(*tenant){
		"of a deleted user":                  ofADeletedUser,
		"of what a session has issued":       ofWhatASessionHasIssued,
		"of a disabled key":                  ofADisabledKey,
		"of an issuer that leaked later":     ofAnIssuerThatLeakedLater,
		"of a key that only a backup has":    ofAKeyInABackup,
		"of a SCIM token":                    ofASCIMToken,
		"but not for a key that was spared":  butNotForASparedKey,
		"but not after a false alarm":        butNotAfterAFalseAlarm,
		"unless the caller can enable a key": unlessTheCallerCanEnable,
	} {
		t.Run(name, func(t *testing.T) {
			defer func(outer testing.TB) { s.t = outer }(s.t)
			s.t = t
			test(s.newTenant(""))
		})
	}
}

func (n *tenant) deleteCascading(user string) response {
	return n.v1(n.admin, "DELETE /v1/users/"+user+"?cascade=true", "")
}

func (n *tenant) wantQuarantined(want bool, all ...credential) {
	n.t.Helper()
	for i, c := range all {
		if k, ok := n.node.View().AccessKey(iam.AccessKeyID(c.id)); !ok || k.Quarantined != want {
			n.t.Errorf("key %d (%s) exists: %v; want it quarantined: %v", i, c.id, ok, want)
		}
	}
	if want {
		n.wantReads(false, all...)
	}
}

func ofADeletedUser(n *tenant) {
	leaked := n.createUser("leaked", administrator)
	program, other := n.serviceAccount(leaked), n.keyFor(leaked.id, n.admin)
	deletion := n.deleteCascading(leaked.id)
	n.quarantine(n.admin, leaked.id, `{}`)
	n.quarantine(n.admin, other.id, `{"dry_run":true}`)
	n.undo(n.admin, deletion)
	n.wantQuarantined(true, leaked, program)
	n.wantReads(true, other)
}

func ofWhatASessionHasIssued(n *tenant) {
	session, bob := n.query(n.createUser("ann", administrator), "AssumeRole").credential(), n.createUser("bob", reader)
	issued := n.keyFor(bob.id, session)
	deletion := n.deleteCascading(bob.id)
	n.quarantine(n.admin, session.id, `{}`)
	n.undo(n.admin, deletion)
	n.wantQuarantined(true, issued)
	n.wantReads(true, bob)
}

func ofADisabledKey(n *tenant) {
	leaked, bob := n.createUser("leaked", administrator), n.createUser("bob", reader)
	issued := n.keyFor(bob.id, leaked)
	disabling := n.query(n.admin, "UpdateAccessKey", "UserName", bob.id, "AccessKeyId", issued.id, "Status", "Inactive")
	n.wantCounts(n.quarantine(n.admin, leaked.id, `{"dry_run":true,"list_only":true}`), "1 ended, 0 unconfirmed, 0 left")
	n.wantCounts(n.quarantine(n.admin, leaked.id, `{}`), "2 ended, 0 unconfirmed, 0 left")
	n.undo(n.admin, disabling)
	n.wantQuarantined(true, issued)
}

func ofAnIssuerThatLeakedLater(n *tenant) {
	leaked := n.createUser("leaked", administrator)
	issued := n.keyFor(leaked.id, leaked)
	falseAlarm := n.v1(n.admin, "POST /v1/access-keys/"+issued.id+"/quarantine", `{}`)
	n.quarantine(n.admin, leaked.id, `{}`)
	n.undo(n.admin, falseAlarm)
	n.wantQuarantined(true, issued)
}

func ofAKeyInABackup(n *tenant) {
	ann, bob := n.createUser("ann", administrator), n.createUser("bob", reader)
	leaked := n.keyFor(ann.id, n.admin)
	issued := n.keyFor(bob.id, leaked)
	backup := n.node.View()
	n.deleteCascading(bob.id)
	_, err := n.node.Propose(n.t.Context(), iam.Envelope{ // as if the history no longer had the deletion
		Command: iam.UpdateAccessKey{Owner: n.user(ann.id).Ref(), Key: iam.AccessKeyID(leaked.id), Quarantine: true}, Time: iam.At(n.now()),
	})
	n.check(err)
	n.query(n.admin, "DeleteAccessKey", "UserName", ann.id, "AccessKeyId", leaked.id)
	n.restoreDeleted(bob.id, backup)
	n.wantQuarantined(true, issued)
	n.wantQuarantined(false, bob)
}

func ofASCIMToken(n *tenant) {
	leaked := n.createUser("leaked", administrator)
	token := n.v1(leaked, "POST /v1/scim/token", "").text("token")
	deletion := n.deleteCascading("scim")
	n.quarantine(n.admin, leaked.id, `{}`)
	n.undo(n.admin, deletion)
	if n.acceptsSCIM(token) {
		n.t.Error("the token works again")
	}
}

func butNotForASparedKey(n *tenant) {
	leaked, bob := n.createUser("leaked", administrator), n.createUser("bob", reader)
	spared := n.keyFor(bob.id, leaked)
	n.quarantine(n.admin, leaked.id, `{}`)
	n.undo(n.admin, n.deleteCascading(bob.id))
	n.wantReads(true, spared)
}

func butNotAfterAFalseAlarm(n *tenant) {
	bob := n.createUser("bob", reader)
	for _, undoesDeletion := range []bool{false, true} {
		key := n.keyFor(bob.id, n.admin)
		program := n.serviceAccount(key)
		changes := fmt.Sprintf("%q", n.v1(n.admin, "POST /v1/access-keys/"+key.id+"/quarantine", `{}`).request)
		deletion := n.query(n.admin, "DeleteAccessKey", "UserName", bob.id, "AccessKeyId", key.id)
		if undoesDeletion {
			changes += fmt.Sprintf(",%q", deletion.request)
		}
		n.v1(n.admin, "POST /v1/undo", `{"enable_secrets":true,"changes":[`+changes+`]}`)
		n.wantReads(true, program)
		n.wantReads(undoesDeletion, key)
	}
}

func unlessTheCallerCanEnable(n *tenant) {
	help := n.createUser("help", allow("", "iam:UpdateUser", "doorward:Read*", "doorward:List*", "doorward:Undo*"))
	for _, status := range []string{"Active", "Inactive"} {
		bob := n.createUser("bob"+status, reader)
		program := n.serviceAccount(bob)
		n.v1(bob, "PATCH /v1/service-accounts/"+program.id, fmt.Sprintf(`{"status":%q}`, status))
		n.v1(n.admin, "DELETE /v1/users/"+bob.id+"/secret-key", "")
		key := n.keyFor(bob.id, n.admin)
		n.query(n.admin, "UpdateAccessKey", "UserName", bob.id, "AccessKeyId", key.id, "Status", status)
		for id, permission := range map[string]string{key.id: "iam:UpdateAccessKey", bob.id: "doorward:UpdateServiceAccount"} {
			call := n.v1(help, "POST /v1/access-keys/"+id+"/quarantine", `{"other_users":true}`)
			n.wantStatus(n.tryV1(help, "POST /v1/undo", fmt.Sprintf(`{"changes":[%q]}`, call.request)), http.StatusForbidden, permission)
			n.undo(n.admin, call)
		}
		n.wantQuarantined(false, key, program)
		n.wantReads(status == "Active", key, program)
	}
}

func TestUndoingASuspensionLeavesAUserDisabled(t *testing.T) {
	t.Parallel()
	n := newSite(t).newTenant("")
	provider := n.startProvider()
	provider.register(n, "")
	program := n.serviceAccount(n.must(provider.signInAs(n, "ann", "staff")).credential())
	ann := n.userIn("staff")
	deletion := n.v1(n.admin, "DELETE /v1/roles/staff?cascade=true", "")
	n.setStatus(ann, "Inactive")
	n.undo(n.admin, deletion)
	n.wantReads(false, program)
	n.setStatus(ann, "Active")
	n.wantReads(true, program)
}
