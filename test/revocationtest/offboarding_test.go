package revocationtest

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

func TestADeletedRoleDoesNotBlockOffboarding(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	provider := s.startProvider()
	for _, offboard := range []func(*tenant){
		func(n *tenant) { n.deactivate(n.provision("ann", "subject-of-ann")) },
		func(n *tenant) { n.setStatus(n.userIn("staff"), "Inactive") },
	} {
		n := s.newTenant("")
		provider.register(n, "")
		former := n.serviceAccount(n.must(provider.signIn(n, "guests", `"staff","guests"`)).credential())
		deletion := n.v1(n.admin, "DELETE /v1/roles/guests?cascade=true", "")
		session := n.must(provider.signIn(n, "staff", `"staff","guests"`)).credential()
		program := n.serviceAccount(session)
		offboard(n)
		n.wantReads(false, former, session, program)
		n.undo(n.admin, deletion)
		n.wantReads(false, former)
		n.check(n.api.Settle(t.Context()))
		n.wantReads(false, former, session, program)
	}
}

// The deletion of a role suspends its users, but not a disabled one, who is active once enabled.
func TestAnActiveUserOfADeletedRoleDoesNotBlockOffboarding(t *testing.T) {
	t.Parallel()
	for name, offboard := range map[string]func(*tenant){
		"SCIM deactivates the user":          func(n *tenant) { n.deactivate(n.provision("ann", "ann")) },
		"SCIM deletes the user":              func(n *tenant) { n.scim("DELETE "+n.provision("ann", "ann"), "") },
		"an administrator disables the user": func(n *tenant) { n.setStatus(n.userIn("staff"), "Inactive") },
	} {
		t.Run(name, func(t *testing.T) {
			n := newSite(t).newTenant("")
			provider := n.startProvider()
			provider.register(n, "")
			former := n.serviceAccount(n.must(provider.signInAs(n, "ann", "guests")).credential())
			guest := n.userIn("guests")
			n.setStatus(guest, "Inactive")
			deletion := n.v1(n.admin, "DELETE /v1/roles/guests?cascade=true", "")
			n.setStatus(guest, "Active")
			program := n.serviceAccount(n.must(provider.signInAs(n, "ann", "staff")).credential())
			n.wantReads(true, program)

			offboard(n)
			n.wantReads(false, former, program)
			n.undo(n.admin, deletion)
			n.wantReads(false, former, program)
		})
	}
}

func TestUndoRestoresNoAccessOfALeaver(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.pass(-time.Minute) // tombstones have the real time, which must not be behind
	provider := s.startProvider()
	for _, offboard := range []func(*tenant){
		func(n *tenant) { n.deactivate(n.provision("ann", "ann")) },
		func(n *tenant) { n.scim("DELETE "+n.provision("ann", "ann"), "") },
	} {
		n := s.newTenant("")
		provider.register(n, "")
		program := n.serviceAccount(n.must(provider.signInAs(n, "ann", "staff")).credential())
		deletion := n.v1(n.admin, "DELETE /v1/users/"+n.userIn("staff")+"?cascade=true", "")
		offboard(n)
		n.undo(n.admin, deletion)
		n.wantReads(false, program)
	}
}

// Offboarding does not write the keys that are already disabled, so the history has no later change of them.
func TestUndoEnablesNoKeyFromBeforeAnOffboarding(t *testing.T) {
	t.Parallel()
	n := newSite(t).newTenant("")
	provider := n.startProvider()
	provider.register(n, "")
	for name, hasLeft := range map[string]bool{"ann": true, "bob": false} {
		path := n.provision(name, name)
		n.query(n.admin, "PutUserPolicy", "UserName", name, "PolicyName", "p", "PolicyDocument", allow("", "s3:*"))
		key := n.keyFor(name, n.admin)
		session := n.must(provider.signInAs(n, name, "staff")).credential()
		program := n.serviceAccount(session)
		disabling := n.query(n.admin, "UpdateAccessKey", "UserName", name, "AccessKeyId", key.id, "Status", "Inactive")
		quarantine := n.v1(n.admin, "POST /v1/access-keys/"+session.id+"/quarantine", `{}`)
		if !hasLeft {
			path = n.provision("colleague", "colleague")
		}
		n.deactivate(path)
		n.scim("PATCH "+path, `{"Operations":[{"op":"replace","path":"active","value":true}]}`)
		n.must(provider.signInAs(n, name, "staff"))

		n.undo(n.admin, disabling)
		n.undo(n.admin, quarantine)
		n.wantReads(!hasLeft, key, program)
	}
}

// unchangeableServiceAccount returns a service account whose policy exceeds a limit that was lowered later.
func (n *tenant) unchangeableServiceAccount(by credential) credential {
	policy := allow(`"StringNotEquals":{"aws:UserAgent":"`+strings.Repeat("x", 1000)+`"}`, "s3:*", "sts:*")
	c := n.v1(by, "POST /v1/service-accounts", fmt.Sprintf(`{"policy":%q}`, policy)).credential()
	n.v1(n.root, "PATCH /v1/settings", `{"policy_size":1000}`)
	return c
}

