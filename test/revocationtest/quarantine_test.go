package revocationtest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

func (s *site) quarantine(by credential, id, options string) (result v1.Quarantine) {
	s.t.Helper()
	s.check(json.Unmarshal([]byte(s.v1(by, "POST /v1/access-keys/"+id+"/quarantine", options).body), &result))
	return result
}

func (s *site) undo(by credential, call response) {
	s.t.Helper()
	s.v1(by, "POST /v1/undo", fmt.Sprintf(`{"changes":[%q]}`, call.request))
}

func (s *site) wantStatus(r response, status int, text string) {
	s.t.Helper()
	if r.status != status || !strings.Contains(r.body, text) {
		s.t.Errorf("got %d %s, want %d with %q", r.status, r.body, status, text)
	}
}

func (s *site) wantWarning(r response, text string) {
	s.t.Helper()
	if !strings.Contains(r.warning, text) {
		s.t.Errorf("the warning is %q, want %q", r.warning, text)
	}
}

func (n *tenant) keyFor(user string, by credential) credential {
	n.t.Helper()
	return n.query(by, "CreateAccessKey", "UserName", user).credential()
}

func counts(q v1.Quarantine) string {
	return fmt.Sprintf("%d ended, %d unconfirmed, %d left", q.Ended, q.Unconfirmed, q.Left)
}

var (
	reader        = allow("", "s3:*", "sts:*")
	administrator = allow("", "*")
)

func TestQuarantine(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.clock.Store(time.Now().UnixMilli()) // the root key was created by the real clock, and must not be newer than what it issues
	for name, test := range map[string]func(*tenant){
		"other users need a confirmation":              otherUsersNeedAConfirmation,
		"it reaches only what the caller can":          reachesOnlyWhatTheCallerCanDisable,
		"only the owner chooses a service account":     onlyTheOwnerChoosesAServiceAccount,
		"a new secret recovers a key":                  aNewSecretRecoversAKey,
		"deleting or renaming hides nothing":           deletingOrRenamingHidesNothing,
		"a long chain hides nothing":                   aLongChainHidesNothing,
		"keys from before the upgrade are included":    keysWithoutAncestryAreIncluded,
		"another tenant learns and ends nothing":       anotherTenantLearnsNothing,
		"the caller's own key is left":                 theCallersKeyIsLeft,
		"a key that rotates itself is not blamed":      aKeyThatRotatesItselfIsNotBlamed,
		"a deleted key is not blamed for a long chain": aDeletedKeyIsNotBlamedForALongChain,
		"a long chain through another user counts":     aLongChainThroughAnotherUserCounts,
		"the operator needs only the ID":               theOperatorNeedsOnlyTheID,
		"the operator ends a tenant's root key":        theOperatorEndsARootKey,
		"the last administrator replaces her key":      theLastAdministratorReplacesHerKey,
		"nothing else enables a quarantined key":       nothingElseEnablesTheKey,
		"a leaked secret never returns":                aLeakedSecretNeverReturns,
		"the review has only what the caller can read": theReviewHasOnlyWhatTheCallerCanRead,
		"a key that the leak enabled ends too":         aKeyThatTheLeakEnabledEnds,
	} {
		t.Run(name, func(t *testing.T) {
			defer func(outer testing.TB) { s.t = outer }(s.t)
			s.t = t
			test(s.newTenant(""))
		})
	}
}

func (n *tenant) wantCounts(q v1.Quarantine, want string) {
	n.t.Helper()
	if counts(q) != want {
		n.t.Errorf("%s, want %s: %+v", counts(q), want, q.Credentials)
	}
}

func otherUsersNeedAConfirmation(n *tenant) {
	terraform, bob := n.createUser("terraform", administrator), n.createUser("bob", reader)
	older := n.keyFor(bob.id, terraform)
	n.pass(time.Minute)
	since := fmt.Sprintf(`{"since":%q`, n.now().UTC().Format(time.RFC3339))
	newer := n.keyFor(bob.id, terraform)
	ofOlder, ofNewer, role, own := n.serviceAccount(older), n.serviceAccount(newer), n.assume(newer), n.serviceAccount(terraform)

	n.setStatus(terraform.id, "Inactive")
	n.wantReads(true, older, newer, role) // disabling a user ends no key of another user
	n.setStatus(terraform.id, "Active")

	n.wantCounts(n.quarantine(n.admin, terraform.id, `{"dry_run":true,"other_users":true}`), "7 ended, 0 unconfirmed, 0 left")
	n.wantReads(true, terraform, own)
	n.wantCounts(n.quarantine(n.admin, terraform.id, since+`}`), "2 ended, 3 unconfirmed, 0 left")
	n.wantReads(false, terraform, own)
	n.wantReads(true, newer, ofNewer, role)
	n.wantCounts(n.quarantine(n.admin, terraform.id, since+`,"other_users":true}`), "3 ended, 0 unconfirmed, 0 left")
	n.wantReads(false, newer, ofNewer, role)
	n.wantReads(true, bob, older, ofOlder)
}

