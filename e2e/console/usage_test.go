package console

import (
	"errors"
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/internal/wait"
)

func TestUsageNamesOtherAndDeletedAccounts(t *testing.T) {
	tier.Long(t, tier.Console)
	s := startBuiltIn(t)
	s.doorward(t, "account", "create", "chemistry", "--id", "222222222222")
	bob := s.as(t, s.doorward(t, "user", "create", "bob", "--generate", "--policy", "readwrite", "--account", "chemistry", "-o", "json"))
	physics := s.tenant(t, "physics")
	physics.send(t, "PUT", "quarks", "", "")
	physics.send(t, "PUT", "quarks/up", "", strings.Repeat("x", 999_700))
	physics.doorward(t, "bucket", "policy", "put", "quarks", s.file(t, `{"Version":"2012-10-17","Statement":
		{"Effect":"Allow","Principal":{"AWS":"222222222222"},"Action":"s3:GetObject","Resource":"arn:aws:s3:::quarks/*"}}`))
	s.doorward(t, "account", "update", "physics", "--users", "50")
	wait.For(t, func() error {
		bob.send(t, "GET", "quarks/up", "", "")
		if out := physics.doorward(t, "usage"); !strings.Contains(out, "222222222222:root") {
			return errors.New(out)
		}
		return nil
	})

	b := open(t, s.Endpoint+"/console/#/usage")
	b.signIn(physics.AccessKeyID, physics.SecretAccessKey)
	b.see("1.00 MB")
	b.fill("Search by name", "quarks")
	b.fill("Sums", "users")
	b.see("Account 222222222222")
	b.fill("Search by name", "account")
	b.reload()
	b.see("Account 222222222222")
	b.gone("Root user")
	b.photographAll("usage-by-user")
	b.press("Sign out")

	s.doorward(t, "account", "delete", "physics", "--cascade", "--take-buckets", "--yes")
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("Needs attention")
	b.visit("#/usage")
	b.fill("Account", "physics")
	b.see("The account was deleted.")
	b.reload()
	b.see("physics (deleted)")
	b.see("quarks")
	b.photographAll("usage-of-deleted-account")
}

func TestTheOperatorsFormsAndLogs(t *testing.T) {
	tier.Long(t, tier.Console)
	s := startBuiltIn(t)
	s.doorward(t, "activity", "enable")
	physics := s.tenant(t, "physics")
	physics.doorward(t, "oidc", "create", "https://127.0.0.1:1", "--client-id", "app")
	b := open(t, s.Endpoint)
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("1 account has an identity provider that awaits your approval")
	b.photographAll("home-pending-provider")

	b.visit("#/settings")
	b.fill("Maximum access keys per user", "05")
	b.run(`(await field("Maximum access keys per user")).form.requestSubmit()`)
	b.see("Saved.")
	s.has(t, `"keys_per_user": 5`, "settings", "show")

	b.visit("#/s3-requests?log=/payroll")
	b.see("Enter a whole bucket name")
	b.visit("#/s3-requests?log=q1.pdf")
	b.see("Enter a whole bucket name")
	b.run(`const user = await field("User name"), list = user.closest("section"), old = list.lastChild.firstChild;
		user.value = "ida";
		user.dispatchEvent(new Event("input"));
		await patiently("another search", () => !old.isConnected)`)

	b.visit("#/accounts")
	b.press("physics")
	b.press("Create a service control policy")
	b.fill("Policy", `{"Version":"2012-10-17","Statement":{"Effect":"Deny","Action":"s3:DeleteBucket","Resource":"*"}}`)
	b.press("Create")
	b.see("every request would be denied")
	b.photographAll("service-control-without-allow")
	b.fill("Policy", `{"Version":"2012-10-17","Statement":{"Effect":"Allow","Action":"*","Resource":"*"}}`)
	b.press("Create")
	b.see("It applies now.")
	b.press("Sign out")

	s.doorward(t, "account", "update", "physics", "--storage", "1000000")
	b.signIn(physics.AccessKeyID, physics.SecretAccessKey)
	b.see("Needs attention")
	b.visit("#/changes?search=PATCH")
	b.see("1.00 MB")
	b.run(`if ([...document.querySelectorAll(".log button")].some((one) => one.innerText === "Undo")) throw new Error("Undo is offered")`)
}
