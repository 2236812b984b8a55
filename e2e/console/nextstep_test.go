package console

import (
	"fmt"
	"image"
	"image/png"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/internal/wait"
)

// TestEachJobHasItsNextStep follows jobs to their end, against the S3 server of `make run`.
func TestEachJobHasItsNextStep(t *testing.T) {
	tier.Long(t, tier.Console)
	s := startBuiltIn(t)
	anonymous := store{Gateway: s.Gateway}
	s.putFiles(t, "photos", "", "photos/private.txt", "private")
	s.send(t, "PUT", "photos/2026/cat.txt", "", "a cat", "Content-Type", "text/plain")
	s.doorward(t, "user", "create", "nora", "--secret-key-file", s.file(t, password), "--policy", "administrator")
	s.doorward(t, "user", "create", "zoe", "--secret-key-file", s.file(t, password))
	b := open(t, s.Endpoint)
	b.ask("Accessibility.enable", nil)
	b.signIn("nora", password)
	b.see("Needs attention")

	b.part("share, open, revoke, then open", func(t *testing.T) {
		share := func(verb string) string {
			b.press(verb)
			b.press("Create link")
			b.see("The link is ready")
			defer b.press("Close")
			return b.run(`return top().querySelector("input").value`).(string)
		}
		b.openFolder("photos", "2026/")
		folder := share("Share this folder")
		b.press("cat.txt")
		file := share("Share")
		if len(file) > 100 {
			t.Errorf("the link has %d characters", len(file))
		}
		b.navigate(folder)
		b.see("This link expires on")
		b.review("shared-folder")
		b.navigate(file)
		b.see("a cat")
		b.navigate(s.Endpoint + "/console/#/buckets/photos/files/2026%2Fcat.txt")
		b.inRow("This file", "Revoke")
		b.press("Revoke")
		b.gone("This file")
		b.wantListed([]string{"photos/2026/"})
		b.navigate(file)
		b.see("This link has expired or was revoked")
		b.review("revoked-link")
		if denied := s.doorward(t, "refused", "--output", "json"); strings.Contains(denied, "favicon") {
			t.Errorf("denied: %s", denied)
		}
		b.navigate(s.Endpoint)
		b.see("Needs attention")
		b.review("first-home")
	})

	b.part("a shared image is displayed", func(t *testing.T) {
		var picture strings.Builder
		if err := png.Encode(&picture, image.NewGray(image.Rect(0, 0, 3, 2))); err != nil {
			t.Fatal(err)
		}
		s.send(t, "PUT", "photos/gray.png", "", picture.String(), "Content-Type", "image/png")
		link := regexp.MustCompile(`http://\S+`).FindString(s.doorward(t, "link", "create", "s3://photos/gray.png", "--output", "table"))
		if !strings.Contains(link, "/-/") {
			t.Errorf("the command line makes the link %s", link)
		}
		b.navigate(link)
		b.run(`await patiently("image", () => document.images[0]?.naturalWidth === 3)`)
		b.navigate(s.Endpoint)
		b.see("Needs attention")
	})

	b.part("enable versioning, delete, then restore", func(t *testing.T) {
		b.openFolder("photos", "2026/", "cat.txt")
		b.press("Delete")
		b.see("Versioning is off: this cannot be undone.")
		b.press("Cancel")
		b.press("Settings")
		b.press("Enable versioning")
		b.press("Enable")
		b.see("Suspend versioning")
		s.putFiles(t, "photos/2026/dog.txt", "first", "photos/2026/dog.txt", "second")
		b.openFolder("photos", "2026/", "cat.txt", "dog.txt")
		b.press("Delete")
		b.see("Versioning is enabled: deleted files can be restored")
		b.press("Delete")
		b.see("This folder is empty")
		s.wantFiles(t, "photos/2026/cat.txt", absent)
		b.fill("Show", "deleted")
		b.wantRows("cat.txt dog.txt")
		b.check("Select all")
		b.press("Restore")
		b.press("Restore")
		b.see("No deleted files.")
		s.wantFiles(t, "photos/2026/cat.txt", "a cat", "photos/2026/dog.txt", "second")
	})

	b.part("move a folder in a bucket with versioning", func(t *testing.T) {
		s.putFiles(t, "photos/drafts/", "", "photos/drafts/a.txt", "draft")
		b.openFolder("photos", "", "drafts/")
		b.press("Rename")
		b.fill("New name", "final")
		b.press("Rename")
		b.see("1 file renamed.")
		s.wantFiles(t, "photos/final/a.txt", "draft", "photos/drafts/a.txt", absent)
	})

	b.part("enable public access, download, then disable it", func(t *testing.T) {
		wantStatus := func(key string, want int) {
			wait.For(t, func() error {
				if response, text := anonymous.send(t, "GET", key, "", ""); response.StatusCode != want {
					return fmt.Errorf("anonymous GET %s: %s %s", key, response.Status, text)
				}
				return nil
			})
		}
		s.doorward(t, "bucket", "policy", "put", "photos", s.file(t,
			`{"Version":"2012-10-17","Statement":{"Sid":"Keep","Effect":"Deny","Principal":"*","Action":"s3:DeleteBucket","Resource":"arn:aws:s3:::photos"}}`))
		b.visit("#/buckets/photos/settings")
		b.press("Enable public access")
		b.fill("Folder", "2026")
		b.press("Enable")
		b.see("s3:GetObject on photos/2026/*")
		wantStatus("photos/2026/cat.txt", http.StatusOK)
		wantStatus("photos/private.txt", http.StatusForbidden)
		b.review("settings")
		b.press("Disable public access")
		edited := strings.Replace(s.object(t, "GET", "photos", "?policy=", ""), "Keep", "KeepToo", 1)
		s.doorward(t, "bucket", "policy", "put", "photos", s.file(t, edited))
		b.press("Disable") // must not overwrite that change
		b.run(`await patiently("an error", () => top().querySelector("form .problem")?.innerText)`)
		b.press("Cancel")
		b.press("Disable public access")
		b.press("Disable")
		b.see("Enable public access")
		wantStatus("photos/2026/cat.txt", http.StatusForbidden)
		s.has(t, "KeepToo", "bucket", "policy", "get", "photos")
	})

	b.part("add a CORS rule, send a preflight, then delete the rule", func(t *testing.T) {
		const origin = "https://app.example.org"
		isAllowed := func() bool {
			response, _ := anonymous.send(t, "OPTIONS", "photos/2026/cat.txt", "", "", "Origin", origin, "Access-Control-Request-Method", "PUT")
			return response.Header.Get("Access-Control-Allow-Origin") == origin
		}
		b.press("Add a rule")
		b.fill("Allowed origins", "app.example.org")
		b.check("PUT")
		b.press("Save")
		b.see("is not an origin")
		b.review("cors")
		b.fill("Allowed origins", origin+"/")
		b.press("Save")
		b.see("GET, HEAD, PUT")
		if !isAllowed() {
			t.Error("the rule does not allow the preflight")
		}
		b.inRow(origin, "Delete")
		b.press("Delete")
		b.see("No CORS rules.")
		if isAllowed() {
			t.Error("the preflight is allowed without a rule")
		}
	})

	b.part("the policy editor counts to the limit of bucket policies", func(t *testing.T) {
		b.visit("#/buckets/photos/policy")
		b.press("Edit")
		b.see("of 20,480 bytes.")
		b.press("Cancel")
	})

	b.part("be denied, request, approve, then open", func(t *testing.T) {
		b.press("Sign out")
		b.signIn("zoe", password)
		b.see("Hello, zoe")
		b.openFolder("photos", "")
		b.see("You do not have access to this bucket")
		b.review("denied")
		b.visit("#/my-requests")
		b.check("Auto-refresh") // a node caches its list for a second
		b.see("You tried to list photos")
		b.openFolder("photos", "")
		b.press("Request access")
		b.press("Send request")
		b.see("Your access request is waiting for approval.")
		b.press("View access requests")
		b.press("Request access")
		b.fill("Bucket", "photos")
		b.fill("Folder", "\u202eevil")
		b.press("Send request")
		b.see(`You requested permission to read photos/\u202eevil/ until`) // without a reload
		b.press("Sign out")
		b.signIn("nora", password)
		b.see("Needs attention")
		b.visit("#/requests")
		b.inRow("requested permission to read photos until", "Approve")
		b.press("Approve")
		b.see("approved")
		b.press("Sign out")
		b.signIn("zoe", password)
		b.press("photos")
		b.press("private.txt")
		b.see("7 bytes")
		b.gone("Settings") // once the permissions have loaded
		if b.run(`return [...document.querySelectorAll(".tabs a, main button")].some((b) => /Settings|Rename|Move|Delete|Edit/.test(b.textContent))`).(bool) {
			t.Error("a user who can only read is offered changes")
		}
	})

	b.part("an ordinary grant is enough to rename", func(t *testing.T) {
		s.doorward(t, "user", "grant", "zoe", "--bucket", "photos", "--access", "write,delete")
		b.openFolder("photos", "", "private.txt")
		b.press("Rename")
		b.fill("New name", "mine.txt")
		b.press("Rename")
		b.see("1 file renamed.")
		b.check("Select mine.txt")
		b.press("Delete")
		b.see("Versioning is enabled") // a read grant includes the bucket's setting
		b.press("Cancel")
		s.wantFiles(t, "photos/mine.txt", "private", "photos/private.txt", absent)
		b.press("Sign out")
	})

	b.part("a bucket shows the quota of its account", func(t *testing.T) {
		physics := s.tenant(t, "physics")
		wait.Until(t, "the tenant creates a bucket", func() bool {
			response, _ := physics.send(t, "PUT", "spectra", "", "")
			return response.StatusCode == http.StatusOK
		})
		s.doorward(t, "account", "update", "physics", "--storage", "2TB")
		b.signIn(physics.AccessKeyID, physics.SecretAccessKey)
		b.see("Needs attention")
		b.visit("#/buckets/spectra/storage-and-limits")
		b.see("The account physics has a quota of 2.00 TB for all its buckets.")
		b.navigate(b.run(`return document.querySelector("a.help").href`).(string))
		b.see("Doorward help")
		b.review("help")
	})
}

func TestUnsupportedSettingsAreUnavailable(t *testing.T) {
	tier.Long(t, tier.Console)
	unknown := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	t.Cleanup(unknown.Close)
	s := before(t, unknown.URL)
	b := open(t, s.Endpoint)
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("Needs attention")
	b.visit("#/buckets/photos/settings")
	b.see("Unavailable: The S3 server is not known to support GetBucketCors")
	b.see("Enable public access") // which the store provides
	b.photograph("unavailable")
	if text := b.run(`return document.body.innerText`).(string); strings.Contains(text, "Add a rule") || strings.Contains(text, "Enable versioning") {
		t.Errorf("unsupported changes are offered: %s", text)
	}
}
