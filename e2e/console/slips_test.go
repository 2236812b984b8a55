package console

import (
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/internal/wait"
)

// TestFormGrantsNoMoreThanItShows: what somebody did not ask for is not given, also to those who are quick.
func TestFormGrantsNoMoreThanItShows(t *testing.T) {
	s := start(t)
	s.doorward(t, "user", "create", "alice", "--secret-key-file", s.file(t, password))
	s.doorward(t, "user", "attach", "alice", "self-service")
	s.doorward(t, "user", "attach", "alice", "readwrite")
	s.doorward(t, "account", "create", "physics")
	b := open(t, s.Endpoint)

	b.part("a service account is made before the editor has the policy for its bucket", func(t *testing.T) {
		b.signIn("alice", password)
		b.see("Hello, alice")
		b.visit("#/account")
		b.press("Open with your secret key")
		b.fill("Secret key", password)
		b.press("Open")
		b.press("Create a service account")
		b.run(`await fill("Bucket", "photos"); await press("Create")`)
		program := b.revealed(s)
		b.press("I have saved it")
		if status := s.get(t, program.AccessKeyID, program.SecretAccessKey, "/photos/1.jpg"); status != http.StatusOK {
			t.Errorf("in its bucket: status %d", status)
		}
		if status := s.get(t, program.AccessKeyID, program.SecretAccessKey, "/salaries/1.csv"); status != http.StatusForbidden {
			t.Errorf("in another bucket: status %d", status)
		}
		b.press("Sign out")
	})

	b.part("an access key that has expired is replaced, and stays expired", func(t *testing.T) {
		for lasts := 2 * time.Second; ; lasts *= 2 { // which may be over before the store has it
			if out, err := s.try("access-key", "create", "alice", "--expires", lasts.String()); err == nil {
				time.Sleep(lasts)
				break
			} else if lasts > time.Minute {
				t.Fatal(out)
			}
		}
		expired := regexp.MustCompile("AKIA.*").FindString(s.doorward(t, "access-key", "list", "alice"))
		b.signIn(s.AccessKeyID, s.SecretAccessKey)
		b.see("Needs attention")
		b.visit("#/keys?search=alice")
		b.run(`click([...(await patiently("key", () => [...document.querySelectorAll("tbody tr")].find((row) => row.innerText.includes(%s)))).querySelectorAll("button")].find((b) => b.innerText === "Rotate"))`, strings.Fields(expired)[0])
		b.see("has expired")
		b.press("Create a new key")
		b.see("Expiration of the new key is required.")
		b.fill("Expiration of the new key", time.Now().AddDate(0, 0, 7).Format(time.DateOnly))
		b.press("Create a new key")
		b.revealed(s)
		b.press("I have saved it")
		if keys := s.doorward(t, "access-key", "list", "alice"); !strings.Contains(keys, expired) {
			t.Errorf("the keys now: %s, before: %s", keys, expired)
		}
	})

	b.part("the key that a user signs in with keeps its name, and gets another secret", func(t *testing.T) {
		b.visit("#/users/alice/keys")
		b.run(`click([...(await patiently("key", () => [...document.querySelectorAll("tbody tr")].find((row) => row.innerText.trim().startsWith("alice")))).querySelectorAll("button")].find((b) => b.innerText === "Rotate"))`)
		b.see("The old secret key and its sessions stop working immediately")
		b.press("Rotate")
		now := b.revealed(s)
		if now.AccessKeyID != "alice" {
			t.Errorf("alice signs in as %s from now on", now.AccessKeyID)
		}
		b.press("I have saved it")
		now.doorward(t, "whoami")
	})

	b.part("keys keep their ends unless a day is given", func(t *testing.T) {
		b.visit("#/keys?search=alice")
		b.check("Select all")
		b.press("Set expiration")
		b.press("Set expiration")
		b.see("Expires is required.")
		b.press("Cancel")
	})

	b.part("a key that only the greatest age ends gets no end of its own", func(t *testing.T) {
		s.doorward(t, "user", "create", "bob")
		s.doorward(t, "access-key", "create", "bob")
		s.doorward(t, "settings", "set", "key_max_age=864000")
		b.run(`await visit("#/users/bob/keys")`)
		b.press("Set expiration")
		b.press("Save")
		b.see("Nothing has changed.")
		b.press("Cancel")
		b.run(`await visit("#/keys?search=bob")`)
		b.run(`const real = fetch; window.fetch = async (path, request) => {
			if (path !== "/v1/users/bob/access-keys" || request.method !== "POST") return real(path, request);
			window.fetch = real;
			throw new TypeError("Failed to fetch");
		}`)
		b.press("Rotate")
		b.press("Create a new key")
		b.see("The server is not responding.")
		b.press("Cancel")
		s.doorward(t, "settings", "set", "key_max_age=0")
		if keys := s.doorward(t, "access-key", "list", "bob", "--output", "json"); strings.Contains(keys, "expires") {
			t.Errorf("without a greatest age, the keys of bob still end: %s", keys)
		}
	})

	b.part("what a page was about to ask when its session ends is no error", func(t *testing.T) {
		b.run(`const real = setTimeout, held = [];
			window.setTimeout = (run, ms = 0) => (ms > 100 && ms < 5000 ? held.push(run) : real(run, ms)); // not the timeout of the sign-out
			await visit("#/policies/new"); // whose editor checks its text a moment later
			await press("Sign out");
			await see("Sign in to Doorward");
			window.setTimeout = real;
			if (!held.length) throw new Error("the page was about to ask nothing");
			held.forEach((run) => run());
			await new Promise((resolve) => setTimeout(resolve))`)
		b.signIn(s.AccessKeyID, s.SecretAccessKey)
		b.see("Needs attention")
	})

	b.part("who signs out of another account has no session left", func(t *testing.T) {
		b.press("Accounts")
		b.press("physics")
		b.press("Switch to this account")
		b.see("Acting as operator")
		b.press("Sign out")
		b.see("Sign in to Doorward")
		wait.Until(t, "the root user's session is revoked", func() bool { return !strings.Contains(s.doorward(t, "session", "list"), "root") })
	})
}

