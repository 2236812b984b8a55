package console

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/tier"
)

// part is a part of a test that goes on with the same store and browser.
func (b *browser) part(name string, do func(t *testing.T)) {
	b.Helper()
	whole := b.T
	whole.Run(name, func(t *testing.T) {
		b.T = t
		defer func() { b.T = whole }()
		do(t)
	})
	if whole.Failed() {
		whole.FailNow()
	}
}

// tenant creates an account, and returns what its root user does.
func (s store) tenant(t *testing.T, name string) store {
	t.Helper()
	var key struct {
		ID     string `json:"access_key_id"`
		Secret string `json:"secret_access_key"`
	}
	made := s.doorward(t, "account", "create", name, "--output", "json") // and a note to people behind it
	if err := json.NewDecoder(strings.NewReader(made)).Decode(&key); err != nil {
		t.Fatal(err, made)
	}
	s.AccessKeyID, s.SecretAccessKey = key.ID, key.Secret
	return s
}

// gone waits until a text is not on the page any more.
func (b *browser) gone(text string) {
	b.Helper()
	b.run(`const text = %s; await patiently("end of " + text, () => !document.querySelector("dialog") && loaded() && !document.body.innerText.includes(text))`, text)
}

// key is the pair that a dialog shows once.
func (b *browser) revealed(s store) store {
	b.Helper()
	b.see("shown only once")
	pair := b.run(`const of = (...names) => [...top().querySelectorAll("dl div")].find((d) => names.includes(d.querySelector("dt").innerText)).querySelector("code").innerText;
		return [of("Access key", "Name"), of("Secret key")]`).([]any)
	s.AccessKeyID, s.SecretAccessKey = pair[0].(string), pair[1].(string)
	return s
}

