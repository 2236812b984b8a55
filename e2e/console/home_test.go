package console

import (
	"testing"

	"github.com/doorward/doorward/internal/tier"
)

func TestHomeOmitsACallThatChangedNothing(t *testing.T) {
	tier.Long(t, tier.Console)
	t.Parallel()
	s := serve(t)
	s.doorward(t, "user", "create", "ann", "--generate")
	s.doorward(t, "user", "disable", "ann")
	s.doorward(t, "user", "create", "ben", "--generate")
	s.doorward(t, "user", "disable", "ann")

	b := open(t, s.Endpoint)
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("created user ben")
	entries := b.run(`const list = [...document.querySelectorAll("ul")].find((one) => one.innerText.includes("created user ben"));
		return [...list.children].map((entry) => entry.innerText)`).([]any)
	if len(entries) != 3 {
		t.Errorf("after three changes, Home lists %q", entries)
	}
}
