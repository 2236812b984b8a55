package console

import (
	"testing"

	"github.com/doorward/doorward/internal/tier"
)

// TestAMistakeIsTakenBack deletes a user by mistake, and finds the change in the history.
func TestAMistakeIsTakenBack(t *testing.T) {
	tier.Long(t, tier.Console)
	s := start(t)
	s.doorward(t, "group", "create", "staff")
	s.doorward(t, "user", "create", "zoe", "--secret-key-file", s.file(t, password))
	s.doorward(t, "group", "add", "staff", "zoe")
	s.doorward(t, "user", "grant", "zoe", "--bucket", "photos", "--access", "read")
	s.doorward(t, "user", "delete", "zoe", "--cascade")

	b := open(t, s.Endpoint)
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.visit("#/changes")
	b.see("deleted user zoe, with")
	b.press("Undo")
	b.see("added user zoe to group staff")
	b.see("allowed zoe to read photos")
	b.photograph("undo")
	b.press("Undo")
	b.see("Change undone.")
	b.visit("#/users/zoe/changes")
	b.see("user zoe")
	b.press("Sign out")
	b.signIn("zoe", password)
}
