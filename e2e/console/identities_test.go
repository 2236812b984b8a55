package console

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/tier"
)

const policyPage = "#/policies/arn%3Aaws%3Aiam%3A%3A000000000000%3Apolicy%2F"

// call sends a request with the console's own client, for what the command line lacks.
func (b *browser) call(script string) any {
	b.Helper()
	return b.run(`const { query, v1 } = await import("./api.js"); return ` + script)
}

func TestIdentityPagesMatchTheStore(t *testing.T) {
	tier.Long(t, tier.Console)
	s := startBuiltIn(t)
	s.doorward(t, "bucket", "create", "photos")
	s.doorward(t, "group", "create", "crew")
	for _, name := range []string{"carol", "jane"} {
		s.doorward(t, "user", "create", name, "--secret-key-file", s.file(t, password))
	}
	s.doorward(t, "group", "add", "crew", "jane", "--expires", "2099-01-01")
	b := open(t, s.Endpoint+"/console/#/users/100%")
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("100%")

	b.part("the export has plain names", func(t *testing.T) {
		b.visit("#/users")
		if names := b.exportedColumn("Name"); !slices.Equal(names, []string{"admin", "carol", "jane"}) {
			t.Errorf("the names are %q", names)
		}
		if groups := b.exportedColumn("Groups"); !slices.Equal(groups, []string{"", "", "crew"}) {
			t.Errorf("the groups are %q", groups)
		}
	})
	b.part("a public bucket is listed also for a user without policies", func(t *testing.T) {
		s.doorward(t, "user", "grant", "jane", "--bucket", "photos", "--access", "write")
		s.doorward(t, "bucket", "policy", "put", "photos", s.file(t,
			`{"Version":"2012-10-17","Statement":{"Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::photos/*"}}`))
		b.visit("#/users?show=all")
		if buckets := b.exportedColumn("Can open"); !slices.Equal(buckets[1:], []string{"photos", "photos"}) {
			t.Errorf("the users can open %q", buckets)
		}
		s.doorward(t, "bucket", "policy", "delete", "photos")
	})
	b.part("adding a temporary member shows the expiration", func(t *testing.T) {
		b.visit("#/groups/crew")
		b.press("Add members")
		b.check("jane")
		b.see("Already added until")
		b.photographAll("add-members")
		b.check("Remove existing expirations")
		b.press("Add")
		b.see("Added.")
		if shown := b.call(`v1("GET", ["users", "jane"]).then(JSON.stringify)`).(string); strings.Contains(shown, "2099") {
			t.Errorf("the membership still expires: %s", shown)
		}
	})
	b.part("a new password shows the expiration that it keeps", func(t *testing.T) {
		b.visit("#/users/carol/keys")
		b.press("Rotate")
		b.press("Keep the old key for a grace period")
		b.see("Console sign-in as carol also ends with the old key.")
		b.press("Create a new key")
		b.press("I have saved it")
		b.visit("#/users/carol/sign-in")
		b.see("Expiration:")
		b.press("Rotate the secret key")
		b.see("carol will be able to sign in until")
		b.photographAll("rotate-secret")
		b.fill("Secret key", password)
		b.check("Remove the expiration")
		b.see("carol will be able to sign in.")
		b.press("Rotate")
		b.gone("Expiration:")
		if keys := s.doorward(t, "access-key", "list", "carol", "--output", "json"); strings.Contains(keys, `"expires"`) {
			t.Errorf("a key still expires: %s", keys)
		}
	})
	b.part("a policy with five versions is replayed, and keeps its letters", func(t *testing.T) {
		document := func(folder string) string {
			return `{"Version":"2012-10-17",` + "\n" + `"Statement":{"Effect":"Allow","Action":"s3:GetObject","Resource":"arn:aws:s3:::photos/` + folder + `*"}}`
		}
		s.doorward(t, "policy", "create", "wide", s.file(t, document("")))
		s.doorward(t, "user", "attach", "carol", "wide")
		s.allowed(t, "carol", password, "/photos/a")
		for i := range 4 {
			s.doorward(t, "policy", "update", "wide", s.file(t, document("")+strings.Repeat("\n", i+1)))
		}
		b.visit(policyPage + "wide/edit")
		const folder = `写真😀 \\u5199 \u202e/` // an escaped backslash, and an invisible character
		b.fill("Policy", document(folder))
		b.see("Saving would deny requests")
		b.press("Save")
		b.press("Delete and save")
		b.press("Edit")
		if shown := b.run(`return (await field("Policy")).value`); shown != document(folder) {
			t.Errorf("the editor has %s", shown)
		}
	})
	b.part("a boundary has holders", func(*testing.T) {
		s.doorward(t, "policy", "create", "limit", s.file(t, inbox))
		b.call(`query("PutUserPermissionsBoundary", { UserName: "jane", PermissionsBoundary: "arn:aws:iam::000000000000:policy/limit" })`)
		b.visit(policyPage + "limit/holders")
		b.see("Permissions boundary of\n1 holder")
		b.see("User (permissions boundary)")
		b.photographAll("boundary")
	})
	b.part("a role's sessions name who assumed it", func(*testing.T) {
		s.doorward(t, "role", "create", "deploy", "--trust", s.file(t,
			`{"Version":"2012-10-17","Statement":{"Effect":"Allow","Action":"sts:AssumeRole","Principal":{"AWS":"arn:aws:iam::000000000000:user/carol"}}}`))
		s.asUser("carol").doorward(t, "sts", "assume-role", "--role", "deploy")
		b.visit("#/roles/deploy/sessions")
		b.run(`await patiently("carol", () => document.querySelector("[data-title='Assumed by']")?.innerText === "carol")`)
		b.photographAll("role-sessions")
	})
	b.part("constraints are reported in words, and policies of one name are distinguished", func(t *testing.T) {
		s.doorward(t, "policy", "create", "AmazonS3FullAccess", s.file(t, inbox))
		b.visit("#/roles")
		b.press("Create a role")
		b.see("AmazonS3FullAccess (built in)")
		b.see("AmazonS3FullAccess (custom)")
		b.fill("Name", strings.Repeat("a", 65))
		b.press("Create")
		b.see("Name must have at most 64 characters.")
		b.fill("Name", "photo")
		b.fill("Description", "a — 写")
		b.press("Create")
		b.see(`Description cannot contain "—", "写".`)
		b.photographAll("constraint")
		b.press("Cancel")
		b.visit("#/users")
		b.press("Add a user")
		b.fill("Name", strings.Repeat("a", 65))
		b.press("Add")
		b.see("Name must have at most 64 characters.")
		b.press("Cancel")
		b.press("Sign out")
	})
	b.part("a limited administrator sees groups, and all that a disable stops", func(t *testing.T) {
		s.addUser(t, "helpdesk", `{"Effect":"Allow","Action":["iam:ListUsers","iam:GetUser","iam:UpdateUser"],"Resource":"*"}`)
		b.signIn("helpdesk", password)
		b.see("helpdesk")
		b.visit("#/users/jane")
		b.run(`await patiently("group", () => document.querySelector(".lines-with")?.innerText.includes("crew"))`)
		b.press("Disable user")
		b.see("all access keys, service accounts and shared links")
	})
}

