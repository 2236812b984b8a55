package console

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/internal/tier"
)

func TestKeysThatAre90DaysOldAreFoundAndRotated(t *testing.T) {
	tier.Long(t, tier.Console)
	s := startClocked(t, 0)
	for _, key := range []struct {
		user string
		age  time.Duration
	}{{"veteran", 91 * day}, {"junior", 89 * day}, {"newcomer", 0}} {
		s.offset.Store(int64(-key.age))
		s.post(t, "/v1/users", `{"name":"`+key.user+`","secret_key":"`+password+`","grants":[{"bucket":"photos","access":["read"]}]}`)
	}
	b := open(t, s.Endpoint)
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("90 days")
	b.visit("#/keys")
	if owners := b.exportedColumn("Owner"); !slices.Equal(owners, []string{"Root user", "junior", "newcomer", "veteran"}) {
		t.Errorf("the keys are those of %q", owners)
	}
	b.fill("Show", "old")
	b.wantListed([]string{"veteran"}, "junior", "newcomer")
	b.inRow("veteran", "Rotate")
	b.press("Keep the old key for a grace period")
	b.check("None (disable now)")
	b.press("Create a new key")
	next := b.revealed(s.store)
	b.press("I have saved it")
	b.gone("veteran")
	s.allowed(t, next.AccessKeyID, next.SecretAccessKey, "/photos/a")
	s.wantRead(t, http.StatusForbidden, "veteran", "/photos/a")
	if focus := b.run(`return document.activeElement.tagName`); focus == "BODY" {
		t.Error("after the rotation, nothing has the focus")
	}
}

func TestPagesNameWhatStopsAccess(t *testing.T) {
	tier.Long(t, tier.Console)
	s := startClocked(t, 0)
	s.doorward(t, "group", "create", "temps")
	s.offset.Store(int64(-2 * day))
	yesterday := time.Now().Add(-day).UTC().Format(time.RFC3339)
	s.post(t, "/v1/users", `{"name":"ivan","groups":["temps"],"policies":["arn:aws:iam::000000000000:policy/readonly"],"expires":"`+yesterday+`"}`)
	s.post(t, "/v1/users/ivan/access-keys", `{"expires":"`+yesterday+`"}`)
	s.offset.Store(0)
	b := open(t, s.Endpoint)
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("Needs attention")

	b.part("an expired membership and policy", func(t *testing.T) {
		b.startAt("groups/temps", `await see("Expired")`)
		b.startAt("users/ivan", `await press("Policy details"); await see("ivan has no permissions")`)
		if page := b.run(`return main.innerText`).(string); strings.Contains(page, "User in temps") || strings.Count(page, "Expired") != 3 {
			t.Errorf("the page has %s", page)
		}
		b.press("Add to groups")
		b.check("temps")
		b.press("Add")
		b.see("User in temps")
	})
	b.part("a disabled user with an expired key", func(t *testing.T) {
		b.startAt("users/ivan", `await press("Disable user")`)
		if text := b.run(`return top().innerText`).(string); strings.Contains(text, "1 access key") {
			t.Errorf("the expired key is counted: %s", text)
		}
		b.press("Disable")
		b.press("Grant access")
		b.fill("Bucket", "docs")
		b.see("But ivan is disabled, so all requests are denied.")
		b.press("Grant access")
		b.see("The grant for ivan is saved.")
		b.press("Enable")
		b.press("Enable")
		b.see("ivan is enabled. None of the user's access keys works")
		b.startAt("keys?search=ivan", `await check("Select all"); await press("Enable"); await see("Expired keys still do not work: AKIA")`)
	})
	b.part("the maximum key age", func(t *testing.T) {
		s.doorward(t, "settings", "set", "key_max_age=2592000")
		b.startAt("users/ivan/keys", `await press("Set expiration"); await fill("Expires", "2999-01-31"); await press("Save")`)
		b.see("Because of the maximum key age, the key expires on")
	})
}

