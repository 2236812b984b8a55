package api

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/iam"
)

// serviceAccountFor creates a service account of the caller that expires after a duration.
func (w *world) serviceAccountFor(c credentials, lifetime time.Duration) credentials {
	w.t.Helper()
	made := w.mustJSON(c, "POST", "/v1/service-accounts", fmt.Sprintf(`{"expires":%q}`, w.now().Add(lifetime).UTC().Format(time.RFC3339)))
	return credentials{made["access_key_id"].(string), made["secret_access_key"].(string), ""}
}

// wantServiceAccounts checks which of some service accounts still exist.
func (w *world) wantServiceAccounts(among []credentials, want ...credentials) {
	w.t.Helper()
	for i, c := range among {
		if _, exists := w.store.View().ServiceAccount(iam.AccessKeyID(c.id)); exists != slices.Contains(want, c) {
			w.t.Errorf("service account %d exists: %v", i, exists)
		}
	}
}

func TestAtTheLimitANewServiceAccountReplacesTheOneThatExpiredFirst(t *testing.T) {
	t.Parallel()
	w := newWorldAs(t, call.Config{S3: "https://s3.example.org"})
	w.mustJSON(w.root, "PATCH", "/v1/settings", `{"service_accounts":4}`)
	ann, bob := w.user("ann", allow("s3:*", "*")), w.user("bob")
	foreign := w.serviceAccountFor(bob, time.Minute)
	link := credentials{id: w.mustJSON(ann, "POST", "/v1/links", `{"resource":"s3://photos/a","seconds":60}`)["access_key_id"].(string)}
	second, first, working := w.serviceAccountFor(ann, 2*time.Hour), w.serviceAccountFor(ann, time.Hour), w.serviceAccountFor(ann, 9*time.Hour)
	all := []credentials{first, second, working, foreign, link}
	w.pass(3 * time.Hour)

	w.serviceAccountFor(ann, time.Hour)
	w.wantServiceAccounts(all, all...) // below the limit, an expired one can still be extended

	w.want(w.json(ann, "POST", "/v1/service-accounts", `{"access_key_id":"`+foreign.id+`","secret_access_key":"Correct-Horse-7"}`), 409, "EntityAlreadyExists")
	w.wantServiceAccounts(all, all...)

	before := w.store.View().Index()
	if made := w.json(ann, "POST", "/v1/service-accounts", `{}`); made.status >= 300 || !strings.Contains(fmt.Sprint(made.header), first.id) {
		t.Fatalf("the response has no warning about %s: %d %v %s", first.id, made.status, made.header, made.body)
	}
	if commits := w.store.View().Index() - before; commits != 1 {
		t.Errorf("the replacement took %d commits", commits)
	}
	w.wantServiceAccounts(all, second, working, foreign, link)

	w.serviceAccountFor(ann, time.Hour)
	w.want(w.json(ann, "POST", "/v1/service-accounts", `{}`), 409, "LimitExceeded")
	w.wantServiceAccounts(all, working, foreign, link)
}

func TestReplacingAnExpiredServiceAccountNeedsThePermissionToDeleteIt(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.mustJSON(w.root, "PATCH", "/v1/settings", `{"service_accounts":1,"manage_service_accounts":true}`)
	ann := w.user("ann", deny("doorward:DeleteServiceAccount", "*"))
	creator := w.user("creator", allow("doorward:CreateServiceAccount iam:CreateAccessKey", "*"))
	expired := []credentials{w.serviceAccountFor(ann, time.Hour)}
	w.pass(2 * time.Hour)
	for _, by := range []credentials{ann, creator} {
		w.want(w.json(by, "POST", "/v1/service-accounts", `{"user":"ann"}`), 403, "AccessDenied")
	}
	w.wantServiceAccounts(expired, expired...)
	w.mustJSON(w.root, "POST", "/v1/service-accounts", `{"user":"ann"}`)
	w.wantServiceAccounts(expired)
}

func TestAQuarantinedServiceAccountIsNotReplaced(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.mustJSON(w.root, "PATCH", "/v1/settings", `{"service_accounts":2,"manage_service_accounts":true}`)
	ann := w.user("ann")
	all := []credentials{w.serviceAccountFor(ann, time.Hour), w.serviceAccountFor(ann, 2*time.Hour)}
	w.mustJSON(w.root, "POST", "/v1/access-keys/"+all[0].id+"/quarantine", `{}`)
	w.pass(3 * time.Hour)
	w.serviceAccountFor(ann, time.Hour)
	w.wantServiceAccounts(all, all[0])
}

func TestAnExpiredKeyIsNotExpiring(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	key := w.serviceAccountFor(w.user("ann"), time.Hour)
	w.shows("access-keys", "access_key_id", map[string]string{"expiring": "[" + key.id + "]"})
	w.pass(time.Hour)
	w.shows("access-keys", "access_key_id", map[string]string{"expiring": "[]"})
}

func TestAServiceAccountIsToldWhyItCannotCreateALink(t *testing.T) {
	t.Parallel()
	w := newWorldAs(t, call.Config{S3: "https://s3.example.org"})
	tool := w.serviceAccountFor(w.user("ann", allow("s3:*", "*")), time.Hour)
	denied := w.link(tool, "s3://photos/a", 60)
	w.want(denied, 403, "AccessDenied")
	if !strings.Contains(denied.message, "service account") || !strings.Contains(denied.message, "user ann") {
		t.Error(denied.message)
	}
}
