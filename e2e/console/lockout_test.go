package console

import (
	"testing"
)

// poll makes a request with the tab's session, as the side bar does, and returns the title of the top dialog once the store has
// rejected the session and the page has had time to react.
func (b *browser) poll() any {
	b.Helper()
	return b.run(`const { v1 } = await import("./api.js"), real = fetch;
		let isRejected;
		window.fetch = async (...request) => {
			const response = await real(...request);
			isRejected ||= response.status === 403;
			return response;
		};
		v1("GET", ["caller"]).catch(() => {});
		await patiently("rejection", () => isRejected);
		window.fetch = real;
		await new Promise((resolve) => setTimeout(resolve, 300));
		return top().ariaLabel`)
}

func TestAnAdministratorKeepsHerOwnAccess(t *testing.T) {
	s := start(t)
	s.doorward(t, "user", "create", "nora", "--secret-key-file", s.file(t, password), "--policy", "administrator")
	s.doorward(t, "user", "create", "ivan", "--policy", "readonly")
	s.doorward(t, "group", "create", "admins")
	s.doorward(t, "group", "attach", "admins", "readwrite")
	s.doorward(t, "group", "add", "admins", "nora")
	nora := s.asUser("nora")
	b := open(t, s.Endpoint)
	b.signIn("nora", password)
	b.see("Needs attention")

	b.part("dialogs say whose access they change", func(t *testing.T) {
		const warning = "This changes your own access"
		for _, c := range [][2]string{
			{"users/nora", `await press("Disable user")`},
			{"users/nora/sign-in", `await press("Delete")`},
			{"users/nora", `await press("Policy details"); await press("Detach")`},
			{"users/nora", `await press("Remove")`},
			{"users", `await check("Select all"); await press("Disable")`},
			{"keys", `await check("Select nora"); await press("Disable")`},
			{"groups/admins", `await press("Remove all")`},
			{"groups/admins", `await press("Delete")`},
			{"policies/arn%3Aaws%3Aiam%3A%3A000000000000%3Apolicy%2Freadwrite/holders", `await press("Detach all")`},
		} {
			b.startAt(c[0], c[1])
			b.see(warning)
		}
		b.startAt("users/ivan", `await press("Policy details"); await press("Detach"); await see("deny")`)
		if b.run(`return top().innerText.includes(%s)`, warning) == true {
			t.Error("the dialog about another user has the warning")
		}
	})
	b.part("the response to her new password is lost with the network", func(t *testing.T) {
		b.startAt("account", `await press("Rotate")`)
		b.fill("Current secret key", password)
		b.dropResponse(1, true)
		b.press("Rotate")
		b.see("Your secret key may already have changed.")
		b.reconnect()
		if top := b.poll(); top != "Rotate the secret key of nora" {
			t.Fatalf("the dialog that has the new secret is below %q", top)
		}
		b.press("Rotate")
		nora = b.revealed(s)
		b.press("I have saved it")
		nora.has(t, "user/nora", "whoami")
		b.gone("Your session is no longer valid")
	})
	b.part("she rotates the key with which she signed in", func(t *testing.T) {
		b.startAt("account", `await press("Rotate"); await press("Keep the old key for a grace period"); await check("None (disable now)")`)
		b.press("Create a new key")
		next := b.revealed(s)
		b.press("I have saved it")
		b.visit("#/groups")
		b.see("admins")
		if out, err := nora.try("whoami"); err == nil {
			t.Errorf("the old key still works: %s", out)
		}
		nora = next
	})
	b.part("her session ends while a secret is shown", func(t *testing.T) {
		b.startAt("users/ivan/keys", `await press("Create an access key"); await press("Create")`)
		b.revealed(s)
		s.doorward(t, "session", "revoke", "--user", "nora")
		if top := b.poll(); top != "New access key" {
			t.Fatalf("the secret is below %q", top)
		}
		b.press("I have saved it")
		b.see("Enter the secret key of " + nora.AccessKeyID)
		b.fill("Secret key", nora.SecretAccessKey)
		b.press("Continue")
		b.gone("Your session is no longer valid")
	})
}
