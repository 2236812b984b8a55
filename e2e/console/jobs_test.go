package console

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/internal/wait"
)

// TestTheJobsThatPeopleComeFor plays ten of them as somebody does who has not seen the console, on a laptop and on a phone, and holds each
// against what the S3 server then does.
func TestTheJobsThatPeopleComeFor(t *testing.T) {
	tier.Long(t, tier.Console)
	for _, l := range []look{{"light", 1366}, phone} {
		t.Run(fmt.Sprint(l.width), func(t *testing.T) { doJobs(t, l) })
	}
}

// answers waits until a request of somebody is answered so: S3 servers apply a change a moment after the store has it.
func (s store) answers(t *testing.T, want int, who store, method, path string) {
	t.Helper()
	wait.Until(t, method+" "+path+" of "+who.AccessKeyID+" returns "+http.StatusText(want), func() bool {
		return s.ask(t, method, who.AccessKeyID, who.SecretAccessKey, path) == want
	})
}

// inRow presses a button in the row that has a text.
func (b *browser) inRow(text, verb string) {
	b.Helper()
	b.run(`const row = () => [...document.querySelectorAll("main tbody tr, main .lines-with > li")].find((row) => row.innerText.includes(%s));
		const found = () => [...row()?.querySelectorAll("button") || []].find((b) => b.innerText === %s && usable(b));
		click(await patiently("button in a row", found)); await patiently("dialog", () => document.querySelector("dialog"))`, text, verb)
}

