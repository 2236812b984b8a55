package api

import (
	"testing"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/ldap"
	"github.com/doorward/doorward/iam"
)

// The time of a suspension from before iam.SuspensionLevel is unknown, so only its name relinks the user.
func TestAnOldSuspensionEndsOnlyByName(t *testing.T) {
	t.Parallel()
	directory := people{}
	load := func(uuid string) {
		directory["ann"] = ldap.Person{DN: "uid=ann", Name: "ann", UUID: uuid, IDs: []string{uuid}, Policies: []string{"readonly"}}
	}
	load("first")
	w := newWorldAs(t, call.Config{Directories: inFirst(directory)})
	made := w.mustJSON(w.signIn("ann"), "POST", "/v1/service-accounts", `{}`)
	program := credentials{id: made["access_key_id"].(string), secret: made["secret_access_key"].(string)}
	checkAndWant := func(status int) {
		t.Helper()
		if err := w.checkDirectory(account); err != nil {
			t.Errorf("the check returns %v", err)
		}
		if a := w.call(program, "GetCallerIdentity"); a.status != status {
			t.Errorf("the service account gets %d, want %d", a.status, status)
		}
	}
	load("second")
	w.putOldUser("ann", func(u *iam.User) { u.Status, u.Left = iam.Inactive, true })
	checkAndWant(403)
	w.mustJSON(w.root, "POST", "/v1/identity-providers/ldap/relink", `{"all":true}`)
	checkAndWant(403)
	w.mustJSON(w.root, "POST", "/v1/identity-providers/ldap/relink", `{"user":"ann"}`)
	checkAndWant(200)
}