func TestSmallStepsOnTheIdentityPages(t *testing.T) {
	tier.Long(t, tier.Console)
	s := startBuiltIn(t)
	s.doorward(t, "import", "csv", s.file(t, "name\n"+strings.Join(numbered("bulk%02d", 52), "\n")+"\n"), "--yes")
	s.doorward(t, "group", "create", "staff")
	s.doorward(t, append([]string{"group", "add", "staff"}, numbered("bulk%02d", 52)...)...)
	s.doorward(t, "user", "create", "gina", "--secret-key-file", s.file(t, password), "--policy", "readwrite")
	b := open(t, s.Endpoint)
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("Needs attention")

	b.part("a large group is exported and listed", func(t *testing.T) {
		b.visit("#/groups")
		if members := b.exportedColumn("Members"); strings.Count(fmt.Sprint(members), "bulk") != 52 {
			t.Errorf("the members are %q", members)
		}
		b.visit("#/groups/staff")
		b.press("Show more")
		b.run(`await patiently("focus on a new row", () => document.activeElement.sectionRowIndex === 50)`)
	})
	b.part("a permissions boundary is removed", func(t *testing.T) {
		s.doorward(t, "policy", "create", "limit", s.file(t, inbox))
		b.call(`query("PutUserPermissionsBoundary", { UserName: "gina", PermissionsBoundary: "arn:aws:iam::000000000000:policy/limit" })`)
		b.startAt("users/gina", `await press("Policy details"); await press("Remove"); await press("Remove"); await see("Done.")`)
		s.doorward(t, "policy", "delete", "limit")
	})
	b.part("a template loses no text, and its placeholders are rejected", func(t *testing.T) {
		b.startAt("roles", `await press("Create a role"); await fill("Name", "deploy"); await fill("Trust policy", "mine")`)
		const choose = `await fill("Template", [...(await field("Template")).options].find((one) => one.text === %s).value);
			return (await field("Trust policy")).value`
		b.run(choose, "One user")
		if text := b.run(choose, "Your own text"); text != "mine" {
			t.Errorf("the editor has %s", text)
		}
		template := b.run(choose, "GitHub Actions").(string)
		b.press("Create")
		b.see("Replace OWNER/REPOSITORY")
		b.fill("Trust policy", strings.Replace(template, "OWNER/REPOSITORY", "acme/site", 1))
		b.press("Create")
		b.see("token.actions.githubusercontent.com is not registered")
		b.press("Edit trust policy")
		b.see("Open sessions continue")
		b.press("Cancel")
		b.press("Edit description and duration")
		b.fill("Description", "Publishes the site")
		b.press("Save")
		b.see("Publishes the site")
		if focus := b.run(`return document.activeElement.tagName`); focus == "BODY" {
			t.Error("after the change, nothing has the focus")
		}
	})
	b.part("inside one tenant, the page of another leads to no numbers", func(t *testing.T) {
		s.tenant(t, "physics")
		s.doorward(t, "account", "create", "chemistry", "--id", "222222222222")
		b.startAt("accounts", `await press("physics"); await press("Switch to this account"); await see("Acting as operator")`)
		b.startAt("usage", `await see("Usage of physics")`)
		b.startAt("usage/now/222222222222", `await see("The usage of account 222222222222 is not available in physics.")`)
		b.press("Leave")
		b.gone("Acting as operator")
		b.press("Sign out")
	})
	b.part("a user without the permission for checks is warned of a misspelled action", func(t *testing.T) {
		b.signIn("gina", password)
		b.see("Hello, gina")
		b.startAt("account", `await press("Open with your secret key")`)
		b.fill("Secret key", password)
		b.press("Open")
		b.press("Create a service account")
		b.check("Custom")
		b.fill("Policy", strings.Replace(inbox, "PutObject", "PutObjects", 1))
		b.see("s3:PutObjects is not a known action.")
		b.press("Create")
		b.revealed(s)
		b.see("did you mean")
		b.press("I have saved it")
	})
}