func doJobs(t *testing.T, l look) {
	s := before(t, versitygw(t))
	for _, key := range []string{"photos", "invoices", "photos/2026/cat.txt", "invoices/2026/summary.csv"} {
		s.object(t, "PUT", key, "", strings.Repeat("x", strings.Count(key, "/")))
	}
	as := func(name string) store { who := s; who.AccessKeyID, who.SecretAccessKey = name, password; return who }
	s.doorward(t, "user", "create", "nora", "--secret-key-file", s.file(t, password), "--policy", "administrator")
	s.doorward(t, "user", "create", "mateo", "--secret-key-file", s.file(t, password))
	s.doorward(t, "user", "create", "nightly", "--path", "/applications/")
	s.doorward(t, "access-key", "create", "nightly")
	s.doorward(t, "account", "create", "physics")
	s.answers(t, http.StatusForbidden, as("mateo"), "GET", "/invoices/2026/summary.csv")
	b := open(t, s.Endpoint)
	b.as(l)
	b.signIn("nora", password)
	b.see("Needs attention")

	var lena store
	b.part("let a new colleague read one bucket", func(t *testing.T) {
		b.press("Grant access")
		b.fill("User or group", "lena")
		b.fill("Bucket", "photo")
		b.press("Add lena and grant access")
		b.see("Did you mean photos?")
		b.fill("Bucket", "photos")
		b.see("lena will be able to read photos, with no expiration.")
		b.press("Add lena and grant access")
		lena = b.revealed(s)
		b.press("I have saved it")
		s.answers(t, http.StatusOK, lena, "GET", "/photos/2026/cat.txt")
		s.answers(t, http.StatusForbidden, lena, "PUT", "/photos/2026/cat.txt")
		s.answers(t, http.StatusForbidden, lena, "GET", "/invoices/2026/summary.csv")
	})
	b.part("find out why somebody was refused, and allow it for a week", func(t *testing.T) {
		b.press("Access")
		b.see("mateo tried to download invoices/2026/summary.csv")
		b.see("No policy allowed this.")
		b.inRow("mateo tried", "Why?")
		b.see("No policy allows this.")
		b.press("Allow this")
		b.check("1 week")
		b.see("mateo will be able to download invoices/2026/summary.csv until")
		b.press("Allow")
		b.see("Allowed now")
		s.answers(t, http.StatusOK, as("mateo"), "GET", "/invoices/2026/summary.csv")
		b.visit("#/users/mateo")
		b.see("Only 2026/summary.csv, until")
		b.run(`click(document.querySelector("button.can"))`)
		b.see("mateo can download invoices/2026/summary.csv")
		b.press("Close")
	})
	b.part("share a file, and end that", func(t *testing.T) {
		b.press("Buckets")
		b.press("photos")
		b.fill("File name prefix", "CAT")
		b.press("2026/cat.txt")
		b.press("Share")
		b.press("Create link")
		b.see("The link is ready")
		link := b.run(`return top().querySelector("input").value`).(string)
		b.press("Close")
		for i, want := range []int{http.StatusOK, http.StatusForbidden} {
			answer, err := http.Get(link)
			if err != nil {
				t.Fatal(err)
			}
			answer.Body.Close()
			if answer.StatusCode != want {
				t.Errorf("the link answers %s, want %d", answer.Status, want)
			}
			if i == 0 {
				b.press("Revoke")
				b.press("Revoke")
				b.see("No links to this file.")
			}
		}
	})
	b.part("replace the key of an application, which goes on working", func(t *testing.T) {
		b.visit("#/users")
		b.press("Applications")
		b.press("nightly")
		b.press("Keys")
		b.press("Rotate")
		b.see("If the old key may have leaked, quarantine it.")
		b.press("Create a new key")
		key := b.revealed(s)
		b.press("I have saved it")
		key.has(t, "user/applications/nightly", "whoami")
		if keys := s.doorward(t, "access-key", "list", "nightly"); strings.Count(keys, "Active") != 2 {
			t.Errorf("both keys are to work for a while: %s", keys)
		}
	})
	b.part("replace a secret key that programs use, too", func(t *testing.T) {
		b.visit("#/users/mateo/keys")
		b.press("Rotate")
		b.press("Keep the old key for a grace period")
		b.press("Create a new key")
		key := b.revealed(s)
		b.press("I have saved it")
		key.has(t, "user/mateo", "whoami")
		as("mateo").has(t, "user/mateo", "whoami")
		s.has(t, `"expires"`, "access-key", "list", "mateo")
	})
	b.part("who can read this folder?", func(t *testing.T) {
		b.press("Access")
		b.press("Access check")
		b.fill("Resource", "photos/2026/")
		b.press("Check")
		b.see("lena")
		if text := b.run(`return document.querySelector("main").innerText`).(string); strings.Contains(text, "mateo") {
			t.Errorf("mateo cannot, and is listed: %s", text)
		}
	})
	b.part("let an account store 2 TB", func(t *testing.T) {
		if l.width < 500 {
			b.press("More")
		}
		b.press("Accounts")
		b.press("physics")
		b.press("Edit quotas")
		b.fill("Storage", "2000")
		b.press("Save")
		b.see("Saved. It applies now.")
		s.has(t, `"storage_bytes": 2000000000000`, "account", "show", "physics")
	})
	b.part("take a bucket away from who has it twice", func(t *testing.T) {
		s.doorward(t, "group", "create", "editors")
		s.doorward(t, "group", "add", "editors", "lena")
		s.doorward(t, "group", "grant", "editors", "--bucket", "photos", "--access", "read")
		b.visit("#/buckets/photos/access")
		b.inRow("Group editors", "Revoke")
		b.see("lena can still read through the group editors.")
		b.press("Revoke")
		b.see("lena can still read, through the group editors.")
		s.answers(t, http.StatusOK, lena, "GET", "/photos/2026/cat.txt")
		b.visit("#/users/lena")
		b.inRow("photos", "Revoke")
		b.see("Remove lena from the group editors, which revokes all permissions of that group")
		b.press("Revoke")
		b.see("lena can no longer access photos.")
		s.answers(t, http.StatusForbidden, lena, "GET", "/photos/2026/cat.txt")
	})
	b.part("what did somebody change lately?", func(t *testing.T) {
		b.visit("#/users")
		b.press("nora")
		b.press("Changes")
		b.see("shared photos/2026/cat.txt until")
		b.see("set the storage quota of account physics to 2.00 TB")
		b.see("created user lena with permission to read photos")
		b.see("allowed mateo to download invoices/2026/summary.csv")
	})
	b.part("add an application that may only upload", func(t *testing.T) {
		b.visit("#/applications")
		b.press("Add an application")
		b.fill("Name", "scanner")
		b.fill("Bucket", "invoices")
		b.check("Upload only")
		b.see("scanner will be able to upload to invoices, with no expiration.")
		b.press("Add")
		scanner := b.revealed(s)
		b.press("I have saved it")
		s.answers(t, http.StatusOK, scanner, "PUT", "/invoices/2026/1.pdf")
		s.answers(t, http.StatusForbidden, scanner, "GET", "/invoices/2026/summary.csv")
	})
	if l.width > phone.width {
		b.visit("#/")
		b.see("All changes")
	}
	b.part("end all access of somebody who left", func(t *testing.T) {
		b.visit("#/users")
		b.press("mateo")
		b.press("Disable user")
		b.see("console sign-in")
		b.press("Disable")
		b.see("mateo is disabled. All requests are denied")
		s.answers(t, http.StatusForbidden, as("mateo"), "GET", "/invoices/2026/summary.csv")
	})
}

