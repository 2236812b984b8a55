package api

import (
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/linkpath"
)

func (w *world) link(c credentials, resource string, seconds int) answer {
	w.t.Helper()
	return w.json(c, "POST", "/v1/links", fmt.Sprintf(`{"resource":%q,"seconds":%d}`, resource, seconds))
}

func TestALinkIsAKeyForOneObject(t *testing.T) {
	t.Parallel()
	w := newWorldAs(t, call.Config{S3: "https://s3.example.org"})
	alice, bob := w.user("alice", allow("s3:GetObject", "arn:aws:s3:::photos/*")), w.user("bob", allow("s3:*", "*"))
	made := w.mustJSON(alice, "POST", "/v1/links", `{"resource":"s3://photos/2026/a b*+ü.jpg","seconds":604800,"download":true}`)
	link, err := url.Parse(made["url"].(string))
	if err != nil || link.Host != "s3.example.org" || link.Path != "/photos/2026/a b*+ü.jpg" || link.Query().Get("X-Amz-Expires") != "604800" ||
		!strings.HasPrefix(link.Query().Get("response-content-disposition"), "attachment; ") {
		t.Errorf("the URL is %s, %v", made["url"], err)
	}
	id := iam.AccessKeyID(made["access_key_id"].(string))
	s, ok := w.store.machine.View().ServiceAccount(id)
	if !ok || s.Parent != "alice" || !strings.Contains(s.Policy, `"arn:aws:s3:::photos/2026/a b${*}+ü.jpg"`) || strings.Contains(s.Policy, "s3:ListBucket") {
		t.Errorf("its key: %+v", s)
	}
	if listed := w.json(alice, "GET", "/v1/links", "").body; !strings.Contains(listed, `"resource":"s3://photos/2026/a b*+ü.jpg"`) || strings.Contains(listed, "Signature") {
		t.Errorf("it is listed as %s", listed)
	}
	if listed := w.json(bob, "GET", "/v1/links", "").body; strings.Contains(listed, string(id)) {
		t.Errorf("bob sees %s", listed)
	}
	w.want(w.json(bob, "DELETE", "/v1/links/"+string(id), ""), 404, "NoSuchEntity")
	w.mustJSON(alice, "DELETE", "/v1/links/"+string(id), "")
	if _, ok := w.store.machine.View().ServiceAccount(id); ok {
		t.Error("the key of a link outlives it")
	}
}

// TestALinkStaysOne: a key that others can read from an address gets no other rights later.
func TestALinkStaysOne(t *testing.T) {
	t.Parallel()
	w := newWorldAs(t, call.Config{S3: "https://s3.example.org"})
	alice := w.user("alice", allow("s3:*", "*"))
	id := w.mustJSON(alice, "POST", "/v1/links", `{"resource":"s3://photos/2026/","seconds":3600}`)["access_key_id"].(string)
	for _, change := range []string{`{"policy":""}`, `{"policy":` + fmt.Sprintf("%q", allow("s3:*", "*")) + `}`, `{"name":"backup"}`} {
		w.want(w.json(alice, "PATCH", "/v1/service-accounts/"+id, change), 400, "UnmodifiableEntity")
	}
	w.want(w.admin(alice, "POST", "update-service-account?accessKey="+id, object{"newName": "backup"}), 400, "UnmodifiableEntity")
	w.mustJSON(alice, "PATCH", "/v1/service-accounts/"+id, `{"status":"Inactive"}`)
}

