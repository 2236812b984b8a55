package revocationtest

import (
	"fmt"
	"net/http"
	"strings"
	"time"
)

// rotate has a key replace itself more often than an ancestry records.
func (n *tenant) rotate(user string, key credential) credential {
	for range 26 {
		next := n.keyFor(user, key)
		n.query(next, "DeleteAccessKey", "AccessKeyId", key.id)
		key = next
	}
	return key
}

func aKeyThatRotatesItselfIsNotBlamed(n *tenant) {
	intern, backup := n.createUser("intern", reader), n.createUser("backup", administrator)
	key := n.rotate(backup.id, backup)
	session := n.assume(key)
	n.wantCounts(n.quarantine(n.admin, intern.id, `{"other_users":true}`), "1 ended, 0 unconfirmed, 0 left")
	n.wantReads(true, key, session)
}

func aDeletedKeyIsNotBlamedForALongChain(n *tenant) {
	intern, backup := n.createUser("intern", reader), n.createUser("backup", administrator)
	key, program := n.rotate(backup.id, backup), n.serviceAccount(intern)
	n.v1(n.admin, "DELETE /v1/users/"+intern.id+"/secret-key", "")
	n.quarantine(n.admin, intern.id, `{"other_users":true}`)
	n.wantReads(false, program)
	n.wantReads(true, key)
}

func aLongChainThroughAnotherUserCounts(n *tenant) {
	leaked, backup := n.createUser("leaked", administrator), n.createUser("backup", administrator)
	key := n.rotate(backup.id, n.keyFor(backup.id, n.query(leaked, "AssumeRole").credential()))
	session := n.assume(key)
	n.quarantine(n.admin, leaked.id, `{"other_users":true}`)
	n.wantReads(false, key, session)
}

func theOperatorNeedsOnlyTheID(n *tenant) {
	job, deleted, other := n.createUser("job", reader), n.createUser("deleted", reader), n.newTenant("")
	program := n.serviceAccount(deleted)
	n.v1(n.admin, "DELETE /v1/users/"+deleted.id+"/secret-key", "")
	route := "POST /v1/access-keys/" + job.id + "/quarantine"

	n.wantStatus(n.tryV1(other.admin, route, `{}`), http.StatusBadRequest, "--account "+string(n.id))
	first := &tenant{site: n.site, id: n.node.View().Store().Account, admin: n.root}
	n.wantStatus(n.tryV1(first.createUser("help"+string(n.id), allow("", "iam:*")), route, `{}`), http.StatusForbidden, "doorward:EnterAccount")
	if r := n.tryV1(first.createUser("intern"+string(n.id), reader), route, `{}`); r.status != http.StatusForbidden || strings.Contains(r.body, "account/") {
		n.t.Errorf("a user without permissions gets %d %s", r.status, r.body)
	}
	n.wantReads(true, job, program)

	if result := n.quarantine(n.root, job.id, `{}`); result.Account != n.id {
		n.t.Errorf("the account is %q", result.Account)
	}
	n.quarantine(n.root, deleted.id, `{"other_users":true}`)
	n.wantReads(false, job, program)
	n.wantStatus(n.v1(n.admin, "GET /v1/account/audit?show=changes", ""), http.StatusOK, "/quarantine")
}

func theOperatorEndsARootKey(n *tenant) {
	replace := "POST /v1/accounts/" + string(n.id) + "/root-key"
	root, ada := n.v1(n.root, replace, "").credential(), n.createUser("ada", administrator)
	session := n.query(root, "GetSessionToken").credential()
	quarantine := "POST /v1/access-keys/" + root.id + "/quarantine"

	first := &tenant{site: n.site, id: n.node.View().Store().Account, admin: n.root}
	support := first.createUser("support"+string(n.id), allow("", "iam:*", "doorward:EnterAccount", "doorward:UpdateAccount"))
	narrow := first.createUser("narrow"+string(n.id), allow("", "doorward:*"))
	for _, by := range []credential{ada, root, support, narrow} {
		n.wantStatus(n.tryV1(by, replace, ""), http.StatusForbidden, "AccessDenied")
	}
	n.wantStatus(n.tryV1(support, quarantine, `{}`), http.StatusForbidden, "AccessDenied")
	n.wantStatus(n.tryV1(ada, quarantine, `{}`), http.StatusForbidden, "have the operator run")
	n.wantReads(true, root, session)

	operator := first.createUser("operator"+string(n.id), administrator)
	issued := n.keyFor(ada.id, root)
	call := n.v1(operator, quarantine, `{"other_users":true}`)
	n.wantReads(false, root, session, issued)
	n.undo(n.admin, call)
	n.wantReads(false, root)
	n.wantReads(true, issued)

	root = n.v1(operator, replace, "").credential()
	session = n.query(root, "GetSessionToken").credential()
	fresh := n.v1(n.root, replace, "").credential()
	n.wantReads(false, root, session)
	n.wantReads(true, fresh, ada)
	n.wantStatus(n.v1(ada, "GET /v1/account/audit?show=changes", ""), http.StatusOK, "/root-key")
}

func theLastAdministratorReplacesHerKey(n *tenant) {
	ann := n.createUser("ann", administrator)
	program := n.serviceAccount(ann)
	for _, options := range []string{`{"dry_run":true}`, `{}`} {
		n.wantStatus(n.tryV1(ann, "POST /v1/access-keys/"+ann.id+"/quarantine", options), http.StatusBadRequest, "without an administrator")
	}
	n.wantReads(true, ann, program)
	fresh := n.keyFor(ann.id, ann)
	n.wantCounts(n.quarantine(fresh, ann.id, `{}`), "2 ended, 0 unconfirmed, 0 left")
	n.wantReads(false, ann, program)
	n.wantReads(true, fresh)
}

