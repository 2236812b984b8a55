package api

import (
	"testing"

	"github.com/doorward/doorward/iam"
)

func (w *world) setKeyStatus(by credentials, user string, key credentials, status string) {
	w.t.Helper()
	w.must(by, "UpdateAccessKey", "UserName", user, "AccessKeyId", key.id, "Status", status)
}

func (w *world) quarantineWithOthers(key credentials) {
	w.t.Helper()
	w.mustJSON(w.root, "POST", "/v1/access-keys/"+key.id+"/quarantine", `{"other_users":true}`)
}

func TestAQuarantineStopsTheKeysThatTheLeakedKeyRestored(t *testing.T) {
	t.Parallel()
	for name, revoke := range map[string]func(*world) credentials{
		"a disabled key": func(w *world) credentials {
			key := w.user("bob")
			w.setKeyStatus(w.root, "bob", key, "Inactive")
			return key
		},
		"a deleted key": func(w *world) credentials {
			key := w.user("bob")
			w.must(w.root, "DeleteAccessKey", "UserName", "bob", "AccessKeyId", key.id)
			return key
		},
		"a replaced secret": func(w *world) credentials {
			w.user("bob")
			key := w.setPassword("bob", "Correct-Horse-1")
			w.setPassword("bob", "Correct-Horse-2")
			return key
		},
		"the service account of a deleted user": func(w *world) credentials {
			_, service := w.alice()
			w.mustJSON(w.root, "DELETE", "/v1/users/alice?cascade=true", "")
			return service
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for _, isByLeaked := range []bool{true, false} {
				w := newWorld(t)
				leaked := w.user("eve", allow("*", "*"))
				key := revoke(w)
				w.mustUndoEnabled(map[bool]credentials{true: leaked, false: w.root}[isByLeaked], w.newest())
				if !w.authenticates(key) {
					t.Fatal("the key is not restored")
				}
				w.quarantineWithOthers(leaked)
				if w.authenticates(key) == isByLeaked {
					t.Errorf("restored by the leaked key: %v, and works after the quarantine: %[1]v", isByLeaked)
				}
			}
		})
	}
}

func TestAnUndoHidesNoEnabledKeyFromAQuarantine(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	leaked, key := w.user("eve", allow("*", "*")), w.user("bob")
	w.setKeyStatus(w.root, "bob", key, "Inactive")
	w.setKeyStatus(leaked, "bob", key, "Active")
	w.mustJSON(w.root, "DELETE", "/v1/users/bob?cascade=true", "")
	w.mustUndo(w.root, w.newest())
	w.quarantineWithOthers(leaked)
	w.wantQuarantined(key.id)
}

func TestAnUndoThatEnablesNoKeyMarksNone(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	leaked, key := w.user("eve", allow("*", "*")), w.user("bob")
	w.mustJSON(w.root, "PATCH", "/v1/users/bob", `{"new_name":"rob"}`)
	w.mustUndo(leaked, w.newest())
	w.quarantineWithOthers(leaked)
	if !w.authenticates(key) {
		t.Error("the key is stopped")
	}
	w.must(w.root, "DeleteAccessKey", "UserName", "bob", "AccessKeyId", key.id)
	w.mustUndo(w.root, w.newest())
	if k, _ := w.store.View().AccessKey(iam.AccessKeyID(key.id)); k.EnabledBy != nil {
		t.Errorf("the key that is restored as disabled is enabled by %v", k.EnabledBy)
	}
}

func TestTheCreationOfARestoredKeyCanBeUndone(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	key := w.user("bob")
	created := w.newest()
	w.setKeyStatus(w.root, "bob", key, "Inactive")
	w.mustUndo(w.root, w.newest())
	if k, _ := w.store.View().AccessKey(iam.AccessKeyID(key.id)); k.EnabledBy == nil {
		t.Error("the key does not record who has enabled it")
	}
	w.mustUndo(w.root, created)
	if w.authenticates(key) {
		t.Error("the key still works")
	}
}
