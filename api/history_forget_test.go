package api

import (
	"fmt"
	"strings"
	"testing"

	"github.com/doorward/doorward/iam"
)

func (w *world) forgetOf(by credentials, of string) answer {
	return w.json(by, "POST", "/v1/history/forget", fmt.Sprintf(`{"of":%q}`, of))
}

// forgotten returns what the newest change has the history lose.
func (w *world) forgotten() map[iam.Forgotten]bool {
	all := map[iam.Forgotten]bool{}
	e := w.store.past[len(w.store.past)-1]
	for i := range e.Changed {
		if g, is := e.Changed[i].Forgets(); is {
			all[g] = true
		}
	}
	return all
}

// slowErasure applies an erasure only after it was asked three times.
type slowErasure struct {
	*memory
	polls int
}

func (h *slowErasure) ErasedThrough() iam.Index {
	h.polls++
	if h.polls < 3 {
		return h.index - 1
	}
	return h.index
}

func TestForgetWaitsForTheErasure(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.alice()
	w.mustJSON(w.root, "DELETE", "/v1/users/alice?cascade=true", "")
	history := &slowErasure{memory: w.store}
	w.server.node.History = history
	if a := w.forgetOf(w.root, "user/alice"); a.status != 200 || history.polls != 3 || a.header.Get("X-Doorward-Warnings") != "" {
		t.Errorf("after %d polls: %d %v", history.polls, a.status, a.header)
	}
}

func TestADeletedUserIsForgotten(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	key, service := w.alice()
	u, _ := w.store.View().User(account, "alice")
	w.want(w.forgetOf(w.root, "user/alice"), 409, "DeleteConflict")
	w.mustJSON(w.root, "DELETE", "/v1/users/alice?cascade=true", "")
	a := w.forgetOf(w.root, "user/alice")
	if a.status != 200 || !strings.Contains(a.body, "Backups from before 2026-") || !strings.Contains(a.body, "audit log still contains") {
		t.Fatalf("%d %s", a.status, a.body)
	}
	gone := w.forgotten()
	for _, text := range []string{string(u.ID), string(u.ARN()), key.id, service.id} {
		if !gone[iam.Forgotten{Account: account, Digest: iam.DigestOf(text)}] {
			t.Errorf("%s is not to be forgotten", text)
		}
	}
	if text := w.json(w.root, "GET", "/v1/history?MaxItems=1", "").body; !strings.Contains(text, `"action":"ForgetHistory"`) || strings.Contains(text, "alice") {
		t.Errorf("the history tells %s", text)
	}
	if a := w.mustUndo(w.root, w.newest()); !strings.Contains(a.body, `"effects":[]`) {
		t.Errorf("it is taken back: %s", a.body)
	}
	w.want(w.forgetOf(w.root, "user/nobody"), 404, "NoSuchEntity")
	w.want(w.forgetOf(w.root, "alice"), 400, "ValidationError")
}

// TestForgetKeepsOtherUsersHistory has somebody forget a user whose name another one has now, one of another account, and the account itself.
func TestForgetKeepsOtherUsersHistory(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.must(w.root, "CreateUser", "UserName", "alice")
	w.must(w.root, "DeleteUser", "UserName", "alice")
	w.must(w.root, "CreateUser", "UserName", "alice")
	u, _ := w.store.View().User(account, "alice")
	if a := w.forgetOf(w.root, "user/alice"); a.status != 200 || !strings.Contains(a.body, "now belongs to another user") {
		t.Errorf("%d %s", a.status, a.body)
	}
	gone := w.forgotten()
	for _, text := range []string{string(u.ID), string(u.ARN())} {
		if gone[iam.Forgotten{Account: account, Digest: iam.DigestOf(text)}] {
			t.Errorf("%s of the other one is to be forgotten", text)
		}
	}

	made := w.mustJSON(w.root, "POST", "/v1/accounts", `{"name":"physics"}`)
	tenant, id := credentials{made["access_key_id"].(string), made["secret_access_key"].(string), ""}, made["id"].(string)
	w.want(w.forgetOf(tenant, "user/alice"), 404, "NoSuchEntity")
	w.want(w.forgetOf(tenant, "account/"+id), 403, "AccessDenied")
	w.want(w.forgetOf(w.root, "account/"+id), 409, "DeleteConflict")
	w.must(tenant, "CreateUser", "UserName", "bob")
	w.mustJSON(w.root, "DELETE", "/v1/accounts/"+id+"?cascade=true", "")
	if a := w.forgetOf(w.root, "account/"+id); a.status != 200 || !w.forgotten()[iam.Forgotten{Account: iam.AccountID(id)}] {
		t.Errorf("%d %s", a.status, a.body)
	}
}

// TestForgettingANamesakeOfAUniqueIDSparesItsUser forgets a user whose password has another user's unique id as its access key id.
func TestForgettingANamesakeOfAUniqueIDSparesItsUser(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	id := w.must(w.root, "CreateUser", "UserName", "alice").text("UserId")
	w.must(w.root, "CreateUser", "UserName", id)
	w.setPassword(id, "Battery-Staple-1")
	w.mustJSON(w.root, "DELETE", "/v1/users/"+id+"?cascade=true", "")
	w.want(w.forgetOf(w.root, "user/"+id), 200, "")
	if w.forgotten()[iam.Forgotten{Account: account, Digest: iam.DigestOf(id)}] {
		t.Error("alice is to be forgotten")
	}
}

// TestAGrantorIsForgotten also after the history has dropped the user.
func TestAGrantorIsForgotten(t *testing.T) {
	t.Parallel()
	for name, historyExpired := range map[string]bool{"in the history": false, "no longer in the history": true} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.must(w.root, "CreateUser", "UserName", "ann")
			for _, name := range []string{"boss", "chief"} {
				w.must(w.user(name, allow("*", "*")), "PutUserPolicy", "UserName", "ann", "PolicyName", "of-"+name, "PolicyDocument", allow("s3:GetObject", "*"))
			}
			w.mustJSON(w.root, "DELETE", "/v1/users/boss?cascade=true", "")
			if historyExpired {
				w.store.past = nil
			}
			if got := w.givers(1); got["ann of-boss"] != "user/boss" || w.store.View().Len(iam.TableGrantors) != len(got) {
				t.Errorf("after the deletion: granted by %v, with %d records", got, w.store.View().Len(iam.TableGrantors))
			}
			if a := w.forgetOf(w.root, "user/chief"); a.status == 200 {
				t.Errorf("an existing user is forgotten: %s", a.body)
			}
			if a := w.forgetOf(w.root, "user/BOSS"); a.status != 200 {
				t.Fatalf("%d %s", a.status, a.body)
			}
			if got := w.givers(1); got["ann of-boss"] != string(iam.Somebody) || got["ann of-chief"] != "user/chief" {
				t.Errorf("granted by %v", got)
			}
		})
	}
}
