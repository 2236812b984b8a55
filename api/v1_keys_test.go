package api

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/iam"
)

func TestTheKeysOfEverybodyAreListedWithoutSecrets(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	alice := w.user("alice")
	w.mustJSON(alice, "POST", "/v1/service-accounts", `{"access_key_id":"nightly","secret_access_key":"Battery-Staple"}`)
	want := map[string]string{w.root.id: "root <nil>", alice.id: "user alice", "nightly": "service account alice"}
	got, marker := map[string]string{}, ""
	for page := 0; page == 0 || marker != ""; page++ {
		a := w.mustJSON(w.root, "GET", "/v1/access-keys?MaxItems=2"+marker, "")
		if strings.Contains(fmt.Sprint(a), "secret") || strings.Contains(fmt.Sprint(a), alice.secret) {
			t.Errorf("a secret: %v", a)
		}
		if marker, _ = a["marker"].(string); marker != "" {
			marker = "&Marker=" + marker
		}
		for _, k := range a["access_keys"].([]any) {
			k := k.(map[string]any)
			got[k["access_key_id"].(string)] = fmt.Sprint(k["kind"], " ", k["user"])
		}
	}
	if fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("keys %v, want %v", got, want)
	}
}

func TestTheKeysThatNeedAttentionAreListed(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.mustJSON(w.root, "POST", "/v1/users", `{"name":"old","secret_key":"Battery-Staple"}`)
	w.mustJSON(w.root, "POST", "/v1/users", `{"name":"off","secret_key":"Battery-Staple"}`)
	w.mustJSON(w.root, "PATCH", "/v1/users/off/access-keys/off", `{"status":"Inactive"}`)
	w.pass(91 * 24 * time.Hour)
	w.mustJSON(w.root, "POST", "/v1/users", `{"name":"new","secret_key":"Battery-Staple"}`)
	w.mustJSON(w.root, "PATCH", "/v1/users/new/access-keys/new", fmt.Sprintf(`{"expires":%q}`, w.now().Add(13*24*time.Hour).Format(time.RFC3339)))
	w.propose(iam.RecordLastUsed{Uses: []iam.Use{{Key: iam.AccessKeyID(w.root.id), Time: iam.At(w.now())}}})
	w.shows("access-keys", "access_key_id", map[string]string{"unused": "[old]", "expiring": "[new]", "inactive": "[off]"})
	w.pass(time.Minute)
	w.mustJSON(w.root, "POST", "/v1/users/new/access-keys", `{}`)
	w.shows("access-keys", "access_key_id", map[string]string{"expiring": "[]"})                                // it is replaced
	if old := w.mustJSON(w.root, "GET", "/v1/access-keys?show=old", "")["access_keys"].([]any); len(old) != 2 { // and the root user's
		t.Errorf("old keys: %v", old)
	}
	w.want(w.json(w.root, "GET", "/v1/access-keys?show=lost", ""), 400, "ValidationError")
}
