package console

import (
	"testing"

	"github.com/doorward/doorward/internal/tier"
)

func TestErrorsNameAndFocusTheirField(t *testing.T) {
	tier.Long(t, tier.Console)
	s := start(t)
	s.tenant(t, "physics")
	s.doorward(t, "group", "create", "staff")
	s.doorward(t, "user", "create", "nora", "--secret-key-file", s.file(t, password), "--policy", "administrator")
	b := open(t, s.Endpoint)
	b.signIn("nora", password)
	b.see("Needs attention")

	for _, c := range []struct{ page, prepare, label, value, verb, want string }{
		{"accounts", `await press("physics"); await press("Edit quotas"); await press("More limits")`, "Access keys per user", "5000", "Save", " must be at most 1,000."},
		{"accounts", `await press("Create an account"); await fill("Name", "big")`, "Storage quota", "1e12", "Create", " is too large."},
		{"users/nora", `await press("Set POSIX IDs"); await fill("POSIX user ID", "1")`, "POSIX group ID", "99999999999", "Save", " must be at most 4,294,967,295."},
		{"accounts", `await press("physics"); await press("Edit quotas")`, "Users", "99999999999", "Save", " is out of range."},
		{"groups/staff", `await press("Rename")`, "New name", "a b", "Rename", " is invalid. It must contain"},
		{"users", `await press("Add a user"); await fill("Name", "new"); await press("More")`, "Secret key", "short", "Add", ""},
		{"users/nora", `await press("Set POSIX IDs"); await fill("POSIX user ID", "1")`, "POSIX group ID", "", "Save", ""},
	} {
		b.part(c.label+" "+c.value, func(t *testing.T) {
			b.startAt(c.page, c.prepare)
			b.fill(c.label, c.value)
			b.press(c.verb)
			b.see(c.label + c.want)
			if focused := b.run(`return document.activeElement.ariaInvalid && named(document.activeElement)`); focused != c.label {
				t.Errorf("the focus is on %v", focused)
			}
		})
	}
	b.part("a service control policy without an Allow", func(*testing.T) {
		b.startAt("settings", `await press("Create a service control policy")`)
		b.fill("Policy", `{"Version":"2012-10-17","Statement":{"Effect":"Deny","Action":"s3:DeleteBucket","Resource":"*"}}`)
		b.press("Create")
		b.see("No service control policy of level 1 would have an Allow")
	})
}
