package console

import (
	"net/http"
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/tier"
)

// TestAnOperatorSeesWhatMatters: buckets that are open, what limits whom, and where one is, in one store with a tenant.
func TestAnOperatorSeesWhatMatters(t *testing.T) {
	tier.Long(t, tier.Console)
	s := start(t)
	physics := s.tenant(t, "physics")
	physics.doorward(t, "user", "create", "ada", "--secret-key-file", s.file(t, password))
	s.doorward(t, "user", "create", "backup", "--secret-key-file", s.file(t, password))
	s.doorward(t, "bucket", "policy", "put", "dropbox", s.file(t, `{"Version":"2012-10-17","Statement":{"Effect":"Allow","Principal":"*","Action":"s3:PutObject","Resource":"arn:aws:s3:::dropbox/*"}}`))
	s.doorward(t, "bucket", "assign", "spectra", "physics")
	b := open(t, s.Endpoint)
	b.signIn(s.AccessKeyID, s.SecretAccessKey)

	b.part("a bucket that everybody can write", func(t *testing.T) {
		b.see("dropbox is public")
		b.visit("#/buckets?show=public")
		b.see("Anyone can upload")
		b.visit("#/buckets")
		b.see("Account physics")
		b.visit("#/buckets/dropbox/policy")
		b.see("Public access\nAnyone can upload")
		b.visit("#/buckets/dorpbox/policy")
		b.see("The bucket dorpbox is not registered.")
	})

	b.part("a refused request is allowed for its folder", func(t *testing.T) {
		get := func(key string) int { return s.get(t, "backup", password, "/archive/2026/may/"+key) }
		if status := get("1.tar"); status != http.StatusForbidden {
			t.Fatalf("a request that nothing allows: status %d", status)
		}
		b.visit("#/refused")
		b.see("backup tried to download archive/2026/may/1.tar")
		b.see("Complete since")
		b.press("Allow this")
		b.check("The folder 2026/may/")
		b.see("backup will be able to read archive/2026/may/")
		b.photograph("refused-allow")
		b.press("Allow")
		b.see("Allowed, with no expiration.")
		s.allowed(t, "backup", password, "/archive/2026/may/2.tar")
		if status := s.get(t, "backup", password, "/archive/2026/june/1.tar"); status != http.StatusForbidden {
			t.Errorf("a file in another folder: status %d", status)
		}
	})

	b.part("a quota that is nearly used up", func(t *testing.T) {
		s.doorward(t, "account", "update", "physics", "--buckets", "1", "--requests-per-second", "200")
		b.press("Home")
		b.see("1 account is near a quota")
		b.run(`await visit("#/usage/now/physics")`)
		b.see("Buckets: 1 of 1 used.")
		b.see("Requests per second\t\t200")
		b.photographAll("usage")
	})

	b.part("the log of changes says whose root user it was", func(t *testing.T) {
		b.visit("#/changes")
		b.see("Root user of physics")
		b.see("changed the limits of account physics")
	})

	b.part("service control policies are edited, and read by those whom they limit", func(t *testing.T) {
		b.key("/", 191, "")
		b.run(`await patiently("search", () => document.activeElement.id === "everything")`)
		b.ask("Input.insertText", map[string]any{"text": "physi"})
		b.see("Account")
		b.key("Enter", 13, "\r")
		b.see("These policies limit all principals in the account")
		b.press("Create a service control policy")
		b.press("Create")
		b.see("Policy 1")
		s.has(t, "s3:DeleteBucket", "account", "show", "physics")
		b.visit("#/settings")
		b.press("Create a service control policy")
		b.press("Create")
		b.see("Level 1, policy 1")
		b.press("Edit")
		b.run(`const text = top().querySelector("textarea"); text.value = text.value.replace("DeleteBucket", "PutBucketPolicy"); text.dispatchEvent(new Event("input"))`)
		b.see("The policy allows less")
		b.press("Save")
		b.gone("The policy allows less")
		s.has(t, "s3:PutBucketPolicy", "settings", "show")
		b.press("Sign out")

		b.signIn("ada", password)
		b.visit("#/account")
		b.press("Policy details")
		b.see("of the account, policy 1")
		if shown := b.run(`document.querySelectorAll("td summary").forEach(click); return document.querySelector("main").innerText`).(string); !strings.Contains(shown, "s3:DeleteBucket") || !strings.Contains(shown, "s3:PutBucketPolicy") {
			t.Errorf("ada reads %s", shown)
		}
	})

	b.part("the account is named on every page, also on a phone", func(t *testing.T) {
		b.as(phone)
		for _, page := range b.menu() {
			if name := b.run(`await visit(%s); const name = document.querySelector(".account"); return name.checkVisibility() && name.innerText`, page); name != "physics" {
				t.Errorf("%s names the account %v", page, name)
			}
		}
		b.as(light)
	})
}
