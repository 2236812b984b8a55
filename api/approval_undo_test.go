package api

import "testing"

func TestARequestIsEndedAgainAfterUndo(t *testing.T) {
	t.Parallel()
	w, zoe, ann := askingWorld(t)
	bob := w.user("bob", allow("doorward:Read*", "*"))
	path := "/v1/access-requests/" + w.approved(zoe, ann, readsOf2026)
	w.mustJSON(ann, "DELETE", path, "")
	for _, by := range []credentials{ann, zoe} {
		w.mustUndo(w.root, w.newest())
		if status := w.mustJSON(by, "GET", path, "")["status"]; status != "approved" {
			t.Errorf("after undo the request is %v", status)
		}
		w.want(w.json(bob, "DELETE", path, ""), 404, "NoSuchEntity")
		w.want(w.undo(bob, w.newest()), 403, "AccessDenied")
		if status := w.mustJSON(by, "DELETE", path, "")["status"]; status != "ended" {
			t.Errorf("the request is %v", status)
		}
		w.wantInline("zoe", "p0")
	}
	w.want(w.json(ann, "DELETE", path, ""), 400, "UnmodifiableEntity")
}
