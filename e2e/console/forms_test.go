package console

import (
	"testing"

	"github.com/doorward/doorward/internal/tier"
)

// TestDialogsKeepTheKeyboard checks the shared dialog, which every page uses, with each kind of content.
func TestDialogsKeepTheKeyboard(t *testing.T) {
	tier.Long(t, tier.Console)
	s := start(t)
	b := open(t, s.Endpoint)
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("Needs attention")
	// show opens a dialog whose request fails with an error that names no field, once the test calls reject.
	show := func(options string) {
		b.run(`const { dialog } = await import("./form.js");
			window.sent = 0;
			const run = () => new Promise((_, fail) => { sent++; window.reject = () => fail(new Error("Rejected.")); });
			const long = Array.from({ length: 60 }, (_, i) => "Line " + i);
			dialog({ title: "Question", verb: "Send", run, ...` + options + ` });
			await see("Question")`)
	}
	submit := func() {
		b.reach("Send")
		b.enter()
		b.run(`await patiently("request", () => sent === 1); await new Promise(requestAnimationFrame)`)
	}

	for name, options := range map[string]string{
		"a confirmation":   `{text: long}`,
		"a risky dialog":   `{text: long, danger: true}`,
		"a form":           `{fields: [{name: "a", label: "A"}]}`,
		"a long risky one": `{danger: true, fields: [{name: "a", label: "A"}, {part: Object.assign(document.createElement("pre"), {textContent: long.join("\n")})}]}`,
	} {
		b.part(name, func(t *testing.T) {
			for _, l := range []look{phone, light} {
				b.as(l)
				show(options)
				if scrolled := b.run(`return top().scrollTop`); scrolled != 0.0 {
					t.Errorf("at width %d, the dialog opens %v pixels below its title", l.width, scrolled)
				}
				b.escape()
			}
			show(options)
			submit()
			b.run(`reject(); await see("Rejected.")`)
			if at := b.run(`return top().contains(document.activeElement)`); at != true {
				t.Fatal("after a rejection, the focus is outside the dialog")
			}
			b.escape()

			show(options)
			submit()
			b.escape() // while the request is in flight
		})
	}

	b.part("Enter in a search box sends nothing", func(t *testing.T) {
		show(`{fields: [{name: "groups", label: "Groups", choices: async (text) => [[text + "-found"]]}]}`)
		b.write("Search groups", "crew")
		b.enter()
		b.see("crew-found")
		if sent := b.run(`return sent`); sent != 0.0 {
			t.Error("Enter sent the form")
		}
	})
}
