package console

import (
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/tier"
)

// reach goes to a control by the Tab key, and holds that one sees where the keyboard is.
func (b *browser) reach(name string) {
	b.Helper()
	b.run(`await patiently("control " + %[1]s, () => [...top().querySelectorAll("a, button, input, select, textarea")].find((part) => named(part) === %[1]s && usable(part)))`, name)
	for range 200 {
		b.key("Tab", 9, "")
		switch b.run(`const at = document.activeElement; return named(at) !== %s ? "" : getComputedStyle(at).outlineStyle`, name) {
		case "":
		case "none":
			b.Errorf("one does not see that %s has the focus", name)
			return
		default:
			return
		}
	}
	b.Fatalf("the Tab key does not lead to %s", name)
}

func (b *browser) enter() { b.Helper(); b.key("Enter", 13, "\r") }

// choose presses a button or follows a link, and write replaces the text of a field, as reach finds them. What is told after choose is about that.
func (b *browser) choose(name string) {
	b.Helper()
	b.reach(name)
	b.run(`document.getElementById("status").replaceChildren()`)
	b.enter()
}
func (b *browser) write(name, text string) {
	b.Helper()
	b.reach(name)
	b.ask("Input.insertText", map[string]any{"text": text})
}

// escape closes a dialog, and returns where the keyboard goes on.
func (b *browser) escape() any {
	b.Helper()
	b.key("Escape", 27, "")
	return b.run(`await patiently("end of the dialog", () => !document.querySelector("dialog")); return named(document.activeElement)`)
}

// find opens a page by searching for it.
func (b *browser) find(page string) {
	b.Helper()
	b.key("/", 191, "")
	b.run(`await patiently("search", () => document.activeElement.id === "everything")`)
	b.ask("Input.insertText", map[string]any{"text": page})
	b.see(page)
	b.enter()
	b.run(`await patiently("page", () => [...document.querySelectorAll("main h1, main .tabs [aria-current]")].some((part) => part.innerText === %s)); await quiet()`, page)
}

// TestTheKeyboardAloneChangesEverything does what each page is there for without a mouse, and asks the store whether it was done.
func TestTheKeyboardAloneChangesEverything(t *testing.T) {
	tier.Long(t, tier.Console)
	s := start(t)
	s.doorward(t, "user", "create", "anna")
	s.doorward(t, "access-key", "create", "anna")
	s.doorward(t, "user", "create", "alice") // whom the templates of policies name
	b := open(t, s.Endpoint)
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("Needs attention")

	b.find("Roles")
	b.choose("Create a role")
	b.see("Trust policy")
	if at := b.escape(); at != "Create a role" {
		t.Errorf("after Escape, the keyboard goes on at %v", at)
	}
	b.enter()
	b.write("Name", "deploy")
	b.reach("Template")
	b.key("ArrowDown", 40, "") // for everybody of the account
	b.key("ArrowDown", 40, "") // for one user
	b.choose("Create")
	b.see("Bucket access")
	s.has(t, "user/alice", "role", "show", "deploy")
	b.choose("Edit trust policy")
	b.reach("Template")
	b.key("ArrowDown", 40, "")
	b.choose("Save")
	b.see("The trust policy is saved.")
	s.has(t, "000000000000:root", "role", "show", "deploy")

	b.find("Access keys")
	b.choose("Rotate")
	b.choose("Create a new key")
	b.choose("I have saved it")
	b.run(`await patiently("two keys", () => [...document.querySelectorAll("td a")].filter((a) => a.innerText === "anna").length === 2)`)
	s.has(t, `"expires"`, "access-key", "list", "anna")
	b.run(`document.querySelector("main").focus()`)
	b.reach("Select all")
	b.key(" ", 32, " ")
	b.see("2 selected")
	b.choose("Disable")
	b.choose("Disable")
	b.see("Done.")
	if out := s.doorward(t, "access-key", "list", "anna"); strings.Count(out, "Inactive") != 2 {
		t.Errorf("after all keys were deactivated: %s", out)
	}

	b.find("Settings")
	b.write("Maximum session duration", "0.5") // days
	b.enter()
	b.see("Saved. It applies to all nodes and gateways.")
	s.has(t, `"max_session": 43200`, "settings", "show")
	b.reach("Service account management by administrators")
	b.key("ArrowUp", 38, "")
	b.choose("Save")
	b.see("Saved. It applies to all nodes and gateways.")
	s.has(t, `"manage_service_accounts": true`, "settings", "show")

	b.find("Users")
	b.choose("Add a user")
	b.write("Name", "Zoë")
	b.enter()
	if place := b.run(`return (await patiently("fault", () => top().querySelector(".field .problem"))).parentNode.innerText`); !strings.HasPrefix(place.(string), "Name") {
		t.Errorf("a name that cannot be is refused at %q", place)
	}
	b.write("Name", "anna")
	b.enter()
	b.see("already exists")
	if seen := b.run(`return top().querySelector(".problem").getBoundingClientRect().bottom <= top().getBoundingClientRect().bottom`); seen != true {
		t.Error("why nobody was added is below the visible part of the form")
	}
	b.escape()
	b.choose("anna")
	b.choose("Keys")
	b.choose("Create a service account")
	b.write("Description", "nightly backup")
	b.choose("Create")
	b.choose("I have saved it")
	b.see("nightly backup")
	s.has(t, "nightly backup", "service-account", "list", "--user", "anna")

	b.visit("#/buckets/photos/policy")
	b.choose("Create a bucket policy")
	b.choose("Save")
	b.see("user/alice")
	s.has(t, "user/alice", "bucket", "show", "photos")
	b.choose("Delete")
	b.choose("Delete")
	b.see("No bucket policy. Only users with access can open the bucket.")
}