// TestLinkAllowsNoPrivilegeEscalation: whoever cannot read an object now, or only with a session that a policy
// narrows, cannot let others read it.
func TestLinkAllowsNoPrivilegeEscalation(t *testing.T) {
	t.Parallel()
	w := newWorldAs(t, call.Config{S3: "https://s3.example.org"})
	alice := w.user("alice", allow("s3:GetObject", "arn:aws:s3:::photos/*"), allow("sts:AssumeRole", "*"))
	bob := w.user("bob", folderPolicy, allow("sts:AssumeRole", "*"))
	narrow := sessionOf(w.must(bob, "AssumeRole", "RoleArn", "arn:xxx:xxx:xxx:xxxx", "RoleSessionName", "s1",
		"Policy", policy.LinkDocument("photos/2026/05/")))
	key := w.mustJSON(bob, "POST", "/v1/service-accounts", `{}`)
	narrower := credentials{key["access_key_id"].(string), key["secret_access_key"].(string), ""}
	barred := w.user("barred", allow("s3:*", "*"), deny("doorward:CreateServiceAccount", "*"))
	for _, row := range []struct {
		name     string
		as       credentials
		resource string
		seconds  int
		status   int
		code     string
	}{
		{"an object of another bucket", alice, "s3://other/a.jpg", 60, 403, "AccessDenied"},
		{"a user who may make no keys", barred, "s3://photos/a.jpg", 60, 403, "AccessDenied"},
		{"the root user, whose rights nothing ends", w.root, "s3://photos/a.jpg", 60, 403, "AccessDenied"},
		{"a folder that alice may not list", alice, "s3://photos/2026/", 60, 403, "AccessDenied"},
		{"a bucket that alice may not list", alice, "s3://photos", 60, 403, "AccessDenied"},
		{"a folder beside that of bob", bob, "s3://photos/2026-secret/", 60, 403, "AccessDenied"},
		{"the folder above that of bob", bob, "s3://photos", 60, 403, "AccessDenied"},
		{"a session that may use less than the folder", narrow, "s3://photos/2026/", 60, 403, "AccessDenied"},
		{"a service account, which the link would outlast", narrower, "s3://photos/2026/a.jpg", 60, 403, "AccessDenied"},
		{"all buckets", bob, "*", 60, 400, "InvalidInput"},
		{"a user", bob, "arn:aws:iam::000000000000:user/alice", 60, 400, "InvalidInput"},
		{"a key that browsers change", alice, "s3://photos/../other/a.jpg", 60, 400, "InvalidInput"},
		{"a folder that browsers change", bob, "s3://photos/2026/../", 60, 400, "InvalidInput"},
		{"for ever", alice, "s3://photos/a.jpg", 0, 400, "ValidationError"},
		{"for more than a year", alice, "s3://photos/a.jpg", 31536001, 400, "ValidationError"},
	} {
		if got := w.link(row.as, row.resource, row.seconds); got.status != row.status || got.code != row.code {
			t.Errorf("%s: %d %s, want %d %s: %s", row.name, got.status, got.code, row.status, row.code, got.message)
		}
	}
}

// TestNoLinkIsMadeThatNeverWorks: what every sidecar refuses, whoever asks, is refused to whoever makes the link.
func TestNoLinkIsMadeThatNeverWorks(t *testing.T) {
	t.Parallel()
	w := newWorldAs(t, call.Config{S3: "https://s3.example.org"})
	alice := w.user("alice", allow("s3:*", "*"))
	long := strings.Repeat("x", 1024)
	for _, row := range []struct{ name, key, why string }{ // the key as JSON has it
		{"a NUL byte", `2026/a\u0000.jpg`, "NUL byte"},
		{"a folder with one", `2026\u0000/`, "NUL byte"},
		{"more than 1,024 bytes", long + "x", "limit is 1024"},
		{"another folder", `2026/../a.jpg`, "browsers"},
		{"this folder", `2026/./`, "browsers"},
		{"1,024 bytes", long, ""},
		{"odd characters", `a\n//\u0001 ...%00/..b?#&+`, ""},
	} {
		for _, seconds := range []int{60, 31536000} {
			a := w.json(alice, "POST", "/v1/links", fmt.Sprintf(`{"resource":"s3://photos/%s","seconds":%d}`, row.key, seconds))
			if works := a.status == 200; works != (row.why == "") || !works && (a.code != "InvalidInput" || !strings.Contains(a.message, row.why)) {
				t.Errorf("%s, for %d seconds: %d %s", row.name, seconds, a.status, a.body)
			}
		}
	}
	if listed := w.json(alice, "GET", "/v1/links", "").body; strings.Count(listed, "access_key_id") != 4 {
		t.Errorf("links are left of those that were refused: %s", listed)
	}
}

// folderPolicy lets somebody list and read photos/2026/.
var folderPolicy = policy.LinkDocument("photos/2026/")

