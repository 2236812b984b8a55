package console

import (
	"regexp"
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/tier"
)

// hold has the page wait for the answers of calls to a path, which the store has carried out, until release.
func (b *browser) hold(method, path string) {
	b.Helper()
	b.run(`const real = window.real = fetch, wait = new Promise((go) => { window.release = go; });
		window.fetch = async (path, request) => {
			const answer = await real(path, request);
			if (request?.method === %s && path === %s) {
				window.held = true;
				await wait;
			}
			return answer;
		}`, method, path)
}

// abandon sends the form of a dialog, and closes it before there is an answer.
func (b *browser) abandon() {
	b.Helper()
	b.run(`window.held = false; top().querySelector("form").requestSubmit(); await patiently("request", () => window.held)`)
	b.key("Escape", 27, "")
	b.run(`await patiently("end of the dialog", () => !document.querySelector("dialog"))`)
}

// TestASlowAnswerIsNotLost closes dialogs while the store is at work, and goes on elsewhere.
func TestASlowAnswerIsNotLost(t *testing.T) {
	tier.Long(t, tier.Console)
	s := start(t)
	s.tenant(t, "physics")
	s.doorward(t, "user", "create", "alice")
	b := open(t, s.Endpoint)
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("Needs attention")

	b.part("a key that was made already is shown", func(t *testing.T) {
		b.run(`await visit("#/users/alice/keys")`)
		b.hold("POST", "/v1/users/alice/access-keys")
		b.press("Create an access key")
		b.abandon()
		b.run(`window.release()`)
		key := b.revealed(s)
		b.press("I have saved it")
		key.has(t, "user/alice", "whoami")
		b.reload()
	})

	b.part("who presses twice is asked once", func(t *testing.T) {
		b.run(`await visit("#/users/alice")`)
		if asked := b.run(`const give = await patiently("button", () => [...document.querySelectorAll("button")].find((b) => b.innerText === "Grant access"));
			click(give); give.click(); await see("Folder"); await new Promise((resolve) => setTimeout(resolve, 200)); return document.querySelectorAll("dialog").length`); asked != 1.0 {
			t.Errorf("%v dialogs are open", asked)
		}
		b.press("Cancel")
	})

	b.part("an old list does not replace a newer one", func(t *testing.T) {
		b.run(`await visit("#/users/alice/keys")`)
		b.hold("GET", "/v1/users/alice/access-keys")
		const reload = `(await import("/console/view.js")).renew()`
		b.run(reload + `; await patiently("request", () => window.held); window.fetch = window.real`)
		id := regexp.MustCompile("AKIA[A-Z0-9]+").FindString(s.doorward(t, "access-key", "create", "alice"))
		b.run(reload)
		b.see(id)
		b.run(`window.release(); await new Promise((resolve) => setTimeout(resolve, 200))`)
		b.see(id)
	})

	b.part("what was begun in another account changes nobody of the same name here", func(t *testing.T) {
		b.run(`await visit("#/accounts")`)
		b.press("physics")
		b.press("Switch to this account")
		b.see("Acting as operator")
		b.visit("#/users")
		b.press("Add a user")
		b.fill("Name", "alice")
		b.press("More")
		b.check("readwrite")
		b.hold("POST", "/v1/users")
		b.abandon()
		b.press("Leave")
		b.gone("Acting as operator")
		b.run(`window.release(); await new Promise((resolve) => setTimeout(resolve, 500)); await quiet()`)
		if alice := s.doorward(t, "user", "show", "alice"); strings.Contains(alice, "readwrite") {
			t.Errorf("alice of this account now has: %s", alice)
		}
	})
}
