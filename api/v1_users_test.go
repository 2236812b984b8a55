package api

import (
	"fmt"
	"strings"
	"testing"
)

func TestUsersAreListedWithWhatNeedsAttention(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.user("alice", allow("s3:*", "*"))
	w.must(w.root, "CreateUser", "UserName", "bob")
	w.must(w.root, "CreateGroup", "GroupName", "staff")
	w.must(w.root, "PutGroupPolicy", "GroupName", "staff", "PolicyName", "p", "PolicyDocument", allow("s3:ListBucket", "*"))
	w.must(w.root, "AddUserToGroup", "GroupName", "staff", "UserName", "alice")
	w.mustJSON(w.root, "PATCH", "/v1/users/bob", `{"status":"Inactive"}`)
	listed := func(c credentials) (alice, bob map[string]any) {
		users := w.mustJSON(c, "GET", "/v1/users", "")["users"].([]any)
		return users[0].(map[string]any), users[1].(map[string]any)
	}
	alice, bob := listed(w.root)
	if alice["name"] != "alice" || alice["policies"] != 2.0 || alice["oldest_key"] == nil || alice["groups"].([]any)[0] != "staff" {
		t.Errorf("alice: %v", alice)
	}
	if bob["status"] != "Inactive" || bob["policies"] != 0.0 || bob["oldest_key"] != nil {
		t.Errorf("bob: %v", bob)
	}
	w.shows("users", "name", map[string]string{"no-permissions": "[bob]", "inactive": "[bob]"})
	if alice, _ := listed(w.user("carol", allow("iam:ListUsers", "*"))); alice["name"] != "alice" || alice["policies"] != nil || alice["groups"] != nil {
		t.Errorf("without iam:GetUser: %v", alice)
	}
}

// shows holds what a list has, by name, if it is asked for some alone.
func (w *world) shows(list, name string, wanted map[string]string) {
	w.t.Helper()
	for show, want := range wanted {
		var got []any
		for _, x := range w.mustJSON(w.root, "GET", "/v1/"+list+"?MaxItems=1000&show="+show, "")[strings.ReplaceAll(list, "-", "_")].([]any) {
			got = append(got, x.(map[string]any)[name])
		}
		if fmt.Sprint(got) != want {
			w.t.Errorf("%s that are %s: %v, want %s", list, show, got, want)
		}
	}
}
