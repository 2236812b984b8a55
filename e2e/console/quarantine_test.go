package console

import (
	"encoding/json"
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/internal/wait"
)

// as returns the store with the key that a command has printed.
func (s store) as(t *testing.T, printed string) store {
	t.Helper()
	var key struct {
		ID     string `json:"access_key_id"`
		Secret string `json:"secret_access_key"`
	}
	if err := json.NewDecoder(strings.NewReader(printed[strings.Index(printed, "{"):])).Decode(&key); err != nil {
		t.Fatal(err)
	}
	s.AccessKeyID, s.SecretAccessKey = key.ID, key.Secret
	return s
}

// wantAtGateway fails the test unless the gateway accepts all of the keys, or none.
func wantAtGateway(t *testing.T, want bool, keys ...store) {
	t.Helper()
	for _, key := range keys {
		if response, body := key.send(t, "GET", "", "", ""); response.StatusCode == http.StatusOK != want {
			t.Errorf("%s gets %d, want it to work: %v: %s", key.AccessKeyID, response.StatusCode, want, body)
		}
	}
}

func TestQuarantine(t *testing.T) {
	tier.Long(t, tier.Console)
	s := startBuiltIn(t)
	s.doorward(t, "activity", "enable")
	s.send(t, "PUT", "data", "", "")
	s.doorward(t, "user", "create", "bob", "--policy", "readwrite")
	leaked := s.as(t, s.doorward(t, "user", "create", "ci", "--generate", "--policy", "administrator", "--policy", "readwrite", "-o", "json"))
	bob := s.as(t, leaked.doorward(t, "access-key", "create", "bob", "-o", "json"))
	program := s.as(t, leaked.doorward(t, "service-account", "create", "-o", "json"))
	leaked.doorward(t, "group", "create", "intruders")
	s.doorward(t, "group", "create", "unrelated")
	b := open(t, s.Endpoint+"/console/#/users/ci/keys")
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	waitForLog(t, s, program)

	b.press("Quarantine")
	b.see("Belongs to another user")
	b.fill("Leaked since", "2999-01-01")
	b.see("is in the future")
	b.fill("Leaked since", time.Now().AddDate(0, 0, -1).Format(time.DateOnly))
	b.see("created group intruders")
	b.see("data/ransom.txt")
	b.photographAll("quarantine-before")
	wantAtGateway(t, true, leaked, program, bob)
	b.press("Quarantine")
	b.see("Some credentials still work")
	b.see("created group intruders")
	b.see("data/ransom.txt")
	b.photographAll("quarantine-after")
	b.press("Close")
	b.see("Quarantined")
	wantAtGateway(t, false, leaked, program)
	wantAtGateway(t, true, bob)

	b.press("Quarantine")
	b.check("Also end those that need confirmation")
	b.press("Quarantine")
	b.see("The key is quarantined")
	b.press("Close")
	wantAtGateway(t, false, bob)

	leaked.send(t, "GET", "data/payroll", "", "")
	b.visit("#/changes")
	b.see("quarantined access key")
	b.see("created group unrelated")
	b.fill("Filter by access key ID", "ci")
	b.gone("created group unrelated")
	b.see("created group intruders")
	b.photographAll("changes-of-key")
	b.press("Requests")
	b.see("uploaded")
	b.fill("Filter by access key ID", leaked.AccessKeyID)
	b.see("data/payroll")

	b.visit("#/users/ci/keys")
	b.press("Lift quarantine")
	b.see("The old secret works again")
	b.press("Lift quarantine")
	b.gone("The old secret works again")
	wantAtGateway(t, true, leaked)
	wantAtGateway(t, false, program)
}

func TestASecondQuarantineIsOfferedAndUndone(t *testing.T) {
	tier.Long(t, tier.Console)
	s := startBuiltIn(t)
	s.doorward(t, "user", "create", "bob", "--policy", "readwrite")
	leaked := s.as(t, s.doorward(t, "user", "create", "ci", "--generate", "--policy", "administrator", "--policy", "readwrite", "-o", "json"))
	bob := s.as(t, leaked.doorward(t, "access-key", "create", "bob", "-o", "json"))
	b := open(t, s.Endpoint+"/console/#/users/ci/keys")
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.press("Quarantine")
	b.press("Quarantine")
	b.see("Some credentials still work")
	b.photographAll("quarantine-partial")
	wantAtGateway(t, true, bob)
	b.press("End them too")
	b.see("The key is quarantined")
	b.press("Close")
	wantAtGateway(t, false, leaked, bob)

	const undo = `await quiet(); const rows = [...document.querySelectorAll(".log tbody tr")].filter((row) => /^quarantined/.test(row.cells[2].innerText));
		click(rows.at(%s).querySelector("td:last-child button")); await see("Undo this change?")`
	b.visit("#/changes")
	b.run(undo, 0)
	b.press("Undo")
	b.see("undid a change")
	b.run(undo, -1)
	b.see("all of them will be undone")
	b.photographAll("quarantines-undo")
	b.press("Undo")
	b.see("Change undone.")
	wait.For(t, func() error {
		_, err := leaked.try("whoami")
		return err
	})
	bob.doorward(t, "whoami")
}

// waitForLog writes an object until the access log, which a gateway starts by itself, has the event.
func waitForLog(t *testing.T, s, by store, flags ...string) {
	t.Helper()
	wait.For(t, func() error {
		by.send(t, "PUT", "data/ransom.txt", "", "x")
		if out, _ := s.try(append([]string{"activity", "--access-key", by.AccessKeyID}, flags...)...); !strings.Contains(out, "ransom.txt") {
			return errors.New(out)
		}
		return nil
	})
}

func TestQuarantineOfATenantsKeys(t *testing.T) {
	tier.Long(t, tier.Console)
	s := startBuiltIn(t)
	s.doorward(t, "activity", "enable")
	root := s.as(t, s.doorward(t, "account", "create", "physics", "-o", "json"))
	root.send(t, "PUT", "data", "", "")
	create := func(name string) store {
		return s.as(t, s.doorward(t, "user", "create", name, "--generate", "--policy", "readwrite", "--account", "physics", "-o", "json"))
	}
	job, ada := create("job"), create("ada")
	program := s.as(t, job.doorward(t, "service-account", "create", "-o", "json"))
	b := open(t, s.Endpoint+"/console/#/keys")
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	waitForLog(t, s, program, "--account", "physics")
	review := func(key store) {
		t.Helper()
		b.press("Quarantine a leaked key")
		b.fill("Access key ID", key.AccessKeyID)
		b.press("Review")
	}

	review(program)
	b.see("doorward user disable job --account")
	b.see("doorward settings set manage_service_accounts=true")
	b.photographAll("quarantine-rejected")
	b.press("Close")

	review(job)
	b.see("This key belongs to account")
	b.see("data/ransom.txt")
	b.press("Quarantine")
	b.see("The key is quarantined")
	b.press("Close")
	wantAtGateway(t, false, job, program)
	wantAtGateway(t, true, ada, root)

	review(root)
	b.see("Will end")
	b.press("Quarantine")
	b.see("The key is quarantined")
	wantAtGateway(t, false, root)
	b.press("Replace the root key")
	b.press("Replace")
	b.see("New access key of the root user")
	shown := b.run(`return [...top().querySelectorAll("dd code")].map((one) => one.textContent)`).([]any)
	root.AccessKeyID, root.SecretAccessKey = shown[0].(string), shown[1].(string)
	wantAtGateway(t, true, root, ada)
}
