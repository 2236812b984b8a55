package api

import "testing"

// TestACallIsDecidedAnewAfterAnElection takes rights away through another leader while a
// command waits that the former one has allowed.
func TestACallIsDecidedAnewAfterAnElection(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	bob := w.user("bob", administrator)
	w.store.elect = func() {
		w.store.elect = nil
		w.store.term++
		w.must(w.root, "DeleteUserPolicy", "UserName", "bob", "PolicyName", "p0")
	}
	w.want(w.call(bob, "CreateUser", "UserName", "alice"), 403, "AccessDenied")
	w.store.elect = func() { w.store.elect = nil; w.store.term++ }
	w.must(w.root, "CreateUser", "UserName", "alice")
}

// TestALeaderRefusesOnWhatIsConfirmed has a former leader be asked for what its successor has
// made and it has not heard of.
func TestALeaderRefusesOnWhatIsConfirmed(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.store.former = w.store.machine.View()
	w.mustJSON(w.root, "POST", "/v1/users", `{"name":"alice"}`)
	w.must(w.root, "DeleteUser", "UserName", "alice")
}

// TestANodeThatLagsKnowsWhoMayWriteNow takes rights and keys away without telling the node that
// is asked, which finds them when it decides.
func TestANodeThatLagsKnowsWhoMayWriteNow(t *testing.T) {
	t.Parallel()
	for name, row := range map[string]struct {
		change func(w *world, bob credentials)
		code   string
	}{
		"the policy is gone": {func(w *world, _ credentials) {
			w.must(w.root, "DeleteUserPolicy", "UserName", "bob", "PolicyName", "p0")
		}, "AccessDenied"},
		"the key is disabled": {func(w *world, bob credentials) {
			w.must(w.root, "UpdateAccessKey", "UserName", "bob", "AccessKeyId", bob.id, "Status", "Inactive")
		}, "InvalidClientTokenId"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			bob := w.user("bob", administrator)
			before := w.store.View()
			row.change(w, bob)
			w.store.behind = before
			w.want(w.call(bob, "CreateUser", "UserName", "alice"), 403, row.code)
		})
	}
}
