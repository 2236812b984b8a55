package console

import (
	"strings"
	"testing"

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