// TestTheConsoleCausesNoRefusal: whoever goes through all that the console shows is refused nothing, neither by the S3 server nor by the store.
func TestTheConsoleCausesNoRefusal(t *testing.T) {
	tier.Long(t, tier.Console)
	s := before(t, versitygw(t))
	for _, key := range []string{"photos", "salaries", "photos/2026/cat.txt"} {
		s.object(t, "PUT", key, "", "")
	}
	documents := map[string]string{
		"alice": "", "desk": `{"Version":"2012-10-17","Statement":{"Effect":"Allow","Action":["iam:ListUsers","iam:GetUser","iam:ListAccessKeys","doorward:ListRefusedRequests"],"Resource":"*"}}`,
		// Who manages a part of the users finds the others in the list.
		"delegate": `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["iam:ListUsers","iam:ListGroups","iam:ListRoles","iam:ListPolicies"],"Resource":"*"},
			{"Effect":"Allow","Action":["iam:GetUser","iam:ListAccessKeys"],"Resource":"arn:aws:iam::000000000000:user/team/*"}]}`,
	}
	s.doorward(t, "user", "create", "tom", "--path", "/team/")
	s.doorward(t, "group", "create", "staff")
	s.doorward(t, "role", "create", "deploy", "--trust", s.file(t, `{"Version":"2012-10-17","Statement":{"Effect":"Allow","Principal":{"AWS":"*"},"Action":"sts:AssumeRole"}}`))
	for name, document := range documents {
		s.doorward(t, "user", "create", name, "--secret-key-file", s.file(t, password), "--policy", "self-service")
		s.doorward(t, "user", "grant", name, "--bucket", "photos", "--prefix", "2026", "--access", "read")
		if document != "" {
			s.doorward(t, "policy", "create", name, "--document", s.file(t, document))
			s.doorward(t, "user", "attach", name, name)
		}
	}
	b := open(t, s.Endpoint)
	for name := range documents {
		b.signIn(name, password)
		b.run(`await patiently("page", () => document.querySelector("#menu nav")); await quiet()`)
		pages := append(b.menu(), "#/account", "#/buckets/photos", "#/buckets/photos/files/2026%2F", "#/buckets/photos/files/2026%2Fcat.txt")
		for i := 0; i < len(pages) && i < 40; i++ {
			for _, next := range b.run(`await visit(%s); return [...document.querySelectorAll(".tabs a"), document.querySelector("td a")].filter(Boolean).map((a) => a.hash)`, pages[i]).([]any) {
				if known := strings.Join(pages, " ") + " "; !strings.Contains(known, next.(string)+" ") {
					pages = append(pages, next.(string))
				}
			}
		}
		if name == "delegate" {
			b.visit("#/users/tom/keys")
			b.see("No access keys.")
		}
		b.press("Sign out")
		b.see("Sign in")
	}
	if refused := s.doorward(t, "refused", "--output", "json"); strings.Contains(refused, `"id"`) {
		t.Errorf("the S3 server has refused: %s", refused)
	}
	for name := range documents {
		if refused := s.doorward(t, "audit", "tail", "--show", "refused", "--caller", name, "--lines", "1000", "--output", "json"); strings.Contains(refused, `"action"`) {
			t.Errorf("the store has refused %s: %s", name, refused)
		}
	}
}