// TestNoChangeIsLost: who saves what somebody else has changed meanwhile, or has made under the same name, is told so.
func TestNoChangeIsLost(t *testing.T) {
	s := start(t)
	reading := func(bucket string) string {
		return `{"Version":"2012-10-17","Statement":{"Effect":"Allow","Action":"s3:GetObject","Resource":"arn:aws:s3:::` + bucket + `/*"}}`
	}
	sharing := func(folder string) string {
		return `{"Version":"2012-10-17","Statement":{"Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::photos/` + folder + `/*"}}`
	}
	trusting := func(user string) string {
		return `{"Version":"2012-10-17","Statement":{"Effect":"Allow","Principal":{"AWS":"arn:aws:iam::000000000000:user/` + user + `"},"Action":"sts:AssumeRole"}}`
	}
	b := open(t, s.Endpoint)
	// somebody else changes something at the same time.
	somebody := func(action string, parameters map[string]string) {
		b.run(`const { query } = await import("/console/api.js"); await query(%s, %s)`, action, parameters)
	}
	for _, name := range []string{"old", "mine", "theirs"} {
		s.doorward(t, "user", "create", name)
	}
	s.doorward(t, "policy", "create", "team", "--document", s.file(t, reading("old")))
	s.doorward(t, "role", "create", "backup", "--trust", s.file(t, trusting("old")), "--description", "old")
	s.doorward(t, "bucket", "policy", "put", "photos", s.file(t, sharing("old")))
	s.doorward(t, "account", "create", "physics")
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("Needs attention")
	somebody("PutUserPolicy", map[string]string{"UserName": "old", "PolicyName": "own", "PolicyDocument": reading("old")})

	const meanwhile = "Another user changed this after you opened it."
	for name, edited := range map[string]struct {
		page, edit string
		change     func()
		kept       string
		in         []string
	}{
		"an inline policy": {"#/users/old", "Edit", func() {
			somebody("PutUserPolicy", map[string]string{"UserName": "old", "PolicyName": "own", "PolicyDocument": reading("theirs-inline")})
		}, "theirs-inline", []string{"export"}},
		"a managed policy": {"#/policies/" + url.PathEscape("arn:aws:iam::000000000000:policy/team"), "Edit", func() {
			s.doorward(t, "policy", "update", "team", s.file(t, reading("theirs")))
		}, "theirs", []string{"policy", "show", "team"}},
		"who may assume a role": {"#/roles/backup", "Edit trust policy", func() {
			s.doorward(t, "role", "update", "backup", "--trust", s.file(t, trusting("theirs")))
		}, "theirs", []string{"role", "show", "backup"}},
		"a bucket policy": {"#/buckets/photos/policy", "Edit", func() {
			s.doorward(t, "bucket", "policy", "put", "photos", s.file(t, sharing("theirs")))
		}, "theirs", []string{"bucket", "policy", "get", "photos"}},
	} {
		b.part(name, func(t *testing.T) {
			b.visit(edited.page)
			if name == "an inline policy" {
				b.press("Policy details")
			}
			b.press(edited.edit)
			b.run(`const text = await patiently("text", () => top().querySelector("textarea")); text.value = text.value.replaceAll("old", "mine")`)
			edited.change()
			b.press("Save")
			b.see(meanwhile)
			s.has(t, edited.kept, edited.in...)
			b.reload()
		})
	}

	b.part("an inline policy, in the moment of saving", func(t *testing.T) {
		b.visit("#/users/old")
		b.press("Policy details")
		b.press("Edit")
		b.run(`const { query } = await import("/console/api.js"), real = fetch;
			window.fetch = async (path, request) => {
				if (!request?.headers?.["if-match"]) return real(path, request);
				window.fetch = real;
				await query("PutUserPolicy", %s);
				return real(path, request);
			}`, map[string]string{"UserName": "old", "PolicyName": "own", "PolicyDocument": reading("in-the-gap")})
		b.run(`const text = await patiently("text", () => top().querySelector("textarea")); text.value = text.value.replaceAll("theirs", "mine")`)
		b.press("Save")
		b.see("The resource has changed since you read it")
		s.has(t, "in-the-gap", "export")
		b.reload()
	})

	b.part("access to a bucket that somebody has edited", func(t *testing.T) {
		b.visit("#/users/old")
		somebody("PutUserPolicy", map[string]string{"UserName": "old", "PolicyName": "grant-read@photos", "PolicyDocument": reading("edited")})
		b.press("Grant access")
		b.fill("Bucket", "photos")
		b.press("Grant access")
		b.see("has an inline policy grant-read@photos that was edited.")
		b.reload()
	})

	b.part("two kinds of access are given in one step, and taken back", func(t *testing.T) {
		b.visit("#/users/mine")
		b.press("Grant access")
		b.fill("Bucket", "photos")
		b.check("Read and upload")
		b.press("Grant access")
		b.see("The grant for mine is saved.")
		s.has(t, "grant-write@photos", "user", "show", "mine")
		b.press("Undo")
		b.see("Grant undone.")
		if out := s.doorward(t, "user", "show", "mine"); strings.Contains(out, "grant-") {
			t.Errorf("after it was taken back, the user has: %s", out)
		}
	})

	b.part("a new inline policy does not replace one of the same name", func(t *testing.T) {
		b.visit("#/users/old")
		b.press("Policy details")
		b.press("Create an inline policy")
		b.fill("Name", "own")
		b.press("Save")
		b.see("old already has an inline policy own.")
		b.press("Cancel")
	})

	b.part("quotas", func(t *testing.T) {
		b.run(`await visit("#/accounts")`)
		b.press("physics")
		b.press("Edit quotas")
		b.fill("Users", "5")
		s.doorward(t, "account", "update", "physics", "--keys-per-user", "7")
		b.press("Save")
		b.see(meanwhile)
		b.press("Cancel")
		b.gone(meanwhile)
		b.run(`await quiet()`)
		b.press("Edit quotas")
		b.fill("Users", "5")
		b.press("Save")
		b.see("Saved. It applies now.")
		s.has(t, `"keys_per_user": 7`, "account", "show", "physics")
	})

	b.part("a description is taken away", func(t *testing.T) {
		b.run(`await visit("#/roles/backup")`)
		b.press("Edit description and duration")
		b.fill("Description", "")
		b.press("Save")
		b.see("Saved.")
		if role := s.doorward(t, "role", "show", "backup"); strings.Contains(role, "old") {
			t.Errorf("the role still has its description: %s", role)
		}
	})

	b.part("a policy that is not saved, for who signs out", func(t *testing.T) {
		b.run(`await visit("#/policies/new")`)
		b.fill("Policy", reading("mine"))
		b.press("Sign out")
		b.see("Discard your changes?")
		b.press("Discard")
		b.see("Sign in to Doorward")
	})
}

