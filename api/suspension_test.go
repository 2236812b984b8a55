package api

import (
	"testing"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/ldap"
	"github.com/doorward/doorward/iam"
)

func TestAReloadDestroysNothingDuringAnUpgrade(t *testing.T) {
	t.Parallel()
	names, directory := []string{"ann", "bob", "cy"}, people{}
	load := func(generation string, names ...string) {
		for _, name := range names {
			directory[name] = ldap.Person{DN: "uid=" + name, Name: name, UUID: generation + name, IDs: []string{generation + name}, Policies: []string{"readonly"}}
		}
	}
	load("first", names...)
	w := newWorldAt(t, iam.SuspensionLevel-1, call.Config{Directories: inFirst(directory)})
	var programs []credentials
	for _, name := range names {
		made := w.mustJSON(w.signIn(name), "POST", "/v1/service-accounts", `{}`)
		programs = append(programs, credentials{id: made["access_key_id"].(string), secret: made["secret_access_key"].(string)})
	}
	checkAndWant := func(isComplete bool, status int) {
		t.Helper()
		if err := w.checkDirectory(account); (err == nil) != isComplete {
			t.Errorf("the check returns %v", err)
		}
		if a := w.call(programs[0], "GetCallerIdentity"); a.status != status {
			t.Errorf("the service account gets %d, want %d", a.status, status)
		}
	}
	checkAndWant(true, 200)

	load("second", names...)
	w.signIn("ann")
	checkAndWant(false, 200)
	if check, _ := w.store.View().DirectoryCheck(account); check.Problem == "" {
		t.Error("the held-back check records no problem")
	}
	w.want(w.json(w.root, "POST", "/v1/identity-providers/ldap/relink", `{"all":true}`), 400, "InvalidInput")
	load("first", "bob", "cy")
	checkAndWant(true, 403)
	load("first", "ann")
	checkAndWant(true, 200)

	// The time of a suspension from before the upgrade is unknown, so only its name relinks the user.
	load("second", "ann")
	checkAndWant(true, 403)
	w.propose(iam.RaiseLevel{Level: iam.SuspensionLevel})
	checkAndWant(true, 403)
	w.mustJSON(w.root, "POST", "/v1/identity-providers/ldap/relink", `{"all":true}`)
	checkAndWant(true, 403)
	w.mustJSON(w.root, "POST", "/v1/identity-providers/ldap/relink", `{"user":"ann"}`)
	checkAndWant(true, 200)
}
