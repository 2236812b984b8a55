package api

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

func trustPolicyOf(principals ...string) string {
	return `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"AWS":["` + strings.Join(principals, `","`) + `"]},"Action":"sts:AssumeRole"}]}`
}

func (w *world) accountOf(c credentials) iam.AccountID { return iam.ARN(w.arnOf(c)).Account() }

func (w *world) trustOf(account iam.AccountID, role string) string {
	w.t.Helper()
	r, ok := w.store.View().Role(account, role)
	if !ok {
		w.t.Fatalf("role %s does not exist", role)
	}
	return r.Trust
}

// TestUndoRestoresAReferenceOnlyToTheSameRecord removes a reference, and replaces what it named by a namesake. The undo is blocked.
// It succeeds once the original is back.
func TestUndoRestoresAReferenceOnlyToTheSameRecord(t *testing.T) {
	t.Parallel()
	const policy, alice = home + "policy/p", home + "user/alice"
	type step []string
	group := [2]step{{"CreateGroup", "GroupName", "g"}, {"DeleteGroup", "GroupName", "g"}}
	managed := [2]step{{"CreatePolicy", "PolicyName", "p", "PolicyDocument", allow("s3:*", "*")}, {"DeletePolicy", "PolicyArn", policy}}
	user := [2]step{{"CreateUser", "UserName", "alice"}, {"DeleteUser", "UserName", "alice"}}
	role := [2]step{{"CreateRole", "RoleName", "r", "AssumeRolePolicyDocument", trustPolicyOf(home + "root")}, {"DeleteRole", "RoleName", "r"}}
	vault := step{"CreateRole", "RoleName", "vault", "AssumeRolePolicyDocument", trustPolicyOf(alice)}
	retrust := step{"UpdateAssumeRolePolicy", "RoleName", "vault", "PolicyDocument", trustPolicyOf(home + "user/bob")}
	for name, c := range map[string]struct {
		named         [2]step // creates and deletes it
		refer, remove step
	}{
		"a membership": {group, step{"AddUserToGroup", "GroupName", "g", "UserName", "bob"}, step{"RemoveUserFromGroup", "GroupName", "g", "UserName", "bob"}},
		"an attached policy": {
			managed, step{"AttachUserPolicy", "UserName", "bob", "PolicyArn", policy}, step{"DetachUserPolicy", "UserName", "bob", "PolicyArn", policy},
		},
		"a boundary": {
			managed, step{"PutUserPermissionsBoundary", "UserName", "bob", "PermissionsBoundary", policy}, step{"DeleteUserPermissionsBoundary", "UserName", "bob"},
		},
		"a principal of a trust policy": {user, vault, retrust},
		"a principal of a deleted role": {user, vault, step{"DeleteRole", "RoleName", "vault"}},
		"the role of an instance profile": {
			role, step{"AddRoleToInstanceProfile", "InstanceProfileName", "i", "RoleName", "r"}, step{"RemoveRoleFromInstanceProfile", "InstanceProfileName", "i", "RoleName", "r"},
		},
		"the changed user itself": {
			user, step{"PutUserPolicy", "UserName", "alice", "PolicyName", "p", "PolicyDocument", allow("*", "*")}, step{"DeleteUserPolicy", "UserName", "alice", "PolicyName", "p"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			run := func(s step) string {
				w.must(w.root, s[0], s[1:]...)
				return w.newest()
			}
			run(step{"CreateUser", "UserName", "bob"})
			run(step{"CreateInstanceProfile", "InstanceProfileName", "i"})
			run(c.named[0])
			run(c.refer)
			removed, deleted := run(c.remove), run(c.named[1])
			w.want(w.undo(w.root, removed), 409, "DeleteConflict")
			namesake := run(c.named[0])
			a := w.undo(w.root, removed)
			w.want(a, 409, "DeleteConflict")
			if !strings.Contains(a.message, deleted) {
				t.Errorf("the answer does not name change %s: %s", deleted, a.message)
			}
			w.mustUndo(w.root, namesake)
			w.mustUndo(w.root, deleted, namesake, w.newest())
			if done := w.undoWith(w.root, v1.ChangesToUndo{Changes: []string{removed}}); len(done.Effects) == 0 {
				t.Errorf("nothing was undone: %+v", done)
			}
		})
	}
}

