package console

import (
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/tier"
)

// TestAnEndStaysUnlessSomebodyChangesIt: who gives again what ends sees the end first.
func TestAnEndStaysUnlessSomebodyChangesIt(t *testing.T) {
	tier.Long(t, tier.Console)
	s := start(t)
	const end = "2999-01-31T12:00:00Z"
	s.doorward(t, "group", "create", "staff")
	s.doorward(t, "user", "create", "dave")
	s.doorward(t, "user", "grant", "dave", "--bucket", "photos", "--access", "read", "--expires", end)
	s.doorward(t, "user", "attach", "dave", "readonly", "--expires", end)
	s.doorward(t, "group", "add", "staff", "dave", "--expires", end)
	b := open(t, s.Endpoint)
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("Needs attention")
	ends := func() int { return strings.Count(s.doorward(t, "export"), end) }

	b.part("access to a bucket", func(t *testing.T) {
		b.visit("#/users/dave")
		before := ends()
		b.press("Grant access")
		b.fill("Bucket", "photos")
		b.see("Current access: read.")
		b.press("Grant access")
		b.see("dave already has this access until")
		if now := ends(); now != before {
			t.Errorf("before it is confirmed, the store names the end %d times, before %d", now, before)
		}
		b.press("Grant access")
		b.gone("has this access until")
		if now := ends(); now >= before {
			t.Errorf("after it was confirmed, the store names the end %d times, before %d", now, before)
		}
	})

	for _, form := range []struct{ name, verb, choice string }{{"Attach policies", "Attach", "readonly"}, {"Add to groups", "Add", "staff"}} {
		b.part(form.name, func(t *testing.T) {
			b.visit("#/users/dave/access")
			if form.verb == "Attach" {
				b.press("Policy details")
			}
			// again gives the same once more, and returns how often the store names the end then.
			again := func(boxes ...string) int {
				b.press(form.name)
				b.see("Already added until January 31, 2999")
				for _, box := range boxes {
					b.check(box)
				}
				b.press(form.verb)
				b.gone("Already added")
				return ends()
			}
			before := ends()
			if now := again(form.choice); now != before {
				t.Errorf("without a date, the store names the end %d times, before %d", now, before)
			}
			if now := again(form.choice, "Remove existing expirations"); now >= before {
				t.Errorf("after the end was removed, the store names it %d times, before %d", now, before)
			}
		})
	}
}