func TestAnUnchangeableRecordBlocksNoOther(t *testing.T) {
	t.Parallel()
	n := newSite(t).newTenant("")
	provider := n.startProvider()
	provider.register(n, "")
	session := n.must(provider.signInAs(n, "ann", "staff")).credential()
	program, stuck := n.serviceAccount(session), n.unchangeableServiceAccount(session)
	others := n.serviceAccount(n.must(provider.signInAs(n, "bob", "staff")).credential())

	n.wantCounts(n.quarantine(n.admin, n.userIn("staff"), `{}`), "2 ended, 0 unconfirmed, 1 left")
	n.wantReads(false, session, program)
	session = n.must(provider.signInAs(n, "ann", "staff")).credential()
	role := n.assume(stuck)
	n.wantStatus(n.tryV1(session, "POST /v1/access-keys/"+stuck.id+"/quarantine", `{}`), http.StatusConflict, "still works")
	n.wantReads(false, role)

	program = n.serviceAccount(session)
	for _, name := range []string{"ann", "bob"} { // without the follow-up steps of a call
		u := iam.User{Account: n.id, Name: name, Path: "/scim/", ID: iam.UniqueID(name), Status: iam.Inactive, SCIM: &iam.SCIM{Name: name, ExternalID: name, Disabled: true}}
		_, err := n.node.Propose(t.Context(), iam.Envelope{Command: iam.CreateUser{User: u}, Time: iam.At(n.now())})
		n.check(err)
	}
	if err := n.api.Settle(t.Context()); err == nil || !strings.Contains(err.Error(), "user "+n.userIn("staff")) {
		t.Errorf("the sweep returns %v", err)
	}
	n.wantReads(false, session, program, stuck, others)
	n.v1(n.root, "PATCH /v1/settings", `{"policy_size":2048}`)
	n.check(n.api.Settle(t.Context()))
}

func TestAnUnchangeableUserBlocksNoDetachment(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	f := newStaff(s, s.startDirectory(accessRules...), 3)
	large := allow(`"StringNotEquals":{"aws:UserAgent":"`+strings.Repeat("x", 1000)+`"}`, "iam:ListRoles")
	f.query(f.admin, "PutUserPolicy", "UserName", f.names[1], "PolicyName", "large", "PolicyDocument", large)
	f.v1(f.root, "PATCH /v1/settings", `{"policy_size":1000}`)
	mapping := fmt.Sprintf(`{"dn":%q,"policy":%q}`, groupDN(f.group), f.user(f.names[1]).Attached[0])
	f.wantStatus(f.tryV1(f.admin, v1.DetachFromEntry.Pattern, mapping), http.StatusConflict, "User "+f.names[1])
	f.wantReads(false, f.programs[0], f.programs[2])
	if err := f.checkDirectory(); err == nil || !strings.Contains(f.lastCheck().Problem, "user "+f.names[1]+" cannot be changed") {
		t.Errorf("the check returns %v, and has the problem %q", err, f.lastCheck().Problem)
	}
	f.setStatus(f.names[1], "Inactive")
	f.wantReads(false, f.programs...)
}

func TestATrustPolicyDeniesOneUser(t *testing.T) {
	t.Parallel()
	n := newSite(t).newTenant("")
	provider := n.startProvider()
	provider.register(n, "")
	ann := n.serviceAccount(n.must(provider.signInAs(n, "ann", "staff")).credential())
	bob := n.serviceAccount(n.must(provider.signInAs(n, "bob", "staff")).credential())
	deny := func(claim string, values ...string) response {
		r := n.query(n.admin, "UpdateAssumeRolePolicy", "RoleName", "staff", "PolicyDocument", provider.trustExcept(n, "staff", claim, values...))
		n.check(n.api.Settle(t.Context()))
		return r
	}
	for claim, value := range map[string]string{"sub": "ann", "email": "ann@example.org"} {
		n.wantWarning(deny(claim, value), ann.id)
		n.wantReads(false, ann)
		n.wantReads(true, bob)
		deny(claim, "another")
		n.wantReads(true, ann, bob)
	}
	n.wantWarning(deny("department", "sales"), "claim department cannot be evaluated")
}

func TestGroupOverageKeepsTheStoredGroups(t *testing.T) {
	t.Parallel()
	n := newSite(t).newTenant("")
	provider := n.startProvider()
	provider.register(n, "")
	program := n.serviceAccount(n.must(provider.signInAs(n, "ann", "staff")).credential())
	provider.next = provider.tokenOf(n, "ann", `"_claim_names":{"groups":"src1"}`)
	attempt := fmt.Sprintf(`{"provider":%q,"redirect_uri":%q,"nonce":"n","code":"c","code_verifier":"v"}`, n.arn("oidc-provider/"+provider.host), console)
	n.wantStatus(n.tryV1(credential{}, "POST /v1/sign-in/finish", attempt), http.StatusForbidden, "not allowed to assume any role")
	n.check(n.api.Settle(t.Context()))
	n.wantReads(true, program)
	n.query(n.admin, "UpdateAssumeRolePolicy", "RoleName", "staff", "PolicyDocument", provider.trust(n, "others", ""))
	n.check(n.api.Settle(t.Context()))
	n.wantReads(false, program)
}

func TestSCIMMatchesByExternalID(t *testing.T) {
	t.Parallel()
	n := newSite(t).newTenant("")
	provider := n.startProvider()
	provider.register(n, "")
	session := n.must(provider.signIn(n, "staff", `"staff"`)).credential()
	program, path := n.serviceAccount(session), n.provision("ann", "nickname")
	unmatched := n.v1(n.admin, "GET /v1/scim", "")
	n.wantStatus(unmatched, http.StatusOK, `"matched_users":0`)
	n.wantWarning(unmatched, "externalId")
	n.scim("PUT "+path, `{"userName":"ann","externalId":"object-of-ann"}`)
	n.wantStatus(n.v1(n.admin, "GET /v1/scim", ""), http.StatusOK, `"matched_users":1`)
	for _, body := range []string{`{"userName":"ann","active":false}`, `{"userName":"ann"}`} {
		n.scim("PUT "+path, body)
		n.wantReads(false, session, program)
		n.wantStatus(provider.signIn(n, "staff", `"staff"`), http.StatusForbidden, "disabled")
	}
}