func TestUndoNamesNoUserWhoMovedOrWasForgotten(t *testing.T) {
	t.Parallel()
	for name, meanwhile := range map[string]func(*world){
		"moved": func(w *world) { w.must(w.root, "UpdateUser", "UserName", "alice", "NewPath", "/away/") },
		"forgotten": func(w *world) {
			w.must(w.root, "DeleteUser", "UserName", "alice")
			deletion := len(w.store.past) - 1
			w.want(w.forgetOf(w.root, "user/alice"), 200, "")
			w.store.past = slices.Delete(w.store.past, deletion, deletion+1)
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.must(w.root, "CreateUser", "UserName", "alice")
			w.must(w.root, "CreateRole", "RoleName", "vault", "AssumeRolePolicyDocument", trustPolicyOf(home+"user/alice"))
			w.must(w.root, "DeleteRole", "RoleName", "vault")
			deleted := w.newest()
			meanwhile(w)
			w.want(w.undo(w.root, deleted), 409, "DeleteConflict")
		})
	}
}

func TestARestoredPolicyNamesAUserWhoReturned(t *testing.T) {
	t.Parallel()
	for _, together := range []bool{true, false} {
		w := newWorld(t)
		w.must(w.root, "CreateUser", "UserName", "alice")
		w.must(w.root, "CreateRole", "RoleName", "vault", "AssumeRolePolicyDocument", trustPolicyOf(home+"user/alice"))
		changes := w.noting(func() {
			w.must(w.root, "DeleteUser", "UserName", "alice")
			w.must(w.root, "DeleteRole", "RoleName", "vault")
		})
		if !together {
			w.mustUndo(w.root, changes[0])
			changes = changes[1:]
		}
		w.mustUndo(w.root, changes...)
		if w.trustOf(account, "vault") != trustPolicyOf(home+"user/alice") {
			t.Errorf("in one undo: %t; the role trusts %s", together, w.trustOf(account, "vault"))
		}
	}
}

// guestRole has the account beta trust the user una of the account acme, whose administrator is the user boss.
func (w *world) guestRole() (boss, beta credentials, una string) {
	acme, beta := w.withAccount("acme"), w.withAccount("beta")
	defer func(operator credentials) { w.root = operator }(w.root)
	w.root = acme
	boss, una = w.user("boss", allow("*", "*")), w.arnOf(w.user("una"))
	w.mustJSON(boss, "PUT", "/v1/users/una/limits", `{"requests_per_second":5}`)
	w.must(beta, "CreateRole", "RoleName", "guests", "AssumeRolePolicyDocument", trustPolicyOf(una))
	return boss, beta, una
}

func TestAUserWhomAnotherAccountNamesIsRestored(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	boss, beta, una := w.guestRole()
	seen := w.json(beta, "GET", "/v1/history", "").body
	for _, change := range []func(){
		func() { w.must(boss, "UpdateUser", "UserName", "una", "NewUserName", "renamed") },
		func() { w.mustJSON(boss, "DELETE", "/v1/users/una?cascade=true", "") },
	} {
		id := w.noting(change)[0]
		w.want(w.undo(beta, id), 404, "NoSuchEntity")
		if a := w.mustUndo(boss, id); strings.Contains(a.body, "guests") || w.trustOf(w.accountOf(beta), "guests") != trustPolicyOf(una) {
			t.Errorf("the role trusts %s; the answer is %s", w.trustOf(w.accountOf(beta), "guests"), a.body)
		}
	}
	w.mustJSON(boss, "DELETE", "/v1/users/una?cascade=true", "")
	e := &w.store.past[len(w.store.past)-1]
	e.Changed = slices.DeleteFunc(e.Changed, func(r iam.Changed) bool { return r.Is.Role == nil }) // as forgetting una leaves it
	if now := w.json(beta, "GET", "/v1/history", "").body; now != seen {
		t.Errorf("the other account's history was\n%s\nand is\n%s", seen, now)
	}
}

