package api

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/fsm"
	"github.com/doorward/doorward/iam"
)

func TestOnlyCallersWhoCanDescribeTheClusterSeeNodesInErrors(t *testing.T) {
	t.Parallel()
	const address = "store-2:8471"
	for name, fail := range map[string]func(w *world, stale *error){
		"no leader":       func(w *world, _ *error) { w.store.busy = fmt.Errorf("%s is down; %w", address, iam.ErrUnchanged) },
		"unknown outcome": func(w *world, _ *error) { w.store.busy = errors.New(address + " did not respond") },
		"a stale node":    func(_ *world, stale *error) { *stale = errors.New(address + " is down") },
	} {
		var stale error
		w := newWorldAs(t, call.Config{Stale: func() error { return stale }})
		callers := map[string]credentials{
			"root": w.root, "operator": w.user("ada", administrator), "user": w.user("bob", allow("iam:*", "*")), "tenant": w.tenant("pia", administrator),
		}
		for who, c := range callers {
			for api, ask := range map[string]func() answer{
				"IAM": func() answer { return w.call(c, "CreateUser", "UserName", "new") },
				"/v1": func() answer { return w.json(c, "POST", "/v1/users", `{"name":"new"}`) },
			} {
				fail(w, &stale)
				if a := ask(); a.status != 503 || strings.Contains(a.body, address) != (who == "root" || who == "operator") {
					t.Errorf("%s, %s, %s: %d %s", name, who, api, a.status, a.body)
				}
			}
		}
	}
}

// Clients repeat a request after 503, but not after an error about their credentials.
func TestCallersAreNotRejectedBeforeTheStoreIsCreated(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.store.machine = fsm.New()
	for name, a := range map[string]answer{
		"IAM": w.call(w.root, "ListUsers"),
		"STS": w.call(w.root, "GetCallerIdentity"),
		"/v1": w.json(w.root, "GET", "/v1/cluster", ""),
	} {
		if a.status != 503 {
			t.Errorf("%s: %d %s", name, a.status, a.body)
		}
	}
}

func TestOnlyCallersWhoCanDescribeTheClusterSeeSilentNodes(t *testing.T) {
	t.Parallel()
	w := newWorldAs(t, call.Config{Sidecars: &watched{behind: true}})
	for by, want := range map[credentials]string{w.root: "n3", w.tenant("pia", administrator): "(hidden)"} {
		w.must(by, "CreateUser", "UserName", "leaver")
		if got := w.must(by, "DeleteUser", "UserName", "leaver").header.Get("X-Doorward-Silent"); got != want {
			t.Errorf("X-Doorward-Silent is %q, want %q", got, want)
		}
	}
}

func TestEveryKindOfSessionCanRevokeItself(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	alice := w.user("alice", administrator)
	for _, start := range [][]string{{"GetSessionToken"}, {"GetFederationToken", "Name", "job"}, {"AssumeRole"}} {
		session := sessionOf(w.must(alice, start[0], start[1:]...))
		w.mustJSON(session, "DELETE", "/v1/caller/session", "")
		w.want(w.call(session, "GetCallerIdentity"), 403, "InvalidClientTokenId")
	}
}