// TestPartialPermissionsLoseNoData: what somebody may change and not read, or create and not complete, is told.
func TestPartialPermissionsLoseNoData(t *testing.T) {
	tier.Long(t, tier.Console)
	s := start(t)
	s.doorward(t, "policy", "create", "clerk", "--document", s.file(t, `{"Version":"2012-10-17","Statement":{"Effect":"Allow","Action":["iam:GetUser","iam:PutUserPolicy","iam:CreateGroup","iam:ListGroups","iam:ListPolicies"],"Resource":"*"}}`))
	s.doorward(t, "user", "create", "clerk", "--secret-key-file", s.file(t, password), "--policy", "clerk")
	s.doorward(t, "user", "create", "dave")
	s.doorward(t, "user", "grant", "dave", "--bucket", "photos", "--access", "read")
	b := open(t, s.Endpoint)
	b.signIn("clerk", password)
	b.see("Needs attention")

	b.part("an inline policy", func(t *testing.T) {
		b.visit("#/users/dave")
		b.press("Policy details")
		b.press("Create an inline policy")
		b.fill("Name", "grant-read@photos")
		b.fill("Policy", inbox)
		b.press("Save")
		b.see("You are not allowed to see whether dave has an inline policy with this name.")
		b.photograph("inline-replace")
		b.press("Cancel")
		b.see("Nothing was saved.")
		s.has(t, "photos", "export")
		b.press("Save")
		b.press("Replace")
		b.see("saved and applies now")
		s.has(t, "inbox", "export")
	})

	b.part("a group", func(t *testing.T) {
		b.run(`await visit("#/groups")`)
		b.press("Create a group")
		b.fill("Name", "staff")
		b.check("readonly")
		b.press("Create")
		b.see("staff was created only in part")
	})
}

