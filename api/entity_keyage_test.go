package api

import (
	"net/http"
	"strings"
	"testing"
	"time"
)

const maxAgeOfADay = `{"key_max_age":86400}`

func TestKeyMaxAgeCannotExpireTheLastAdministrator(t *testing.T) {
	t.Parallel()
	set := func(w *world, c credentials) answer { return w.json(c, "PATCH", "/v1/settings", maxAgeOfADay) }
	for name, change := range map[string]func(*world, credentials) answer{
		"with her key":     set,
		"with her session": func(w *world, alice credentials) answer { return set(w, sessionOf(w.must(alice, "AssumeRole"))) },
		"by an operator":   func(w *world, _ credentials) answer { return set(w, w.key("operator")) },
		"from inside a tenant": func(w *world, alice credentials) answer {
			w.sent = http.Header{"X-Doorward-Account": {"111111111111"}}
			defer func() { w.sent = nil }()
			return set(w, alice)
		},
		"by an undo": func(w *world, alice credentials) answer {
			w.want(set(w, w.root), 200, "")
			w.mustJSON(w.root, "PATCH", "/v1/settings", `{"key_max_age":0}`)
			return w.undo(alice, w.newest())
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			alice := w.user("alice", administrator)
			w.user("bob", administrator)
			w.must(w.root, "CreateUser", "UserName", "operator")
			w.must(w.root, "PutUserPolicy", "UserName", "operator", "PolicyName", "p", "PolicyDocument", allow("doorward:*", "*"))
			w.pass(48 * time.Hour)
			w.tenant("carol", administrator)
			w.want(change(w, alice), 400, "UnmodifiableEntity")
			w.must(alice, "ListUsers")

			bob := w.key("bob")
			accepted := change(w, alice)
			w.want(accepted, 200, "")
			wantAgedKeys(t, accepted, "2 access keys")
			w.want(w.call(alice, "ListUsers"), 403, "InvalidClientTokenId")

			// An administrator whose keys are too old does not count.
			w.want(w.call(bob, "DeleteUserPolicy", "UserName", "bob", "PolicyName", "p0"), 400, "UnmodifiableEntity")
		})
	}
}

func wantAgedKeys(t *testing.T, a answer, count string) {
	t.Helper()
	if got := warningsOf(t, a); len(got) != 1 || !strings.Contains(got[0], " "+count+" ") {
		t.Errorf("the warnings are %q, want one about %s", got, count)
	}
}

func TestKeyMaxAgeCountsTheKeysThatStop(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.user("oldest")
	w.pass(96 * time.Hour)
	w.mustJSON(w.user("alice"), "POST", "/v1/service-accounts", `{}`)
	w.tenant("carol", administrator)
	w.user("disabled")
	w.mustJSON(w.root, "PATCH", "/v1/users/disabled", `{"status":"Inactive"}`)
	w.pass(48 * time.Hour)
	operator := w.user("operator", allow("doorward:*", "*")) // the account has no administrator to lose
	wantAgedKeys(t, w.json(operator, "PATCH", "/v1/settings", `{"key_max_age":259200}`), "1 access key")
	wantAgedKeys(t, w.json(operator, "PATCH", "/v1/settings", maxAgeOfADay), "3 access keys")
	for _, harmless := range []string{maxAgeOfADay, `{"key_max_age":3600}`, `{"key_max_age":0}`} {
		if a := w.json(operator, "PATCH", "/v1/settings", harmless); a.status != 200 || warningsOf(t, a) != nil {
			t.Errorf("%s: %d %q", harmless, a.status, warningsOf(t, a))
		}
	}
	wantAgedKeys(t, w.json(w.root, "POST", "/v1/undo", `{"dry_run":true,"changes":["`+w.newest()+`"]}`), "4 access keys")
}