func nothingElseEnablesTheKey(n *tenant) {
	bob := n.createUser("bob", reader)
	key := n.keyFor(bob.id, n.admin)
	path := "PATCH /v1/users/" + bob.id + "/access-keys/" + key.id
	disabling := n.v1(n.admin, path, `{"status":"Inactive"}`)
	n.quarantine(n.admin, key.id, `{}`)

	n.wantStatus(n.tryQuery(n.admin, "UpdateAccessKey", "UserName", bob.id, "AccessKeyId", key.id, "Status", "Active"), http.StatusBadRequest, "is quarantined")
	n.wantStatus(n.tryV1(n.admin, path, `{"status":"Active"}`), http.StatusBadRequest, "is quarantined")
	n.wantStatus(n.tryV1(n.admin, path, `{"lift_quarantine":true}`), http.StatusBadRequest, "needs the status Active")
	n.undo(n.admin, disabling)
	n.setStatus(bob.id, "Inactive")
	n.setStatus(bob.id, "Active")
	n.v1(n.admin, path, fmt.Sprintf(`{"expires":%q}`, n.now().Add(time.Hour).UTC().Format(time.RFC3339)))
	n.wantReads(false, key)

	n.v1(n.admin, path, `{"status":"Active","lift_quarantine":true}`)
	n.wantReads(true, key)
}

func aLeakedSecretNeverReturns(n *tenant) {
	bob := n.createUser("bob", reader)
	key, program := n.keyFor(bob.id, n.admin), n.serviceAccount(bob)
	n.quarantine(n.admin, bob.id, `{}`)
	n.quarantine(n.admin, key.id, `{}`)
	fresh := n.setSecret(bob.id, "Second-Secret-2")
	n.v1(fresh, "POST /v1/service-accounts/"+program.id+"/rotate", "")
	n.query(n.admin, "DeleteAccessKey", "UserName", bob.id, "AccessKeyId", key.id)

	pair := func(c credential) string {
		return fmt.Sprintf(`{"access_key_id":%q,"secret_access_key":%q}`, c.id, c.secret)
	}
	for _, r := range []response{
		n.tryV1(n.admin, "PUT /v1/users/"+bob.id+"/secret-key", fmt.Sprintf(`{"secret_key":%q}`, bob.secret)),
		n.tryV1(n.admin, "POST /v1/users/"+bob.id+"/access-keys", pair(key)),
		n.tryV1(fresh, "POST /v1/service-accounts", pair(key)),
		n.tryV1(fresh, "PATCH /v1/service-accounts/"+program.id, fmt.Sprintf(`{"secret_access_key":%q}`, program.secret)),
	} {
		n.wantStatus(r, http.StatusBadRequest, "leaked secret")
	}
	n.wantReads(false, bob, key, program)
	n.wantReads(true, fresh)

	n.v1(n.admin, "DELETE /v1/users/"+bob.id+"?cascade=true", "")
	n.wantStatus(n.tryV1(n.admin, "POST /v1/users", fmt.Sprintf(`{"name":%q,"secret_key":%q}`, bob.id, bob.secret)), http.StatusBadRequest, "leaked secret")
	n.v1(n.root, "DELETE /v1/accounts/"+string(n.id)+"?cascade=true&take_buckets=true", "")
	for range n.node.View().LeakedSecrets(n.id) {
		n.t.Fatal("a deleted account has tombstones")
	}
}

func aKeyThatTheLeakEnabledEnds(n *tenant) {
	leaked, bob, eve := n.createUser("leaked", administrator), n.createUser("bob", administrator), n.createUser("eve", reader)
	earlier := n.serviceAccount(bob)
	for _, step := range [][2]credential{{leaked, bob}, {bob, eve}} {
		by, key := step[0], step[1]
		n.query(n.admin, "UpdateAccessKey", "UserName", key.id, "AccessKeyId", key.id, "Status", "Inactive")
		n.query(by, "UpdateAccessKey", "UserName", key.id, "AccessKeyId", key.id, "Status", "Active")
	}
	later := n.serviceAccount(bob)
	n.wantCounts(n.quarantine(n.admin, leaked.id, `{}`), "1 ended, 3 unconfirmed, 0 left")
	n.quarantine(n.admin, leaked.id, `{"other_users":true}`)
	n.wantReads(false, bob, eve, later)
	n.wantReads(true, earlier)
}

func theReviewHasOnlyWhatTheCallerCanRead(n *tenant) {
	leaked, help := n.createUser("leaked", administrator), n.createUser("help", allow("", "iam:UpdateUser"))
	n.query(leaked, "CreateGroup", "GroupName", "before")
	older := n.keyFor(leaked.id, leaked)
	n.pass(time.Minute)
	options := fmt.Sprintf(`{"dry_run":true,"review":true,"since":%q}`, n.now().UTC().Format(time.RFC3339))
	n.query(older, "CreateGroup", "GroupName", "legitimate")
	deleted := n.keyFor(leaked.id, leaked)
	n.query(deleted, "DeleteAccessKey", "AccessKeyId", deleted.id)

	for _, by := range []credential{n.root, n.createUser("ada", administrator)} {
		review := n.quarantine(by, leaked.id, options).Review
		var actions []string
		for _, r := range review.Changes {
			actions = append(actions, r.Action)
		}
		if got, want := fmt.Sprint(actions, review.Keys), fmt.Sprintf("[CreateAccessKey DeleteAccessKey] [%s %s]", leaked.id, deleted.id); got != want {
			n.t.Errorf("the review has %s, want %s", got, want)
		}
	}
	if review := n.quarantine(help, leaked.id, options).Review; review.Changes != nil || len(review.Missing) != 1 {
		n.t.Errorf("without the permission, the review is %+v", review)
	}
}