func TestALinkToAFolderIsAKeyForThatFolder(t *testing.T) {
	t.Parallel()
	w := newWorldAs(t, call.Config{S3: "https://s3.example.org"})
	bob := w.user("bob", folderPolicy)
	for _, row := range []struct{ resource, url string }{
		{"s3://photos/2026/", "/photos/2026/"},
		{"s3://photos/2026/a b/ü/", "/photos/2026/a%20b/%C3%BC/"},
		{"s3://photos/2026/a.jpg", "/photos/2026/a.jpg"}, // for more than 7 days
	} {
		made := w.mustJSON(bob, "POST", "/v1/links", fmt.Sprintf(`{"resource":%q,"seconds":31536000}`, row.resource))
		path, at := strings.CutPrefix(made["url"].(string), "https://s3.example.org")
		id, secret, rest, is := linkpath.Parse(path)
		if !at || !is || string(id) != made["access_key_id"] || rest != row.url {
			t.Errorf("%s: %v", row.resource, made)
		}
		s, _ := w.store.machine.View().ServiceAccount(id)
		if s == nil || s.Policy != policy.LinkDocument(strings.TrimPrefix(row.resource, "s3://")) || strings.Contains(path, secret) {
			t.Errorf("%s: its key: %+v", row.resource, s)
		}
		if listed := w.json(bob, "GET", "/v1/links", "").body; !strings.Contains(listed, fmt.Sprintf(`"resource":%q`, row.resource)) || strings.Contains(listed, "/-/") {
			t.Errorf("it is listed as %s", listed)
		}
		key := credentials{string(id), secret, ""}
		w.want(w.call(key, "GetCallerIdentity"), 403, "AccessDenied")
		w.want(w.call(key, "GetSessionToken"), 403, "AccessDenied")
		w.want(w.json(key, "GET", "/v1/caller", ""), 403, "AccessDenied")
		w.want(w.json(key, "GET", "/v1/links", ""), 403, "AccessDenied")
	}
}

// TestALinkEndsWithTheKeyThatMadeIt: whoever gave a user a key for two hours did not give a link for a day.
func TestALinkEndsWithTheKeyThatMadeIt(t *testing.T) {
	t.Parallel()
	w := newWorldAs(t, call.Config{S3: "https://s3.example.org"})
	w.user("bob", folderPolicy, allow("sts:AssumeRole", "*"))
	made := w.mustJSON(w.root, "POST", "/v1/users/bob/access-keys", fmt.Sprintf(`{"expires":%q}`, w.now().Add(2*time.Hour).Format(time.RFC3339)))
	key := credentials{made["access_key_id"].(string), made["secret_access_key"].(string), ""}
	session := sessionOf(w.must(key, "AssumeRole", "RoleArn", "arn:xxx:xxx:xxx:xxxx", "RoleSessionName", "s1"))
	for name, by := range map[string]credentials{"the key": key, "its session": session} {
		for _, resource := range []string{"s3://photos/2026/", "s3://photos/2026/a.jpg"} {
			if a := w.link(by, resource, 86400); a.status != 403 || !strings.Contains(a.message, "anything that lasts longer") {
				t.Errorf("%s: a link to %s for a day: %d %s", name, resource, a.status, a.body)
			}
			w.want(w.link(by, resource, 3600), 200, "")
		}
	}
}

// TestLinksSayWhenTheyEnd, which the greatest age of keys may do before.
func TestLinksSayWhenTheyEnd(t *testing.T) {
	t.Parallel()
	w := newWorldAs(t, call.Config{S3: "https://s3.example.org"})
	bob := w.user("bob", folderPolicy)
	w.mustJSON(w.root, "PATCH", "/v1/settings", `{"key_max_age":864000}`)
	made := w.mustJSON(bob, "POST", "/v1/links", `{"resource":"s3://photos/2026/","seconds":31536000}`)
	if want := w.now().Add(10 * 24 * time.Hour).UTC().Format(time.RFC3339); made["expires"] != want {
		t.Errorf("it ends at %s, want %s", made["expires"], want)
	}
}

func TestLinksThatHaveEndedMakeRoom(t *testing.T) {
	t.Parallel()
	w := newWorldAs(t, call.Config{S3: "https://s3.example.org"})
	alice := w.user("alice", allow("s3:GetObject", "*"))
	w.want(w.link(alice, "s3://photos/a.jpg", 60), 200, "")
	w.pass(2 * time.Minute)
	if listed := w.json(alice, "GET", "/v1/links", "").body; strings.Contains(listed, "a.jpg") {
		t.Errorf("a link that has ended is listed: %s", listed)
	}
	w.want(w.link(alice, "s3://photos/b.jpg", 60), 200, "")
	kept := 0
	for range w.store.machine.View().ServiceAccountsOf(account, "alice") {
		kept++
	}
	if kept != 1 {
		t.Errorf("%d keys are kept, want that of the link that works", kept)
	}
}