func TestMyAccessFollowsThePassword(t *testing.T) {
	tier.Long(t, tier.Console)
	s := startBuiltIn(t)
	s.send(t, "PUT", "photos", "", "")
	s.doorward(t, "user", "create", "gina", "--secret-key-file", s.file(t, password), "--policy", "readwrite")
	b := open(t, s.Endpoint+"/console/#/account")
	b.signIn("gina", password)
	b.see("To change your secret key, you need the policy IAMUserChangePassword.")
	b.photographAll("my-access")
	s.doorward(t, "user", "attach", "gina", "self-service")
	b.visit("#/")
	b.visit("#/account")
	unlock := func(secret string) {
		b.press("Open with your secret key")
		b.fill("Secret key", secret)
		b.press("Open")
	}
	unlock(password)

	b.press("Create a service account")
	b.fill("Folder", "/2026")
	b.press("Create")
	b.see("Choose the bucket of this folder.")
	b.fill("Bucket", "fotos")
	b.press("Create")
	b.see("There is no bucket fotos.")
	b.fill("Bucket", "photos ")
	b.see("The key will only be able to read photos/2026/.")
	b.photographAll("service-account")
	b.press("Create")
	program := b.revealed(s)
	b.press("I have saved it")
	s.answers(t, http.StatusOK, program, "GET", "/photos/2026/a")
	s.answers(t, http.StatusForbidden, program, "GET", "/photos/a")

	b.press("Change secret key")
	b.fill("Current secret key", password)
	b.fill("New secret key", password+"2")
	b.press("Change")
	unlock(password + "2")
	b.inRow(program.AccessKeyID, "Delete")
	b.see("You can undo this on the command line, with doorward history and doorward undo.")
	b.press("Delete")
	b.see("No service accounts yet.")

	gina := s.asUser("gina")
	gina.SecretAccessKey += "2"
	var id int
	history := gina.doorward(t, "history", "--lines", "1")
	for line := range strings.Lines(history) {
		if _, err := fmt.Sscan(line, &id); err == nil {
			break
		}
	}
	gina.doorward(t, "undo", fmt.Sprint(id), "--yes")
	gina.has(t, program.AccessKeyID, "service-account", "list")
}
