package console

import "testing"

func TestTheConsoleEndsAccessAndSaysSo(t *testing.T) {
	n := startNamesakes(t)
	n.doorward(t, "user", "create", "boss", "--secret-key-file", n.file(t, password), "--policy", "administrator")
	b := open(t, n.Endpoint)
	b.signIn("boss", password)
	b.see("Needs attention")

	b.part("an administrator rotates her own secret key, sees it, and stays signed in", func(t *testing.T) {
		b.visit("#/users/boss")
		b.press("Rotate the secret key")
		b.fill("Current secret key", "wrong")
		b.press("Rotate")
		b.see("The secret key is wrong.")
		n.asUser("boss").has(t, "user/boss", "whoami")
		b.fill("Current secret key", password)
		b.press("Rotate")
		b.revealed(n.store).has(t, "user/boss", "whoami")
		b.press("I have saved it")
		b.visit("#/groups")
		b.see("of-ann")
	})
	b.part("deleting a key revokes its sessions", func(t *testing.T) {
		n.doorward(t, "user", "create", "app")
		key := n.as(t, n.doorward(t, "access-key", "create", "app", "--output", "json"))
		key.doorward(t, "sts", "assume-role")
		n.has(t, "ASIA", "session", "list", "--user", "app")
		b.visit("#/users/app/keys")
		b.run(`(await patiently("menu", () => document.querySelector("main tbody details.menu"))).open = true`)
		b.inRow(key.AccessKeyID, "Delete")
		b.see("The key and its sessions stop working")
		b.press("Delete")
		b.see("No access keys")
		n.has(t, "[]", "session", "list", "--user", "app")
	})
	b.part("deleting a disabled SSO user needs a second confirmation", func(t *testing.T) {
		name := n.equip("ann").user
		n.doorward(t, "user", "disable", name)
		b.visit("#/users/" + name)
		b.press("Delete")
		b.press("Delete")
		b.see("Allow " + name + " to sign in again?")
		b.photograph("delete-disabled-user")
		b.press("Cancel")
		b.see("was not deleted")
		n.has(t, "Inactive", "user", "show", name)
		b.press("Delete")
		b.press("Delete and allow sign-in")
		b.see("can sign in again")
		if out, err := n.try("user", "show", name); err == nil {
			t.Errorf("the user remains: %s", out)
		}
	})
}
