package console

import (
	"fmt"
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/tier"
)

// rejectChange makes the store seem to reject the nth change that the page sends from now on.
func (b *browser) rejectChange(n int) {
	b.Helper()
	b.run(`const real = window.real ||= fetch;
		let left = %s;
		window.fetch = (path, { method = "GET", body, ...rest } = {}) => {
			const isQuery = path === "/";
			const isRead = isQuery ? /(^|&)Action=(Get|List|Assume)/.test(body) : method === "GET" || /(explain|check|preview|replay)$/.test(path);
			if (isRead || --left !== 0) return real(path, { method, body, ...rest });
			const text = isQuery ? "<E><Error><Code>Full</Code><Message>Rejected.</Message></Error></E>" : '{"error":{"code":"Full","message":"Rejected."}}';
			return Promise.resolve(new Response(text, { status: 409 }));
		}`, n)
}

// TestActionsOfSeveralCallsReportTheirOutcome fails a later call of each dialog. Then either the store is unchanged, or the dialog
// names what was done.
func TestActionsOfSeveralCallsReportTheirOutcome(t *testing.T) {
	tier.Long(t, tier.Console)
	s := startBuiltIn(t)
	s.doorward(t, "bucket", "create", "photos")
	for _, name := range []string{"crew", "staff", "readers"} {
		s.doorward(t, "group", "create", name)
	}
	for _, name := range []string{"ivan", "jane", "kim", "temp1", "temp2", "temp3"} {
		s.doorward(t, "user", "create", name, "--secret-key-file", s.file(t, password))
	}
	s.doorward(t, "group", "add", "readers", "kim")
	s.doorward(t, "group", "grant", "readers", "--bucket", "photos", "--access", "read")
	s.grantRead(t, "kim", "photos")
	s.doorward(t, "access-key", "disable", "jane")
	s.doorward(t, "policy", "create", "inbox", "--document", s.file(t, inbox))
	for i := range 4 {
		s.doorward(t, "policy", "update", "inbox", s.file(t, strings.ReplaceAll(inbox, ":::inbox", fmt.Sprint(":::inbox", i))))
	}
	b := open(t, s.Endpoint)
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("Needs attention")
	state := func(t *testing.T) string { // the export omits the versions of policies
		return s.doorward(t, "export") + fmt.Sprint(b.call(`v1("GET", ["policies"]).then(({ policies }) => policies.map((p) => p.versions))`))
	}

	for _, c := range []struct {
		name, page string
		prepare    string // a script that fills the dialog in
		verb       string
		want       string
		isPartial  bool
	}{
		{name: "add members", page: "groups/crew", prepare: `await press("Add members"); await check("ivan"); await check("jane")`,
			verb: "Add", want: "jane: Rejected. Nothing was changed."},
		{name: "add to groups", page: "users/ivan", prepare: `await press("Add to groups"); await check("crew"); await check("staff")`,
			verb: "Add", want: "staff: Rejected. Nothing was changed."},
		{name: "create a group", page: "groups", prepare: `await press("Create a group"); await fill("Name", "new"); await check("readonly")`,
			verb: "Create", want: "Rejected."},
		{name: "create a role", page: "roles", prepare: `await press("Create a role"); await fill("Name", "new"); await check("readonly")`,
			verb: "Create", want: "Rejected."},
		{name: "add home folders", page: "groups/crew", prepare: `await press("Add home folders"); await fill("Bucket", "photos")`,
			verb: "Add", want: "Rejected. Done: create the policy. Not done: attach it.", isPartial: true},
		{name: "revoke a grant and a membership", page: "users/kim", prepare: `await press("Revoke"); click(top().querySelector("[name=groups]"))`,
			verb: "Revoke", want: "Rejected. Done: revoke the grants. Not done: remove kim from readers.", isPartial: true},
		{name: "save a sixth version", page: "policies/arn%3Aaws%3Aiam%3A%3A000000000000%3Apolicy%2Finbox/edit",
			prepare: `await press("Save"); await see("maximum of 5 versions")`,
			verb:    "Delete and save", want: "Rejected. Done: delete version v1. Not done: save the new version.", isPartial: true},
		{name: "rotate and enable a secret key", page: "users/jane", prepare: `await press("Rotate the secret key"); await check("Enable the key")`,
			verb: "Rotate", want: "The status and the expiration of the key are unchanged: Rejected."},
	} {
		b.part(c.name, func(t *testing.T) {
			before := state(t)
			b.visit("#/" + c.page)
			b.run(c.prepare)
			b.rejectChange(2)
			b.press(c.verb)
			b.see(c.want)
			b.photographAll("steps-" + strings.ReplaceAll(c.name, " ", "-"))
			if after := state(t); (after != before) != c.isPartial {
				t.Errorf("before:\n%s\nafter:\n%s", before, after)
			}
			b.run(`document.querySelectorAll("dialog").forEach((box) => box.close());
				await patiently("end of the dialog", () => !document.querySelector("dialog"));
				await visit("#/")`)
		})
	}

	b.part("a repeated bulk action does only the rest", func(t *testing.T) {
		b.visit("#/users?search=temp")
		b.check("Select all")
		b.press("Delete")
		b.rejectChange(1)
		b.press("Delete")
		b.see("1 of 3 failed.")
		b.see("Done: temp")
		b.photographAll("steps-bulk")
		b.press("Delete")
		b.see("No matches.")
		if left := s.doorward(t, "user", "list"); strings.Contains(left, "temp") {
			t.Errorf("the users are\n%s", left)
		}
	})
}