func reachesOnlyWhatTheCallerCanDisable(n *tenant) {
	leaked, bob, boss := n.createUser("leaked", administrator), n.createUser("bob", reader), n.createUser("boss", reader)
	ofBob, ofBoss := n.serviceAccount(n.keyFor(bob.id, leaked)), n.keyFor(boss.id, leaked)
	session := n.assume(ofBoss)
	helpDesk := n.createUser("help", fmt.Sprintf(`{"Version":"2012-10-17","Statement":{"Effect":"Allow","Action":"iam:UpdateUser","NotResource":%q}}`, n.arn("user/"+boss.id)))
	auditor := n.createUser("auditor", allow("", "iam:Get*", "iam:List*", "doorward:List*", "doorward:Read*"))

	for _, id := range []string{leaked.id, "AKIAUNKNOWN"} {
		n.wantStatus(n.tryV1(auditor, "POST /v1/access-keys/"+id+"/quarantine", `{"dry_run":true}`), http.StatusForbidden, "iam:UpdateUser")
	}
	n.wantStatus(n.tryV1(helpDesk, "POST /v1/access-keys/"+ofBoss.id+"/quarantine", `{}`), http.StatusForbidden, "iam:UpdateUser")
	call := n.v1(helpDesk, "POST /v1/access-keys/"+leaked.id+"/quarantine", `{"other_users":true}`)
	n.wantStatus(call, http.StatusOK, `"user":"`+boss.id+`"`)
	n.wantReads(false, leaked, ofBob)
	n.wantReads(true, ofBoss, session)
	n.wantStatus(n.tryV1(auditor, "POST /v1/undo", fmt.Sprintf(`{"changes":[%q]}`, call.request)), http.StatusForbidden, "AccessDenied")
	n.wantReads(false, leaked, ofBob)
}

func onlyTheOwnerChoosesAServiceAccount(n *tenant) {
	bob := n.createUser("bob", reader)
	first, second := n.v1(bob, "POST /v1/service-accounts", `{"description":"private"}`).credential(), n.serviceAccount(bob)
	session := n.assume(first)
	n.wantStatus(n.tryV1(n.admin, "POST /v1/access-keys/"+first.id+"/quarantine", `{}`), http.StatusForbidden, "manage_service_accounts")
	if r := n.v1(n.admin, "POST /v1/access-keys/"+bob.id+"/quarantine", `{"dry_run":true}`); strings.Contains(r.body, "private") {
		n.t.Errorf("the administrator reads the service account: %s", r.body)
	}
	n.wantStatus(n.tryV1(second, "POST /v1/access-keys/"+first.id+"/quarantine", `{}`), http.StatusForbidden, "AccessDenied")
	n.wantCounts(n.quarantine(bob, first.id, `{}`), "2 ended, 0 unconfirmed, 0 left")
	n.wantReads(false, first, session)
	n.wantReads(true, bob, second)
	n.wantStatus(n.tryV1(n.admin, "PATCH /v1/service-accounts/"+first.id, `{"status":"Active"}`), http.StatusForbidden, "manage_service_accounts")
	n.wantStatus(n.tryV1(bob, "PATCH /v1/service-accounts/"+first.id, `{"status":"Active"}`), http.StatusBadRequest, "is quarantined")
	n.wantWarning(n.v1(bob, "PATCH /v1/service-accounts/"+first.id, `{"status":"Active","lift_quarantine":true}`), "old secret works again")
	n.wantReads(true, first)
}

func aNewSecretRecoversAKey(n *tenant) {
	bob := n.createUser("bob", reader)
	program := n.serviceAccount(bob)
	n.query(n.admin, "UpdateAccessKey", "UserName", bob.id, "AccessKeyId", bob.id, "Status", "Inactive")
	n.quarantine(n.admin, bob.id, `{}`)
	n.wantStatus(n.tryV1(n.admin, "PUT /v1/users/"+bob.id+"/secret-key", fmt.Sprintf(`{"secret_key":%q}`, bob.secret)), http.StatusBadRequest, "leaked secret")
	fresh := n.setSecret(bob.id, "Second-Secret-2")
	n.wantReads(false, bob, program)
	n.wantReads(true, fresh, n.v1(fresh, "POST /v1/service-accounts/"+program.id+"/rotate", "").credential())
	n.wantReads(false, program)
}

