package api

import (
	"slices"
	"testing"

	"github.com/doorward/doorward/iam"
)

func TestServiceControlPoliciesOfATenantNeedAnAllow(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	bob := w.tenant("bob", allow("*", "*"))
	allows, denies := allow("*", "*"), deny("s3:DeleteBucket", "*")
	set := func(list string) answer {
		return w.json(w.root, "PATCH", "/v1/accounts/other", `{"service_control_policies":[`+list+`]}`)
	}
	w.want(w.json(w.root, "POST", "/v1/accounts", `{"name":"new","service_control_policies":[`+quote(denies)+`]}`), 400, "ValidationError")
	w.want(set(quote(denies)), 400, "ValidationError")
	w.want(set(quote(denies)+","+quote(allows)), 200, "")
	w.want(set(quote(denies)), 400, "ValidationError") // the removal of the only Allow
	w.must(bob, "ListUsers")
	w.want(set(""), 200, "")

	w.want(set(quote(allows)), 200, "")
	first := w.newest()
	w.want(set(quote(allows)+","+quote(denies)), 200, "")
	w.want(w.undo(w.root, first), 409, "DeleteConflict") // it would leave only the Deny
	w.must(bob, "ListUsers")
	w.mustUndo(w.root, first, w.newest())

	// An earlier release has stored such a policy.
	stored, _ := w.store.View().Account("111111111111")
	old := *stored
	old.ServiceControl = []string{denies}
	w.propose(iam.UpdateAccount{Account: old})
	w.mustJSON(w.root, "PATCH", "/v1/accounts/other", `{"email":"it@example.org"}`)
	w.want(set(quote(denies)), 200, "")
	w.want(set(quote(allows)), 200, "")
	w.mustUndo(w.root, w.newest())
	if a, _ := w.store.View().Account(old.ID); !slices.Equal(a.ServiceControl, old.ServiceControl) {
		t.Errorf("the undo has restored %q", a.ServiceControl)
	}
}

func TestAccountsWithAPendingProviderAreListed(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	bob := w.tenant("bob", allow("*", "*"))
	count := func() int {
		return len(w.mustJSON(w.root, "GET", "/v1/accounts?show=pending-provider", "")["accounts"].([]any))
	}
	w.propose(iam.CreateProvider{Provider: iam.Provider{Account: "111111111111", URL: "allowed.example.com"}})
	if n := count(); n != 0 {
		t.Errorf("%d accounts are listed, want none", n)
	}
	w.must(bob, "CreateOpenIDConnectProvider", "Url", example, "ClientIDList.member.1", "app")
	if n := count(); n != 1 {
		t.Errorf("%d accounts are listed, want 1", n)
	}
}
