package console

import (
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/internal/wait"
)

func TestSignOutRevokesTheSessionOfAnOrdinaryUser(t *testing.T) {
	const secret = "the secret key of Ann"
	s := start(t)
	s.doorward(t, "user", "create", "ann", "--secret-key-file", s.file(t, secret))
	b := open(t, s.Endpoint)
	b.signIn("ann", secret)
	b.see("Hello, ann")
	session := b.run(`return JSON.parse(sessionStorage.getItem("session")).id`).(string)
	s.has(t, session, "session", "list")
	b.press("Sign out")
	wait.Until(t, "the session is revoked", func() bool { return !strings.Contains(s.doorward(t, "session", "list"), session) })
}

func TestAFailedSignOutShowsHowLongTheSessionStaysValid(t *testing.T) {
	tier.Long(t, tier.Console)
	s := start(t)
	b := open(t, s.Endpoint)
	for name, fetch := range map[string]string{
		"the store is unreachable": `() => Promise.reject(new TypeError("Failed to fetch"))`,
		"the store hangs":          `() => new Promise(() => setTimeout(pass))`,
		"a proxy responds":         `async () => new Response("Bad Gateway", { status: 502 })`,
	} {
		b.part(name, func(t *testing.T) {
			b.signIn(s.AccessKeyID, s.SecretAccessKey)
			b.see("Needs attention")
			b.reload()
			b.see("Needs attention")
			session := b.run(`return JSON.parse(sessionStorage.getItem("session")).id`).(string)
			b.run(`await quiet(); window.realFetch = fetch; window.fetch = ` + fetch)
			b.press("Sign out")
			b.see("The session stays valid until")
			b.photograph("failed-sign-out")
			if stored := b.run(`window.fetch = realFetch; return JSON.stringify(sessionStorage)`); stored != "{}" {
				t.Error("the tab still stores the session")
			}
			shown := b.run(`return document.querySelector("dialog time").dateTime`).(string)
			for line := range strings.Lines(s.doorward(t, "session", "list")) {
				if strings.Contains(line, session) && !strings.Contains(line, shown[11:16]) {
					t.Errorf("the console shows %s for the session %s", shown, line)
				}
			}
			s.has(t, session, "session", "list")
			b.press("Close")
			b.see("Sign in to Doorward")
		})
	}
}

func TestSignOutOfARevokedSessionShowsNoWarning(t *testing.T) {
	tier.Long(t, tier.Console)
	s := start(t)
	b := open(t, s.Endpoint)
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("Needs attention")
	isRevoked := b.run(`await quiet();
		const api = await import(new URL("api.js", document.querySelector("script[type=module]").src));
		await api.v1("DELETE", ["caller", "session"]);
		return api.signOut()`)
	if isRevoked != true {
		t.Error("the session counts as valid")
	}
}
