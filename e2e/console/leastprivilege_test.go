package console

import (
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/tier"
)

// TestSuggestAndReplay: the console shows a suggestion as a diff and attaches nothing; editors and dialogs report what a change
// would deny.
func TestSuggestAndReplay(t *testing.T) {
	tier.Long(t, tier.Console)
	s := start(t)
	draft := func(effect, principal, resource string) string {
		return `{"Version":"2012-10-17","Statement":[{"Effect":"` + effect + `",` + principal + `"Action":"s3:*Object","Resource":"arn:aws:s3:::` + resource + `"}]}`
	}
	s.doorward(t, "policy", "create", "wide", s.file(t, draft("Allow", "", "*")))
	s.doorward(t, "user", "create", "backup", "--secret-key-file", s.file(t, password), "--policy", "wide")
	s.doorward(t, "user", "grant", "backup", "--bucket", "other", "--access", "write")
	s.allowed(t, "backup", password, "/backups/host1/20261225.tar")
	s.allowed(t, "backup", password, "/backups/host1/20261226.tar")
	b := open(t, s.Endpoint+"/console/#/users/backup")
	b.signIn(s.AccessKeyID, s.SecretAccessKey)

	b.press("Suggest a policy")
	b.see("Suggested policy for backup")
	lines := func(tag string) string {
		return b.run(`return [...document.querySelectorAll(%s)].map((line) => line.textContent).join("")`, "dialog "+tag).(string)
	}
	if added, removed := lines("ins"), lines("del"); !strings.Contains(added, "arn:aws:s3:::backups/host1/*") || !strings.Contains(removed, "s3:*Object") || strings.Contains(added+removed, "Version") {
		t.Errorf("added:\n%s\nremoved:\n%s", added, removed)
	}
	b.photograph("suggestion")
	b.press("Create the policy")
	b.see("It is not attached")
	if shown := s.doorward(t, "user", "show", "backup"); strings.Contains(shown, "least-privilege") {
		t.Errorf("the suggestion was attached: %s", shown)
	}
	s.has(t, "backups/host1/*", "policy", "show", "backup-least-privilege")

	b.visit("#/policies/arn%3Aaws%3Aiam%3A%3A000000000000%3Apolicy%2Fwide/edit")
	b.fill("Policy", draft("Allow", "", "backups/host2/*"))
	b.see("backup: GetObject in backups/host1/*, last used")
	b.see("Saving would deny requests")
	b.photograph("replay")
	b.fill("Policy", draft("Allow", "", "backups/*.tar"))
	b.see("not every key is recorded")
	b.fill("Policy", draft("Allow", "", "backups/*"))
	b.see("Saving would deny no request")
	b.press("Save")
	b.see("v2")

	s.doorward(t, "bucket", "policy", "put", "backups", s.file(t, draft("Deny", `"Principal":"*",`, "backups/other/*")))
	b.visit("#/buckets/backups/policy")
	b.press("Edit")
	b.fill("Policy", draft("Deny", `"Principal":"*",`, "backups/host1/*"))
	b.see("denied by the bucket policy")
	b.fill("Policy", draft("Deny", `"Principal":"*",`, "backups/third/*"))
	b.press("Save")
	b.gone("Saving would")

	s.doorward(t, "group", "create", "readers")
	s.doorward(t, "group", "add", "readers", "backup")
	s.doorward(t, "group", "grant", "readers", "--bucket", "logs", "--access", "read")
	s.doorward(t, "user", "grant", "backup", "--bucket", "reports", "--access", "read")
	s.allowed(t, "backup", password, "/logs/a")
	s.allowed(t, "backup", password, "/reports/b")
	cancelAfter := func(text string) {
		t.Helper()
		b.see(text)
		b.press("Cancel")
		b.gone(text)
	}
	b.visit("#/policies/arn%3Aaws%3Aiam%3A%3A000000000000%3Apolicy%2Fwide/holders")
	b.press("Detach all")
	cancelAfter("backup: GetObject in backups/host1/*")
	b.visit("#/groups/readers")
	b.run(`click(await patiently("the member", () => document.querySelector("tbody input[type=checkbox]")))`)
	b.press("Remove")
	cancelAfter("backup: GetObject in logs/a")
	b.visit("#/users/backup")
	b.inRow("other", "Revoke")
	cancelAfter("Saving would deny no request")
	b.inRow("reports", "Revoke")
	cancelAfter("backup: GetObject in reports/b")
	b.inRow("Group readers", "Revoke") // the membership is selected
	cancelAfter("backup: GetObject in logs/a")
	b.press("Policy details")
	b.press("Detach")
	b.see("backup: GetObject in backups/host1/*")
	b.press("Detach")
	b.see("No policy is attached")
}
