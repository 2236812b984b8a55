package console

import (
	"testing"

	"github.com/doorward/doorward/internal/tier"
)

func TestTheButtonsOfADialogDoNotHideItsError(t *testing.T) {
	tier.Long(t, tier.Console)
	s := start(t)
	b := open(t, s.Endpoint)
	b.ask("Emulation.setDeviceMetricsOverride", map[string]any{"width": 1366, "height": 650, "deviceScaleFactor": 1, "mobile": false})
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("Needs attention")
	b.visit("#/providers")
	b.press("Add a provider")
	b.check("Keycloak")
	b.fill("Issuer URL", "https://"+reserveAddress(t)+"/realms/acme")
	for _, client := range []string{"", "console"} { // the error of a field, and that of the form
		b.fill("Client ID", client)
		b.run(`top().scrollTop = 0
			top().querySelector("form").requestSubmit()
			const error = await patiently("error", () => top().querySelector(".problem:not(:empty)"))
			const box = error.getBoundingClientRect()
			for (const y of [box.top + 2, box.bottom - 2]) {
				if (!error.contains(document.elementFromPoint(box.left + 20, y))) throw new Error("hidden: " + error.innerText)
			}`)
	}
	b.photographAll("provider-error")
}

func TestLinksInTheTextOfATableAreUnderlined(t *testing.T) {
	tier.Long(t, tier.Console)
	s := start(t, "--s3", "--sample", "--gateway", reserveAddress(t))
	s.doorward(t, "group", "create", "staff")
	s.doorward(t, "group", "attach", "staff", "readonly")
	s.doorward(t, "user", "create", "reader", "--group", "staff", "--bucket", "photos", "--access", "write")
	b := open(t, s.Endpoint)
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("Needs attention")
	for _, page := range []string{"#/users/reader", "#/buckets/photos/access", "#/review"} {
		b.visit(page)
		line := b.run(`return getComputedStyle(await patiently("link", () => document.querySelector('td > a[href="#/groups/staff"]'))).textDecorationLine`)
		if line != "underline" {
			t.Errorf("%s: the link has the decoration %v", page, line)
		}
	}
}
