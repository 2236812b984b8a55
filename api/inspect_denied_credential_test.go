package api

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/nodeapi"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

func TestADenialDescribesOnlyACredentialOfTheAccount(t *testing.T) {
	t.Parallel()
	follows := new(refusing)
	w := newWorldAs(t, call.Config{Sidecars: follows})
	ann := w.user("ann", allow("s3:*", "*"))
	app, tenant := w.newServiceAccount(ann), w.withAccount("physics")
	w.mustJSON(ann, "PATCH", "/v1/service-accounts/"+app.id, `{"status":"Inactive"}`)
	w.mustJSON(w.root, "PUT", "/v1/buckets/photos", `{"account":"`+string(account)+`"}`)
	type record = iam.RefusedRequest
	unchanged := func(*record) {}
	reject := func(r *record) { *r = record{AccessKey: r.AccessKey, Time: r.Time} }
	for _, row := range []struct {
		name, key string
		change    func(*record)
		want      string
	}{
		{"a working key", ann.id, unchanged, "access key, active, allowed now"},
		{"a key that was disabled later", app.id, unchanged, "service account, disabled"},
		{"a rejected key", app.id, reject, "service account, disabled"},
		{"a rejected key of a tenant", tenant.id, reject, ""},
		{"the password of an earlier user with that name", w.setPassword("ann", "Correct-Horse-7").id, func(r *record) { r.Time = 1 }, "access key, deleted"},
		{"a session that an older sidecar denied explicitly", "ASIAGONE", func(r *record) { r.NoAllow = false }, "session, deleted"},
		{"an unknown key", "AKIAGONE", reject, ""},
		{"another account's earlier key with that ID", ann.id, func(r *record) { r.Account = "111122223333" }, ""},
		{"a deleted key, which may have been restricted later", "AKIAGONE", unchanged, "access key, deleted"},
		{"an unrestricted session that has expired", "ASIAGONE", unchanged, "session, deleted, allowed now"},
		{"the managed Deny of a session", "ASIAGONE", func(r *record) { r.ByOwnPolicy, r.HasSessionPolicy = true, true }, "session, deleted, own policy"},
		{"a deleted, restricted key", "AKIAGONE", func(r *record) { r.HasSessionPolicy = true }, "service account, deleted"},
		{"its user's denial, from an older sidecar", "AKIAGONE", func(r *record) { r.Reason = "no identity policy of the user allows" }, "service account, deleted"},
		{"its own Deny, from an older sidecar", "AKIAGONE", func(r *record) { r.Policy = "service account AKIAGONE" }, "service account, deleted, own policy"},
		{"the Deny of a session", "ASIAGONE", func(r *record) { r.Policy, r.HasSessionPolicy = "session policy 1", true }, "session, deleted, own policy"},
		{"an LDAP session", "ASIAGONE", func(r *record) {
			r.Parent = account.Root()
			r.Reason, r.HasSessionPolicy = "no session policy allows", true
		}, "session, deleted"},
	} {
		follows.all.Requests = []nodeapi.Refusal{refusalTo(home+"user/ann", "arn:aws:s3:::photos/a", func(r *record) {
			r.AccessKey = iam.AccessKeyID(row.key)
			r.Time = iam.At(w.now())
			row.change(r)
		})}
		r := decodeAnswer[v1.Refused](t, w.json(w.root, "GET", "/v1/refused-requests", "")).Requests[0]
		got := ""
		if r.Credential != nil {
			got = fmt.Sprintf("%s, %s", r.Credential.Kind, r.Credential.State)
		}
		if r.DeniedByOwnPolicy {
			got += ", own policy"
		}
		if r.AllowedNow {
			got += ", allowed now"
		}
		if got != row.want {
			t.Errorf("%s: %q, want %q", row.name, got, row.want)
		}
	}
}