// TestNoObjectIsLost: files replace others only if somebody says so, and nobody stores those of somebody else.
func TestNoObjectIsLost(t *testing.T) {
	s := before(t, versitygw(t))
	s.object(t, "PUT", "photos", "", "")
	s.object(t, "PUT", "photos/a.txt", "", "old")
	for _, name := range []string{"alice", "bob"} {
		s.doorward(t, "user", "create", name, "--secret-key-file", s.file(t, password))
		s.doorward(t, "user", "attach", name, "readwrite")
	}
	var files []string
	dir := t.TempDir()
	for _, name := range []string{"a", "b", "c", "d", "e", "f"} {
		files = append(files, filepath.Join(dir, name+".txt"))
		if err := os.WriteFile(files[len(files)-1], []byte("new"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	b := open(t, s.Endpoint)
	b.signIn("alice", password)
	b.press("photos")
	b.see("a.txt")

	b.part("a file replaces one that the list does not show", func(t *testing.T) {
		b.fill("File name prefix", "z")
		b.see("No further matches.")
		b.drop(files[0])
		b.see("Replace a.txt?")
		b.press("Cancel")
		if text := s.object(t, "GET", "photos/a.txt", "", ""); text != "old" {
			t.Errorf("the object holds %s", text)
		}
	})

	b.part("what was deleted with its folder is listed", func(t *testing.T) {
		s.object(t, "PUT", "notes", "", "")
		s.object(t, "PUT", "notes", "?versioning=", "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")
		s.object(t, "PUT", "notes/2026/may.txt", "", "draft")
		b.visit("#/buckets/notes")
		b.run(`click(await patiently("box", () => document.querySelector(".row input")))`)
		b.press("Delete")
		b.press("Delete")
		b.gone("Folders are deleted with all")
		b.fill("Show", "deleted")
		b.press("2026/may.txt")
		b.see("Restore")
		b.run(`await visit("#/buckets/photos")`)
		b.see("a.txt")
	})

	b.part("a folder keeps what is left of it when the dialog is closed", func(t *testing.T) {
		for i := range 8 {
			s.object(t, "PUT", fmt.Sprintf("photos/old/%d.txt", i), "", "old")
		}
		b.reload()
		b.see("old")
		b.run(`const open = XMLHttpRequest.prototype.open, send = XMLHttpRequest.prototype.send, wait = new Promise((go) => { window.go = go; });
			XMLHttpRequest.prototype.open = function (method, ...rest) { this.method = method; open.call(this, method, ...rest); };
			XMLHttpRequest.prototype.send = function (body) {
				if (this.method !== "DELETE") return send.call(this, body);
				window.held = true;
				wait.then(() => send.call(this, body));
			}`)
		b.check("Select old/")
		b.press("Delete")
		b.run(`top().querySelector("form").requestSubmit(); await patiently("deletion", () => window.held)`)
		b.key("Escape", 27, "")
		b.run(`await patiently("end of the dialog", () => !document.querySelector("dialog")); window.go()`)
		b.see("Stopped: 0 of 1 are done.")
		if list := s.object(t, "GET", "photos", "?prefix=old%2F", ""); strings.Count(list, "<Key>") != 4 {
			t.Errorf("four of eight deletions were under way, and the folder now has %s", list)
		}
		b.reload()
		b.see("a.txt")
	})

	b.part("a dialog stays when an upload ends", func(t *testing.T) {
		b.run(`const send = XMLHttpRequest.prototype.send, wait = new Promise((go) => { window.go = go; });
			XMLHttpRequest.prototype.send = function (body) { body ? wait.then(() => send.call(this, body)) : send.call(this); }`)
		b.drop(files[5])
		b.see("Uploading 0 of 1 file")
		b.press("New folder")
		b.run(`window.go(); await patiently("new object", () => [...document.querySelectorAll("main .row a")].some((a) => a.innerText === "f.txt"))`)
		b.fill("Name", "2027")
		b.press("Create")
		b.see("Drop files anywhere")
		b.run(`await visit("#/buckets/photos")`)
		b.press("Close")
		b.press("f.txt")
		b.press("Delete")
		b.press("Delete")
		b.see("a.txt")
	})

	b.part("uploads end with the session of whoever began them, also those that were added to others", func(t *testing.T) {
		b.drop(files[1])
		b.see("1 file uploaded")
		b.run(`const send = XMLHttpRequest.prototype.send, wait = new Promise((go) => { window.go = go; });
			XMLHttpRequest.prototype.send = function (body) { body ? wait.then(() => send.call(this, body)).catch(() => {}) : send.call(this); }`)
		b.drop(files[2:]...)
		b.see("Uploading 1 of 5 files")
		b.run(`window.pass()`)
		b.see("Uploading 1 of 5 files")
		b.press("Sign out")
		b.signIn("bob", password)
		b.press("photos")
		b.run(`window.go(); await quiet(); await new Promise((resolve) => setTimeout(resolve, 500))`)
		if text := s.object(t, "GET", "photos", "", ""); strings.Contains(text, "f.txt") {
			t.Errorf("bob has stored what alice began: %s", text)
		}
	})
}

// TestANewSecretKeyIsNotLostWithItsAnswer has the store disappear once it has changed the secret key.
func TestANewSecretKeyIsNotLostWithItsAnswer(t *testing.T) {
	tier.Long(t, tier.Console)
	s := start(t)
	s.doorward(t, "user", "create", "alice", "--secret-key-file", s.file(t, password))
	s.doorward(t, "user", "attach", "alice", "self-service")
	b := open(t, s.Endpoint)
	b.signIn("alice", password)
	b.see("Hello, alice")
	b.visit("#/account")
	b.press("Change secret key")
	b.fill("Current secret key", password)
	b.run(`window.real = fetch; let gone;
		window.fetch = async (path, request) => {
			const answer = !gone && await real(path, request);
			gone ||= String(request?.body).includes("ChangePassword");
			if (gone) throw new TypeError("Failed to fetch");
			return answer;
		}`)
	b.press("Change")
	b.see("Your secret key may already have changed.")
	b.run(`window.fetch = window.real`)
	b.press("Change")
	now := b.revealed(s)
	b.press("I have saved it")
	now.has(t, "user/alice", "whoami")
}