func TestNoHistoryShowsAnotherTenantsAdministrator(t *testing.T) {
	t.Parallel()
	w := newBucketWorld(t)
	boss, beta, _ := w.guestRole()
	w.must(boss, "UpdateUser", "UserName", "una", "NewUserName", "renamed")
	w.must(beta, "UpdateAssumeRolePolicy", "RoleName", "guests", "PolicyDocument", trustPolicyOf(home+"root"))
	w.want(w.s3(beta, "PUT", "/photos", ""), 200, "")
	w.want(w.s3(beta, "PUT", "/photos?policy", bucketPolicy("Allow", `{"AWS":"`+string(w.accountOf(boss))+`"}`, "s3:*")), 204, "")
	w.want(w.s3(boss, "DELETE", "/photos", ""), 204, "")
	w.tells(beta, "MaxItems=1", `"caller":"another account"`)
	for _, by := range []credentials{beta, w.root} {
		w.tells(by, "search=boss", `"changes":[]`)
		if text := w.json(by, "GET", "/v1/history", "").body; strings.Contains(text, "boss") || strings.Contains(text, "renamed") {
			t.Errorf("%s sees %s", w.arnOf(by), text)
		}
	}
}

func TestATrimmedAccountIsReportedAndNotTrusted(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	boss, beta, _ := w.guestRole()
	w.must(beta, "DeleteRole", "RoleName", "guests")
	deleted := w.newest()
	w.must(boss, "CreateGroup", "GroupName", "staff")
	w.store.trimmed = map[iam.AccountID]iam.HistoryEntry{w.accountOf(boss): w.store.past[len(w.store.past)-1]}
	w.tells(boss, "", `"since":"2026-11-24T12:00:00Z"`)
	if text := w.json(beta, "GET", "/v1/history", "").body; strings.Contains(text, "since") {
		t.Errorf("the other account's history is complete: %s", text)
	}
	w.want(w.undo(beta, deleted), 409, "DeleteConflict")
	w.store.trimmed = nil
	w.mustUndo(beta, deleted)
}

func TestUndoReturnsTheIDOfItsChange(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	tenant := w.withAccount("acme")
	w.must(tenant, "CreateUser", "UserName", "una")
	created := []string{w.newest()}
	if done := w.undoWith(tenant, v1.ChangesToUndo{Changes: created, DryRun: true}); done.RecordedAs != nil {
		t.Errorf("a dry run is recorded as %v", done.RecordedAs)
	}
	if done := w.undoWith(tenant, v1.ChangesToUndo{Changes: created}); !slices.Equal(done.RecordedAs, []string{w.newest()}) {
		t.Errorf("change %s is reported as %v", w.newest(), done.RecordedAs)
	}
}

func TestTheCreationOfABucketIsNotUndone(t *testing.T) {
	t.Parallel()
	w := newBucketWorld(t)
	tenant := w.withAccount("shop")
	for _, by := range []credentials{tenant, w.root} {
		w.want(w.s3(by, "PUT", "/photos", ""), 200, "")
		created := w.newest()
		if by == tenant {
			w.sent = http.Header{"X-Amz-Doorward-Account": {"shop"}}
		}
		w.want(w.undo(w.root, created), 409, "DeleteConflict")
		if plan := w.undoWith(w.root, v1.ChangesToUndo{Changes: []string{created}, DryRun: true}); len(plan.Effects) > 0 || len(plan.InTheWay) != 1 {
			t.Errorf("the dry run: %+v", plan)
		}
		w.sent = nil
		w.want(w.s3(by, "DELETE", "/photos", ""), 204, "")
		w.mustUndo(by, created)
	}
}

