package console

import (
	"net/http"
	"strings"
	"testing"
)

func TestADeletionAsksAgainIfTheContentsChange(t *testing.T) {
	s := startBuiltIn(t)
	b := open(t, s.Endpoint)
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("Needs attention")
	const changed = "The contents have changed."

	b.part("a tenant gets a user", func(t *testing.T) {
		s.tenant(t, "physics")
		b.startAt("accounts", `await press("physics"); await press("Delete")`)
		s.doorward(t, "user", "create", "ada", "--account", "physics")
		b.press("Delete")
		b.see(changed)
		b.see("1 user (ada)")
		s.has(t, "ada", "user", "list", "--account", "physics")
		b.fill("To confirm, type physics", "physics")
		b.press("Delete")
		b.see("Done.")
		if out, err := s.try("account", "show", "physics"); err == nil {
			t.Errorf("the account remains: %s", out)
		}
	})
	b.part("a tenant gets a user after the second read", func(t *testing.T) {
		s.tenant(t, "biology")
		b.startAt("accounts", `await press("biology"); await press("Delete")`)
		b.run(`const real = fetch, wait = new Promise((go) => { window.release = go; });
			window.fetch = async (path, request) => {
				if (request?.method !== "DELETE") return real(path, request);
				window.fetch = real;
				window.held = true;
				await wait;
				return real(path, request);
			};
			top().querySelector("form").requestSubmit();
			await patiently("deletion", () => window.held)`)
		s.doorward(t, "user", "create", "ben", "--account", "biology")
		b.run(`release()`)
		b.see("is not empty")
		s.has(t, "ben", "user", "list", "--account", "biology")
	})
	b.part("a group gets a member", func(t *testing.T) {
		s.doorward(t, "group", "create", "staff")
		for _, name := range []string{"dave", "erin"} {
			s.doorward(t, "user", "create", name)
		}
		s.doorward(t, "group", "add", "staff", "dave")
		b.startAt("groups/staff", `await press("Remove all"); await see("This removes 1 member,")`)
		s.doorward(t, "group", "add", "staff", "erin")
		b.fill("To confirm, type staff", "staff")
		b.press("Remove all")
		b.see(changed)
		b.see("This removes 2 members,")
		s.has(t, "erin", "group", "show", "staff")
	})
	for name, choice := range map[string]string{"kept": "keep_rules", "deleted": "delete_rules"} {
		b.part("the rules of a tenant's bucket are "+name, func(t *testing.T) {
			tenant := s.tenant(t, name)
			tenant.wantStatus(t, http.StatusOK, "")
			tenant.object(t, "PUT", name, "", "")
			tenant.object(t, "PUT", name, "?lifecycle", `<LifecycleConfiguration><Rule><ID>expire</ID><Filter><Prefix></Prefix></Filter>
				<Status>Enabled</Status><Expiration><Days>3</Days></Expiration></Rule></LifecycleConfiguration>`)
			b.startAt("accounts", `await press("`+name+`"); await press("Delete"); await check("Transfer the buckets to my account")`)
			b.fill("To confirm, type "+name, name)
			b.press("Delete")
			b.see("Choose whether to delete or keep them.")
			b.fill("Rules of the buckets", choice)
			b.press("Delete")
			b.see("Done.")
			s.wantStatus(t, http.StatusOK, name)
			if _, rules := s.send(t, "GET", name, "?lifecycle", ""); strings.Contains(rules, "<ID>expire</ID>") != (name == "kept") {
				t.Errorf("the bucket has %s", rules)
			}
		})
	}
}