func deletingOrRenamingHidesNothing(n *tenant) {
	leaked := n.createUser("leaked", administrator)
	middle := n.keyFor(leaked.id, leaked)
	last, session := n.keyFor(leaked.id, middle), n.assume(middle)
	n.query(last, "DeleteAccessKey", "AccessKeyId", middle.id)
	n.query(last, "UpdateUser", "UserName", leaked.id, "NewUserName", "new"+leaked.id)
	for _, id := range []string{leaked.id, middle.id} {
		n.wantCounts(n.quarantine(n.admin, id, `{"dry_run":true,"other_users":true}`), "2 ended, 0 unconfirmed, 0 left")
	}
	n.wantCounts(n.quarantine(n.admin, "new"+leaked.id, `{}`), "3 ended, 0 unconfirmed, 0 left")
	n.wantReads(false, last, session)
}

func aLongChainHidesNothing(n *tenant) {
	leaked := n.createUser("leaked", administrator)
	key := n.keyFor(leaked.id, leaked)
	for range 30 {
		next := n.keyFor(leaked.id, key)
		n.query(next, "DeleteAccessKey", "AccessKeyId", key.id)
		key = next
	}
	first := n.assume(key)
	last := first
	for range 12 { // the first session outlives the others
		next := n.assume(last)
		if last != first {
			_, err := n.node.Propose(n.t.Context(), iam.Envelope{Command: iam.RevokeSessions{Key: iam.AccessKeyID(last.id)}, Time: iam.At(n.now())})
			n.check(err)
		}
		last = next
	}
	n.wantReads(true, last)
	n.v1(first, "DELETE /v1/caller/session", "")
	n.wantReads(false, last)
	n.quarantine(n.admin, leaked.id, `{}`)
	n.wantReads(false, key)
}

func keysWithoutAncestryAreIncluded(n *tenant) {
	bob, eve := n.createUser("bob", reader), n.createUser("eve", reader)
	createOld := func(id, user string) credential {
		sealed, err := n.node.SealSecret(iam.AccessKeyID(id), []byte("secret"))
		n.check(err)
		key := iam.AccessKey{ID: iam.AccessKeyID(id), Secret: sealed, Owner: iam.Ref{Account: n.id, Kind: iam.KindUser, Name: user}, Created: iam.At(n.now())}
		_, err = n.node.Propose(n.t.Context(), iam.Envelope{Command: iam.CreateAccessKey{Key: key}, Time: key.Created})
		n.check(err)
		return credential{id: id, secret: "secret"}
	}
	earlier := createOld("EARLIER", bob.id)
	n.pass(time.Minute)
	since := n.now().UTC().Format(time.RFC3339)
	later, others := createOld("LATER", bob.id), createOld("OTHERS", eve.id)
	program := n.serviceAccount(later)
	if result := n.quarantine(n.admin, bob.id, fmt.Sprintf(`{"since":%q}`, since)); result.Untraced != 1 {
		n.t.Errorf("%d keys are reported as untraced, want 1", result.Untraced)
	}
	n.wantReads(false, later, program)
	n.wantReads(true, earlier, others)
}

func anotherTenantLearnsNothing(n *tenant) {
	bob := n.createUser("bob", reader)
	other := n.newTenant(n.id)
	eve, visit := other.createUser("eve", administrator), other.assume(bob)
	for _, id := range []string{bob.id, n.root.id, "AKIAUNKNOWN"} {
		n.wantStatus(n.tryV1(eve, "POST /v1/access-keys/"+id+"/quarantine", `{"other_users":true}`), http.StatusNotFound, "There is no access key or session")
	}
	n.wantReads(true, bob)
	other.wantReads(true, visit)
}

func theCallersKeyIsLeft(n *tenant) {
	terraform, boss := n.createUser("terraform", administrator), n.createUser("boss", administrator)
	key := n.keyFor(boss.id, terraform)
	session := n.query(key, "AssumeRole").credential()
	n.wantCounts(n.quarantine(session, terraform.id, `{"other_users":true}`), "1 ended, 0 unconfirmed, 2 left")
	n.wantReads(true, key, session)
}