func TestARoleIsExplainedByItsName(t *testing.T) {
	t.Parallel()
	w := newWorldAs(t, call.Config{})
	w.must(w.root, "CreateRole", "RoleName", "backup", "AssumeRolePolicyDocument",
		policyWith(`{"Effect":"Allow","Action":"sts:AssumeRole","Principal":{"AWS":"`+string(account)+`"}}`))
	x := decodeAnswer[v1.Explanation](t, w.json(w.root, "POST", "/v1/explain", `{"role":"backup","action":"s3:GetObject","resource":"photos/a"}`))
	if !strings.Contains(x.String(), "requested by "+home+"role/backup") || x.Credential != nil {
		t.Errorf("%s%+v", x, x.Credential)
	}
}

// describeRejected returns what a viewer reads of the credential of a rejected request.
func describeRejected(t *testing.T, w *world, follows *refusing, viewer credentials, id string) *v1.Credential {
	follows.all.Requests = []nodeapi.Refusal{{RefusedRequest: iam.RefusedRequest{AccessKey: iam.AccessKeyID(id), Time: iam.At(w.now())}}}
	return decodeAnswer[v1.Refused](t, w.json(viewer, "GET", "/v1/refused-requests", "")).Requests[0].Credential
}

func TestADenyOnListingCredentialsHidesThemInDenials(t *testing.T) {
	t.Parallel()
	follows := new(refusing)
	w := newWorldAs(t, call.Config{Sidecars: follows})
	ann, bob := w.user("ann", allow("s3:*", "*")), w.user("bob", allow("s3:*", "*"))
	listedWith := map[string]string{
		"iam:ListAccessKeys":           ann.id,
		"doorward:ListServiceAccounts": w.newServiceAccount(ann).id,
		"doorward:ListSessions":        w.must(ann, "GetSessionToken").text("AccessKeyId"),
	}
	for permission, id := range listedWith {
		viewer := w.user("viewer"+id, policyWith(`{"Effect":"Allow","Action":"doorward:ListRefusedRequests","Resource":"*"}`,
			`{"Effect":"Deny","Action":"`+permission+`","Resource":"`+home+`user/ann"}`))
		if got := describeRejected(t, w, follows, viewer, id); got != nil {
			t.Errorf("despite a Deny on %s: %+v", permission, got)
		}
		if found := w.json(viewer, "GET", "/v1/refused-requests?user=ann", "").body; strings.Contains(found, id) {
			t.Errorf("despite a Deny on %s, the filter reveals the owner: %s", permission, found)
		}
		if describeRejected(t, w, follows, viewer, bob.id) == nil || describeRejected(t, w, follows, w.root, id) == nil {
			t.Errorf("a Deny on %s hides too much", permission)
		}
	}
}

func TestAKeyListNamesWhyAKeyIsRejected(t *testing.T) {
	t.Parallel()
	s := newPeopleWorld(t)
	want := func(viewer, key credentials, state v1.CredentialState) {
		t.Helper()
		keys := decodeAnswer[v1.AllAccessKeys](t, s.json(viewer, "GET", "/v1/access-keys", "")).Keys
		isListed := slices.ContainsFunc(keys, func(k v1.OwnedKey) bool { return string(k.ID) == key.id && k.State == state })
		if !isListed || s.authenticates(key) {
			t.Errorf("%s works, or is not listed as %s: %+v", key.id, state, keys)
		}
	}
	leaked := s.user("bob", allow("s3:*", "*"))
	s.mustJSON(s.root, "POST", "/v1/access-keys/"+leaked.id+"/quarantine", "{}")
	want(s.root, leaked, v1.CredentialQuarantined)

	program := s.program(s.signInAs(example, "1", "ann", "staff"))
	s.pass(fortyDays)
	s.review()
	want(s.root, program, v1.CredentialUserSuspended)

	tenant := s.withAccount("physics")
	s.mustJSON(s.root, "PATCH", "/v1/accounts/physics", `{"status":"Inactive"}`)
	s.sent = http.Header{call.AccountHeader: {"physics"}}
	want(s.root, tenant, v1.CredentialAccountDisabled)
}
