package api

import (
	"net/http"
	"slices"
	"testing"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/iam"
)

func TestCallersAreToldWhoTheyAreAndWhatTheyMayAdminister(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	permitted := func(c credentials) (map[string]any, []string) {
		answer := w.mustJSON(c, "GET", "/v1/caller", "")
		var names []string
		for _, name := range answer["permissions"].([]any) {
			names = append(names, name.(string))
		}
		return answer, names
	}
	if who, may := permitted(w.root); who["kind"] != "root" || !slices.Contains(may, "doorward:UpdateSettings") || !slices.Contains(may, "iam:CreateUser") {
		t.Errorf("the root user: %v", who)
	}
	if who, may := permitted(w.user("bob", allow("s3:*", "*"))); who["user"] != "bob" || who["kind"] != "user" || len(may) > 0 {
		t.Errorf("a user without a policy: %v", who)
	}
	carol := w.user("carol", allow("iam:*", "*"), deny("iam:CreateUser", "*"), allow("doorward:ReadAudit", "arn:aws:iam::000000000000:user/carol"))
	if partial := w.mustJSON(carol, "GET", "/v1/caller", "")["partial"]; !slices.Equal(partial.([]any), []any{"doorward:ReadAudit"}) {
		t.Errorf("a user who may do something on some resources: %v", partial)
	}
	for name, row := range map[string]struct{ action, resource string }{
		"biller": {"doorward:ListUsage", "arn:aws:doorward:::bucket/photos"},
		"reader": {"doorward:SearchAccessLog", "arn:aws:doorward:::bucket/team-*"},
		"viewer": {"doorward:GetBucket", "arn:aws:s3:::photos"},
	} {
		partial, _ := w.mustJSON(w.user(name, allow(row.action, row.resource)), "GET", "/v1/caller", "")["partial"].([]any)
		if !slices.Equal(partial, []any{row.action}) {
			t.Errorf("a user with %s on some buckets: %v", row.action, partial)
		}
	}
	boss := w.user("boss", allow("*", "*"))
	w.tenant("mia", allow("*", "*"))
	w.sent = http.Header{call.AccountHeader: {"other"}}
	if who, _ := permitted(boss); who["kind"] != "user" || who["user"] != nil || who["account"] != "111111111111" {
		t.Errorf("a user who works in another account: %v", who)
	}
	w.sent = nil
	if _, may := permitted(carol); !slices.Contains(may, "iam:ListUsers") || slices.Contains(may, "iam:CreateUser") || slices.Contains(may, "doorward:ReadAudit") {
		t.Errorf("a user who may not create users: %v", may)
	}
}

func TestCallersAreToldWhatTheyMayDoWithBuckets(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.propose(iam.PutBucket{Bucket: iam.Bucket{Name: "shared", Account: account, Policy: `{"Statement":[{"Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::shared/*"}]}`}})
	alice := w.user("alice", allow("s3:GetObject", "arn:aws:s3:::photos/2026/*"), allow("s3:*", "arn:aws:s3:::alice-*"),
		`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"s3:ListBucket","Resource":"arn:aws:s3:::home-${aws:username}"}]}`)
	for who, row := range map[string]struct {
		caller credentials
		want   map[string]string // the reach of each way in, by bucket
	}{
		"a user":                   {alice, map[string]string{"photos": "read part", "alice-*": "read all, write all, delete all, list all, administer all", "home-alice": "list all", "shared": "read all"}},
		"a user without policies":  {w.user("bob"), map[string]string{"shared": "read all"}},
		"a user who may do it all": {w.user("carol", allow("s3:*", "*")), map[string]string{"*": "read all, write all, delete all, list all, administer all", "shared": "read all, write all, delete all, list all, administer all"}},
		"the root user":            {w.root, map[string]string{"*": "read all, write all, delete all, list all, administer all", "shared": "read all, write all, delete all, list all, administer all"}},
	} {
		got := map[string]string{}
		told := w.mustJSON(w.root, "GET", "/v1/users/alice/buckets", "")["buckets"].([]any)
		for i, b := range w.mustJSON(row.caller, "GET", "/v1/caller/buckets", "")["buckets"].([]any) {
			b := b.(map[string]any)
			if b["sources"] != nil {
				t.Errorf("%s is told of groups and policies: %v", who, b)
			}
			if who == "a user" && (told[i].(map[string]any)["bucket"] != b["bucket"] || ways(told[i].(map[string]any)["access"]) != ways(b["access"])) {
				t.Errorf("an administrator is told %v", told[i])
			}
			got[b["bucket"].(string)] = ways(b["access"])
		}
		for name, want := range row.want {
			if got[name] != want {
				t.Errorf("%s, %s: %q, want %q", who, name, got[name], want)
			}
		}
		if len(got) != len(row.want) {
			t.Errorf("%s: %v", who, got)
		}
	}
}
