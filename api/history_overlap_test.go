package api

import (
	"strings"
	"testing"
	"time"

	v1 "github.com/doorward/doorward/api/v1"
)

func TestAnUndoNamesTheOverlappingQuarantines(t *testing.T) {
	t.Parallel()
	for name, row := range map[string]struct {
		after       func(w *world, leaked credentials)
		overlapping int
	}{
		"a second quarantine":       {func(*world, credentials) {}, 1},
		"the second one was undone": {func(w *world, _ credentials) { w.mustUndo(w.root, w.newest()) }, 1},
		"the key was changed as well": {func(w *world, leaked credentials) {
			w.mustJSON(w.root, "PATCH", "/v1/users/eve/access-keys/"+leaked.id, `{"expires":"2027-01-01T00:00:00Z"}`)
		}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w, _ := audited(t)
			leaked := w.user("eve", allow("*", "*"))
			w.user("bob")
			made := w.must(leaked, "CreateAccessKey", "UserName", "bob")
			issued := credentials{id: made.text("AccessKeyId"), secret: made.text("SecretAccessKey")}
			w.mustJSON(w.root, "POST", "/v1/access-keys/"+leaked.id+"/quarantine", `{}`)
			first := w.newest()
			w.quarantineWithOthers(leaked)
			row.after(w, leaked)
			plan := w.undoWith(w.root, v1.ChangesToUndo{Changes: []string{first}, DryRun: true})
			if len(plan.Overlapping) != row.overlapping {
				t.Fatalf("the plan is %+v, want %d overlapping changes", plan, row.overlapping)
			}
			w.mustUndo(w.root, append(plan.Overlapping, first)...)
			if want := row.overlapping > 0; w.authenticates(leaked) != want || w.authenticates(issued) != want {
				t.Errorf("the leaked key works: %v, the issued key: %v, want %v", w.authenticates(leaked), w.authenticates(issued), want)
			}
		})
	}
}

func TestTheHistoryNamesADeletedUsersLimitsAndHasMilliseconds(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.user("carol")
	w.pass(250 * time.Millisecond)
	w.mustJSON(w.root, "PUT", "/v1/users/carol/limits", `{"requests_per_second":5}`)
	change := w.newest()
	w.mustJSON(w.root, "DELETE", "/v1/users/carol?cascade=true", "")
	body := w.json(w.root, "GET", "/v1/history?change="+change, "").body
	if !strings.Contains(body, `"user/carol"`) || !strings.Contains(body, `"2026-11-24T12:00:00.25Z"`) {
		t.Errorf("the change is %s", body)
	}
}
