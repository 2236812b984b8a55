package api

import (
	"fmt"
	"strings"
	"testing"

	"github.com/doorward/doorward/iam"
)

// failSecondCommand makes the store reject the second command of the next call, as it does while there is no leader.
func (w *world) failSecondCommand() {
	w.store.gate = func() {
		w.store.gate = func() { w.store.gate, w.store.busy = nil, fmt.Errorf("no leader; %w", iam.ErrUnchanged) }
	}
}

func TestAnInterruptedCallReportsItsProgressAndCanBeRepeated(t *testing.T) {
	t.Parallel()
	for name, row := range map[string]struct {
		prepare func(*world) (call func() answer, finished func() bool)
		done    string
	}{
		"an account is deleted": {func(w *world) (func() answer, func() bool) {
			tenant := w.withAccount("acme")
			w.mustJSON(tenant, "POST", "/v1/users", `{"name":"anna"}`)
			return func() answer { return w.json(w.root, "DELETE", "/v1/accounts/acme?cascade=true", "") },
				func() bool { return w.json(w.root, "GET", "/v1/accounts/acme", "").status == 404 }
		}, "(1 change)"},
		"a large deletion is undone": {func(w *world) (func() answer, func() bool) {
			w.must(w.root, "CreateGroup", "GroupName", "staff")
			w.members("staff", 150)
			user := func(i int) iam.Ref { return iam.Ref{Account: account, Kind: iam.KindUser, Name: fmt.Sprint("u", i)} }
			var deletions iam.Batch
			for i := range 150 {
				w.propose(iam.PutInlinePolicy{On: user(i), Policy: iam.InlinePolicy{Name: "p", Document: allow("s3:GetObject", "arn:aws:s3:::"+strings.Repeat("x", 1800))}})
				deletions.Commands = append(deletions.Commands, iam.DeleteUser{User: user(i), Cascade: true})
			}
			before := w.store.View().Sum()
			w.propose(deletions)
			deleted := w.newest()
			return func() answer { return w.undo(w.root, deleted) }, func() bool { return w.store.View().Sum() == before }
		}, " users created)"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			call, finished := row.prepare(w)
			w.failSecondCommand()
			a := call()
			w.want(a, 503, "ServiceUnavailable")
			if !strings.Contains(a.message, row.done) || strings.Contains(a.message, "othing was changed") || a.header.Get("Retry-After") != "" || a.header.Get("X-Doorward-Index") == "" {
				t.Errorf("want %q and no Retry-After: %s\n%v", row.done, a.message, a.header)
			}
			w.store.busy = nil
			if finished() {
				t.Fatal("the call was not interrupted")
			}
			if a = call(); a.status != 200 || !finished() {
				t.Errorf("the repetition does not finish it: %d %.600s", a.status, a.body)
			}
		})
	}
}
