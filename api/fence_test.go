package api

import (
	"context"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/nodeapi"
	"github.com/doorward/doorward/iam"
)

// watched are sidecars that a test moves.
type watched struct {
	behind bool
	asked  []time.Duration
}

func (w *watched) Refusals(context.Context, iam.AccountID, int) nodeapi.Refusals {
	return nodeapi.Refusals{}
}
func (w *watched) Sidecars(ctx context.Context) nodeapi.Sidecars { return w.Fence(ctx, 0, 0) }

func (w *watched) Fence(_ context.Context, index iam.Index, limit time.Duration) nodeapi.Sidecars {
	w.asked = append(w.asked, limit)
	late := nodeapi.Sidecar{Name: "s 2\r\nX: y", Index: index, Serves: true, Connected: true, Until: time.Unix(0, 0)}
	all := nodeapi.Sidecars{Sidecars: []nodeapi.Sidecar{{Name: "s1", Index: index, Serves: true, Connected: true}, late, {Name: "new", Connected: true}}}
	if w.behind {
		all.Sidecars[1].Index, all.Silent = 0, []string{"n3"}
	}
	return all
}

func TestWhatTakesAuthorityAwayWaitsForSidecars(t *testing.T) {
	t.Parallel()
	for _, row := range []struct {
		name         string
		method, path string
		body         string
		header       string
		behind       bool
		limit        time.Duration // zero: nobody waits
		applied      string
	}{
		{"a new user takes nothing away", "POST", "/v1/users", `{"name":"bob"}`, "", false, 0, ""},
		{"a user is disabled", "PATCH", "/v1/users/alice", `{"status":"Inactive"}`, "", false, 5 * time.Second, "2/2; ms="},
		{"a sidecar does not follow", "PATCH", "/v1/users/alice", `{"status":"Inactive"}`, "", true, 5 * time.Second, "1/2; ms="},
		{"the caller wants a longer wait", "PATCH", "/v1/users/alice", `{"status":"Inactive"}`, "20", false, 20 * time.Second, "2/2; ms="},
		{"the caller wants a wait in its own unit", "PATCH", "/v1/users/alice", `{"status":"Inactive"}`, "300ms", false, 300 * time.Millisecond, "2/2; ms="},
		{"the caller does not want to wait", "PATCH", "/v1/users/alice", `{"status":"Inactive"}`, "0", false, 0, ""},
		{"reading takes nothing away", "GET", "/v1/users/alice", "", "", false, 0, ""},
	} {
		follows := &watched{behind: row.behind}
		w := newWorldAs(t, call.Config{Sidecars: follows})
		w.mustJSON(w.root, "POST", "/v1/users", `{"name":"alice"}`)
		follows.asked = nil
		answer := w.fenced(t, row.method, row.path, row.body, row.header)
		if got := answer.Get("X-Doorward-Applied"); !strings.HasPrefix(got, row.applied) || (row.applied == "") != (got == "") {
			t.Errorf("%s: X-Doorward-Applied %q, want %q", row.name, got, row.applied)
		}
		if (row.limit == 0) != (len(follows.asked) == 0) || row.limit != 0 && follows.asked[0] != row.limit {
			t.Errorf("%s: waited %v, want %v", row.name, follows.asked, row.limit)
		}
		behind, silent := answer.Values("X-Doorward-Behind"), answer.Values("X-Doorward-Silent")
		if row.behind != (len(behind) == 1 && behind[0] == "s%202%0D%0AX:%20y; until=1970-01-01T00:00:00Z" && len(silent) == 1) {
			t.Errorf("%s: behind %q, silent %q", row.name, behind, silent)
		}
	}
}

func (w *world) fenced(t *testing.T, method, path, body, wait string) http.Header {
	t.Helper()
	if w.sent = nil; wait != "" {
		w.sent = http.Header{"X-Doorward-Wait": {wait}}
	}
	a := w.json(w.root, method, path, body)
	if a.status != http.StatusOK {
		t.Fatalf("%s %s: %d %s", method, path, a.status, a.body)
	}
	return a.header
}

// TestWhoTakesAwayAgainWaitsLikeTheFirst plays a client whose first answer was lost: it is told that nothing is left when that is
// true at the S3 servers, too.
func TestWhoTakesAwayAgainWaitsLikeTheFirst(t *testing.T) {
	t.Parallel()
	follows := &watched{}
	w := newWorldAs(t, call.Config{Sidecars: follows})
	w.mustJSON(w.root, "POST", "/v1/users", `{"name":"alice"}`)
	w.must(w.root, "PutUserPolicy", "UserName", "alice", "PolicyName", "p", "PolicyDocument", `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"s3:GetObject","Resource":"*"}]}`)
	for _, again := range []bool{false, true} {
		follows.asked = nil
		a := w.call(w.root, "DeleteUserPolicy", "UserName", "alice", "PolicyName", "p")
		if (a.status == http.StatusOK) == again || again && a.code != string(iam.NoSuchEntity) {
			t.Errorf("again %v: %d %s", again, a.status, a.body)
		}
		if len(follows.asked) != 1 || follows.asked[0] != call.FenceTime {
			t.Errorf("again %v: waited %v", again, follows.asked)
		}
	}
	follows.asked = nil
	if a := w.call(w.root, "GetUser", "UserName", "nobody"); a.code != string(iam.NoSuchEntity) || len(follows.asked) != 0 {
		t.Errorf("who only reads: %d %s, waited %v", a.status, a.code, follows.asked)
	}
}

// TestARetriedRevocationNamesTheSidecars covers the three responses to a retry: the first result, success without a change, and 404.
func TestARetriedRevocationNamesTheSidecars(t *testing.T) {
	t.Parallel()
	w := newWorldAs(t, call.Config{Sidecars: &watched{behind: true}})
	for _, name := range []string{"alice", "bob"} {
		w.must(w.root, "CreateUser", "UserName", name)
	}
	w.must(w.root, "CreateGroup", "GroupName", "staff")
	w.members("staff", 1)
	w.must(w.root, "CreateGroup", "GroupName", "admins")
	w.must(w.root, "AddUserToGroup", "GroupName", "admins", "UserName", "alice")
	for name, row := range map[string]struct {
		revoke func() answer
		token  string
		status int
	}{
		"the first result": {func() answer {
			return w.call(w.root, "RemoveUserFromGroup", "GroupName", "admins", "UserName", "alice")
		}, "same", 200},
		"no change": {func() answer { return w.json(w.root, "DELETE", "/v1/groups/staff/members", "") }, "", 200},
		"not found": {func() answer { return w.json(w.root, "DELETE", "/v1/users/bob", "") }, "", 404},
	} {
		w.sent = http.Header{"X-Doorward-Request": {row.token}}
		for _, status := range []int{200, row.status} {
			if a := row.revoke(); a.status != status || !strings.HasPrefix(a.header.Get("X-Doorward-Applied"), "1/2") || a.header.Get("X-Doorward-Behind") == "" {
				t.Errorf("%s: %d %v", name, a.status, a.header)
			}
		}
	}
}