// TestPagesMatchTheStore holds what pages say against what the store has, and that nothing is lost by a slip.
func TestPagesMatchTheStore(t *testing.T) {
	tier.Long(t, tier.Console)
	s := start(t)
	physics, chemistry := s.tenant(t, "physics"), s.tenant(t, "chemistry")
	physics.doorward(t, "user", "create", "carol", "--secret-key-file", s.file(t, password))
	s.doorward(t, "bucket", "assign", "spectra", "physics")
	s.doorward(t, "user", "create", "dave")
	b := open(t, s.Endpoint)
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("Needs attention")

	b.part("a policy that was attached is on the whole page", func(t *testing.T) {
		b.visit("#/users/dave")
		b.see("dave cannot access any bucket.")
		b.press("Policy details")
		b.see("Without a policy, dave has no permissions.")
		b.press("Attach policies")
		b.see("Read and list every bucket and object; change nothing.")
		b.check("readonly")
		b.press("Attach")
		b.gone("Without a policy")
		b.run(`await patiently("all tables with the policy", () => [...document.querySelectorAll("tr")].filter((row) => row.innerText.includes("readonly")).length === 3)`)
		s.has(t, "readonly", "user", "show", "dave")
	})

	b.part("a secret and a policy that is not saved stay until somebody says so", func(t *testing.T) {
		b.run(`await visit("#/users/dave/keys")`)
		b.press("Create an access key")
		b.press("Create")
		key := b.revealed(s)
		for range 2 { // the question, and the answer that nothing is closed
			b.key("Escape", 27, "")
		}
		b.run(`history.back(); await patiently("question", () => document.querySelectorAll("dialog").length === 2)`)
		b.see("Close without saving the secret?")
		b.press("Cancel")
		b.see(key.SecretAccessKey)
		b.press("I have saved it")
		key.doorward(t, "whoami")

		b.run(`await visit("#/policies/new")`)
		b.fill("Policy", inbox)
		b.press("Users and apps")
		b.see("Discard your changes?")
		b.press("Cancel")
		if text := b.run(`return location.hash + document.querySelector("textarea").value`); text != "#/policies/new"+inbox {
			t.Errorf("after it was not discarded: %v", text)
		}
		b.press("Users and apps")
		b.press("Discard")
		b.see("dave")
	})

	b.part("many are deleted only by their number", func(t *testing.T) {
		list := "name\n"
		for i := range 12 {
			list += fmt.Sprintf("temp-%02d\n", i)
		}
		s.doorward(t, "import", "csv", s.file(t, list), "--yes")
		b.run(`await visit("#/users?search=temp-")`)
		b.check("Select all")
		b.see("12 selected")
		b.press("Delete")
		b.see("temp-00, temp-01, temp-02, …")
		b.run(`window.saved = new Promise((resolve) => { URL.createObjectURL = (blob) => { blob.text().then(resolve); return ""; }; })`)
		b.press("Export the selection first")
		if file := b.run(`return await window.saved`).(string); strings.Count(file, "temp-") != 12 {
			t.Errorf("exported: %s", file)
		}
		b.fill("To confirm, type 12", "13")
		b.press("Delete")
		b.see("The confirmation does not match 12.")
		s.has(t, "temp-11", "user", "list")
		b.fill("To confirm, type 12", "12")
		b.press("Delete")
		b.see("No matches.")
		if left := s.doorward(t, "user", "list"); strings.Contains(left, "temp-") {
			t.Errorf("left: %s", left)
		}
	})

	var carol store
	b.part("a user whose name is an access key elsewhere signs in with another one", func(t *testing.T) {
		b.visit("#/users")
		b.press("Add a user")
		b.fill("Name", "carol")
		b.press("More")
		b.check("self-service")
		b.press("Add")
		b.see("The name carol is already in use as an access key.")
		carol = b.revealed(s)
		b.press("I have saved it")
		b.press("Sign-in")
		b.see(carol.AccessKeyID)
		b.press("Sign out")
	})

	b.part("who signs in next begins at Home, and changes the secret key", func(t *testing.T) {
		b.signIn("carol", carol.SecretAccessKey)
		b.see("enter the access key instead of your user name")
		b.fill("Access key or user name", carol.AccessKeyID)
		b.press("Sign in")
		b.see("Hello, carol")
		if at := b.run(`return location.hash`); at != "" {
			t.Errorf("the next person lands on %v", at)
		}
		b.visit("#/account")
		b.press("Change secret key")
		b.see("The old secret key and its sessions stop working immediately")
		b.fill("Current secret key", carol.SecretAccessKey)
		b.press("Change")
		now := b.revealed(s)
		b.press("I have saved it")
		now.has(t, "user/carol", "whoami")
		if out, err := carol.try("whoami"); err == nil {
			t.Errorf("the old secret key still works: %s", out)
		}
		b.visit("#/")
		b.see("Hello, carol")
		b.gone("Your session is no longer valid")
		b.press("Sign out")
	})

	b.part("a disabled account is said to be that", func(t *testing.T) {
		b.signIn(chemistry.AccessKeyID, chemistry.SecretAccessKey)
		b.see("Needs attention")
		s.doorward(t, "account", "disable", "chemistry")
		b.run(`location.hash = "#/groups"`)
		b.see("The account chemistry is disabled.")
		b.press("Close")
		b.signIn(chemistry.AccessKeyID, chemistry.SecretAccessKey)
		b.see("The account chemistry is disabled.")
		b.navigate(s.Endpoint)
	})

	b.part("the buckets of a deleted account stay", func(t *testing.T) {
		b.signIn(s.AccessKeyID, s.SecretAccessKey)
		b.see("Needs attention")
		b.press("Accounts")
		b.press("physics")
		b.press("Delete")
		b.see("No object is deleted.")
		b.see("1 bucket (spectra)")
		b.photograph("account-delete")
		b.fill("To confirm, type physics", "physics")
		b.check("Transfer the buckets to my account")
		b.press("Delete")
		b.see("chemistry")
		b.press("Buckets")
		b.see("spectra")
		s.has(t, `"account": "000000000000"`, "bucket", "show", "spectra")
	})
}

// TestUsersHelpThemselves: they see why their requests are refused, without a permission.
func TestUsersHelpThemselves(t *testing.T) {
	tier.Long(t, tier.Console)
	s := start(t)
	for _, name := range []string{"alice", "bob"} {
		s.doorward(t, "user", "create", name, "--secret-key-file", s.file(t, password))
		if status := s.get(t, name, password, "/photos/"+name+".jpg"); status != http.StatusForbidden {
			t.Fatalf("a request that nothing allows: status %d", status)
		}
	}
	b := open(t, s.Endpoint)
	b.signIn("alice", password)
	b.see("Hello, alice")
	b.visit("#/my-requests")
	b.see("You tried to download photos/alice.jpg")
	b.see("No policy allowed this.")
	if text := b.run(`return document.querySelector("main").innerText`).(string); strings.Contains(text, "bob") {
		t.Errorf("alice sees what was refused to bob: %s", text)
	}
	b.ask("Accessibility.enable", nil)
	b.inspect("my refused requests")
	b.photograph("my-requests")
	b.press("Why?")
	b.see("You cannot download photos/alice.jpg")
	b.press("Close")

	s.doorward(t, "user", "grant", "alice", "--bucket", "photos", "--access", "read")
	b.press("Why?")
	b.see("The request is now allowed")
	b.press("Close")
	b.press("Access check")
	b.fill("Resource", "s3://photos/alice.jpg")
	b.press("Check")
	b.see("You can download")
	b.fill("Operation", "s3:DeleteObject")
	b.press("Check")
	b.see("You cannot delete")
	b.inspect("check one's own access")
	b.reload()
	b.see("You cannot delete")
}
