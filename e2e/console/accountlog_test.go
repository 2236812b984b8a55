package console

import (
	"testing"

	"github.com/doorward/doorward/internal/tier"
)

func TestChangesOfAnAccountAreWordedOnceAndWhole(t *testing.T) {
	tier.Long(t, tier.Console)
	s := start(t)
	physics := s.tenant(t, "physics")
	physics.doorward(t, "user", "create", "ada", "--secret-key-file", s.file(t, password), "--policy", "administrator")
	tenant := open(t, s.Endpoint)
	tenant.signIn(physics.AccessKeyID, physics.SecretAccessKey) // a session, which the new root key revokes
	tenant.see("Sign out")
	tenant.navigate("about:blank")
	s.doorward(t, "account", "replace-root-key", "physics")
	s.doorward(t, "account", "update", "physics", "--storage", "2TB", "--users", "5")
	b := open(t, s.Endpoint)
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("Needs attention")
	b.wantLog("#/changes", []string{"replaced the root key of account physics"}, "an account")

	s.doorward(t, "account", "delete", "physics", "--cascade", "--yes")
	b.visit("#/nowhere")
	b.visit("#/changes")
	b.inRow("deleted account physics", "Undo")
	b.press("Undo")
	b.see("Change undone.")
	b.visit("#/accounts")
	b.press("physics")
	b.press("Switch to this account")
	b.see("Acting as operator")
	b.wantLog("#/changes", []string{
		"deleted account physics", "changed the quotas of account physics and set the storage quota of account physics to 2.00 TB",
	})
	if row := b.run(`return [...document.querySelectorAll("tr")].find((row) => row.innerText.includes("deleted account")).cells[4].innerText`); row != "" {
		t.Errorf("the deletion of the account offers %q", row)
	}
}