func TestAnAssignmentIsUndoneAndShownAsAChangeOfOwner(t *testing.T) {
	t.Parallel()
	w := newBucketWorld(t)
	tenant := w.withAccount("shop")
	id := string(w.accountOf(tenant))
	w.mustJSON(w.root, "PUT", "/v1/buckets/photos", `{"account":"shop"}`)
	w.tells(tenant, "MaxItems=1", `"effects":[{"of":"bucket/photos","change":"changed","what":"account","before":"another account","after":"`+id+`"}]`)
	w.sent = http.Header{"X-Amz-Doorward-Account": {"shop"}}
	done := w.undoWith(w.root, v1.ChangesToUndo{Changes: []string{w.newest()}})
	if want := (v1.Effect{Of: "bucket/photos", Change: "changed", What: "account", Before: id, After: string(account)}); !slices.Equal(done.Effects, []v1.Effect{want}) {
		t.Errorf("the effects are %+v", done.Effects)
	}
}

func TestAPolicyIsNotRestoredOnAnotherBucketOfTheSameName(t *testing.T) {
	t.Parallel()
	w := newBucketWorld(t)
	tenant := w.withAccount("shop")
	w.want(w.s3(w.root, "PUT", "/photos", ""), 200, "")
	w.want(w.s3(w.root, "PUT", "/photos?policy", publicRead), 204, "")
	w.want(w.s3(w.root, "DELETE", "/photos?policy", ""), 204, "")
	closed := w.newest()
	w.want(w.s3(w.root, "DELETE", "/photos", ""), 204, "")
	w.want(w.s3(tenant, "PUT", "/photos", ""), 200, "")
	w.want(w.undo(w.root, closed), 409, "DeleteConflict")
}

func TestAPublicAccessBlockIsUndoneWithItsOwnPermission(t *testing.T) {
	t.Parallel()
	w := newBucketWorld(t)
	w.want(w.s3(w.root, "PUT", "/photos", ""), 200, "")
	w.want(w.s3(w.root, "PUT", "/photos?policy", publicRead), 204, "")
	const sees = "doorward:ReadAccountAudit "
	writer, blocker := w.user("writer", allow(sees+"s3:PutBucketPolicy s3:DeleteBucketPolicy", "*")), w.user("blocker", allow(sees+"s3:PutBucketPublicAccessBlock", "*"))
	w.want(w.s3(w.root, "PUT", "/photos?publicAccessBlock", "<PublicAccessBlockConfiguration><BlockPublicPolicy>true</BlockPublicPolicy></PublicAccessBlockConfiguration>"), 200, "")
	w.tells(w.root, "MaxItems=1", `"effects":[{"of":"bucket/photos","change":"changed","what":"public access block","after":"BlockPublicPolicy"}]`)
	for _, status := range []int{404, 200} { // the block goes, and returns
		w.want(w.undo(writer, w.newest()), 403, "AccessDenied")
		w.mustUndo(blocker, w.newest())
		if a := w.s3(w.root, "GET", "/photos?publicAccessBlock", ""); a.status != status {
			t.Errorf("got %d, want %d: %s", a.status, status, a.body)
		}
	}
}

func TestATenantUndoesItsAliasAndNothingElseOfItsAccount(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	tenant := w.withAccount("shop")
	created, other := w.newest(), w.withAccount("other")
	w.want(w.undo(w.root, created), 409, "DeleteConflict")
	w.want(w.undo(tenant, created), 404, "NoSuchEntity")
	w.must(tenant, "CreateAccountAlias", "AccountAlias", "the-shop")
	named := w.newest()
	w.mustJSON(w.root, "PATCH", "/v1/accounts/shop", `{"quotas":{"users":1}}`)
	w.want(w.undo(tenant, w.newest()), 404, "NoSuchEntity")
	w.want(w.undo(other, named), 404, "NoSuchEntity")
	w.mustUndo(tenant, named)
	if a, _ := w.store.View().Account(w.accountOf(tenant)); a.Alias != "" || a.Quotas.Users != 1 {
		t.Errorf("the account is %+v", a)
	}
}
