package api

import (
	"fmt"
	"testing"
)

func TestUndoRestoresAnEntityWhoseNameWasReused(t *testing.T) {
	t.Parallel()
	for kind, more := range map[string][]string{"User": nil, "Group": nil, "Role": {"AssumeRolePolicyDocument", trustIn(home + "root")}} {
		w := newWorld(t)
		name := []string{kind + "Name", "backup"}
		id := func() string { return w.must(w.root, "Get"+kind, name...).text(kind + "Id") }
		w.must(w.root, "Create"+kind, append(name, more...)...)
		original := id()
		w.must(w.root, "Delete"+kind, name...)
		deleted := w.newest()
		w.must(w.root, "Create"+kind, append(name, more...)...)
		created, hasty := w.newest(), id()

		w.want(w.undo(w.root, deleted), 409, "DeleteConflict")
		w.mustJSON(w.root, "POST", "/v1/undo", `{"dry_run":true,"changes":["`+deleted+`","`+created+`"]}`)
		deleter := w.user("deleter", allow("iam:Delete* iam:Get* iam:List* doorward:*", "*"))
		w.want(w.undo(deleter, deleted, created), 403, "AccessDenied")
		if id() != hasty {
			t.Errorf("%s: a conflict, a dry run or a denied undo has changed it", kind)
		}
		w.mustUndo(w.root, deleted, created)
		if id() != original || original == hasty {
			t.Errorf("%s: its ID is %s, want %s", kind, id(), original)
		}
	}
}

func TestTheCredentialsOfAReusedNameFollowTheUndo(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	key, service := w.alice()
	first := len(w.store.past)
	w.mustJSON(w.root, "DELETE", "/v1/users/alice?cascade=true", "")
	hasty := w.user("alice", allow("sts:*", "*"))
	var changes []string
	for _, e := range w.store.past[first:] {
		changes = append(changes, fmt.Sprint(e.Index))
	}
	session := sessionOf(w.must(hasty, "GetSessionToken"))
	w.mustUndo(w.root, changes...)
	for _, c := range []credentials{key, service} {
		w.must(c, "GetCallerIdentity")
	}
	for _, c := range []credentials{hasty, session} {
		w.want(w.call(c, "GetCallerIdentity"), 403, "InvalidClientTokenId")
	}
}
