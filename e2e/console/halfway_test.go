package console

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/tier"
)

// TestActionsEndWholeAtLimits repeats actions, runs them at their limits, and drops their responses.
func TestActionsEndWholeAtLimits(t *testing.T) {
	tier.Long(t, tier.Console)
	s := start(t)
	s.doorward(t, "user", "create", "ida", "--secret-key-file", s.file(t, password), "--policy", "readonly")
	s.doorward(t, "user", "create", "nora", "--secret-key-file", s.file(t, password), "--policy", "administrator")
	b := open(t, s.Endpoint)
	b.signIn("nora", password)
	b.see("Needs attention")

	b.part("too many policies", func(t *testing.T) {
		s.doorward(t, "settings", "set", "attached_policies=2")
		b.visit("#/users/ida/access")
		b.press("Policy details")
		b.press("Attach policies")
		for _, name := range []string{"readonly", "readwrite", "writeonly"} {
			b.check(name)
		}
		b.press("Attach")
		b.see("The limit for policies per entity is 2. Nothing was changed.")
		b.press("Cancel")
		if shown := s.doorward(t, "user", "show", "ida"); !strings.Contains(shown, "readonly") || strings.Contains(shown, "write") {
			t.Errorf("after the failure:\n%s", shown)
		}
	})
	b.part("a sixth version", func(t *testing.T) {
		document := func(i int) string { return strings.ReplaceAll(inbox, ":::inbox", fmt.Sprint(":::inbox", i)) }
		s.doorward(t, "policy", "create", "inbox", "--document", s.file(t, inbox))
		b.visit("#/policies")
		b.press("inbox")
		for i := range 5 {
			b.press("Edit")
			b.fill("Policy", document(i))
			b.press("Save")
		}
		b.see("maximum of 5 versions")
		b.press("Delete and save")
		b.see("Default version")
		s.has(t, "inbox4", "policy", "show", "inbox")
	})
	b.part("a new secret for a disabled key", func(t *testing.T) {
		s.doorward(t, "access-key", "disable", "ida")
		b.visit("#/users/ida/keys")
		b.press("Rotate the secret key")
		b.see("ida will not be able to sign in, because the key is disabled.")
		b.check("Enable the key")
		b.see("ida will be able to sign in.")
		b.press("Rotate")
		s.answers(t, http.StatusOK, b.revealed(s), "GET", "/photos/a")
		b.press("I have saved it")
	})
	b.part("the sign-in tab follows a change", func(*testing.T) {
		b.visit("#/users/ida/sign-in")
		b.press("Disable user")
		b.press("Disable")
		b.see("Status\nDisabled")
	})
	b.part("a lost response to adding a user", func(t *testing.T) {
		b.visit("#/users")
		b.run(`const real = fetch;
			window.fetch = async (path, request) => {
				const response = await real(path, request);
				if (request?.method !== "POST" || path !== "/v1/users") return response;
				window.fetch = real;
				throw new TypeError("lost");
			}`)
		b.press("Add a user")
		b.fill("Name", "lena")
		b.press("Add")
		b.revealed(s).doorward(t, "whoami")
		b.press("I have saved it")
	})
	b.part("a second rotation", func(t *testing.T) {
		s.doorward(t, "user", "create", "nightly", "--path", "/applications/", "--policy", "readonly")
		key := s.as(t, s.doorward(t, "access-key", "create", "nightly", "--output", "json"))
		b.visit("#/users/nightly/keys")
		for i := range 2 {
			b.inRow(key.AccessKeyID, "Rotate")
			b.press("Create a new key")
			if i == 1 {
				b.see("This key would work until")
				b.press("Delete and rotate")
			}
			key = b.revealed(s)
			b.press("I have saved it")
		}
		s.answers(t, http.StatusOK, key, "GET", "/photos/a")
	})
	b.part("a key's menu on a phone", func(t *testing.T) {
		b.as(look{"light", 375})
		defer b.as(light)
		b.run(`const menu = document.querySelector("td .menu"); menu.open = true;
			await patiently("a visible menu", () => menu.lastChild.getBoundingClientRect().left >= 0)`)
	})
	b.part("revoking everything, including the caller's own policy", func(t *testing.T) {
		for i := range 10 {
			s.doorward(t, "user", "create", fmt.Sprint("zoe", i), "--policy", "readonly")
		}
		s.doorward(t, "user", "create", "zoya", "--secret-key-file", s.file(t, password), "--policy", "administrator")
		b.visit("#/review")
		b.check("Select all")
		b.press("Revoke")
		b.see("This changes your own access")
		b.press("Revoke")
		b.see("1 of 14 failed. nora: administrator") // she is the last administrator by then
		if left := s.doorward(t, "review"); strings.Contains(left, "readonly") {
			t.Errorf("the review is left with\n%s", left)
		}
	})
}
