package console

import (
	"os"
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/tier"
)

// TestANewcomerLooksAround opens the store of make run.
func TestANewcomerLooksAround(t *testing.T) {
	tier.Long(t, tier.Console)
	dir, err := os.MkdirTemp("", "s3") // t.TempDir is too long for the path of a socket
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	s := start(t, "--s3", "--sample", "--data", dir, "--gateway", "127.0.0.1:0")
	s.doorward(t, "group", "create", "designers")
	s.doorward(t, "group", "grant", "designers", "--bucket", "photos", "--access", "read,write,delete")
	s.doorward(t, "user", "create", "bob", "--secret-key", password, "--group", "designers")
	s.doorward(t, "user", "create", "website", "--application", "--generate", "--bucket", "photos", "--access", "read", "--expires", "90d")
	b := open(t, s.Endpoint)
	b.ask("Accessibility.enable", nil)
	b.signIn(s.AccessKeyID, s.SecretAccessKey)

	b.press("Logs")
	b.see("photos/mountains.jpg")
	b.review("requests")
	b.press("Changes")
	b.see("created user website")
	b.visit("#/applications")
	b.see("website")
	b.visit("#/buckets/photos/access")
	b.see("designers")
	// The word is beside the tick, and not only in the text for screen readers.
	if word := b.run(`return [...document.querySelectorAll(".can.part small")].find((word) => word.checkVisibility())?.innerText`); word != "temporary" {
		t.Errorf("access that expires is marked with %v", word)
	}
	b.photograph("bucket-access")
	b.review("bucket-access")

	// The access log's bucket and account explain themselves, and cause no denial.
	b.visit("#/buckets")
	b.press("doorward-access-log")
	b.see("This bucket stores the access log")
	b.visit("#/buckets/doorward-access-log")
	b.see("This bucket stores the access log")
	b.visit("#/accounts")
	b.press("access-log")
	b.see("This account owns the bucket of the access log")
	b.press("Switch to this account")
	b.see("Acting as operator")
	for _, page := range append(b.menu(), "#/buckets/doorward-access-log") {
		b.visit(page)
		if text := b.run(`return document.querySelector("main .denied, main .problem")?.textContent || ""`); text != "" {
			t.Errorf("%s in the access log's account: %s", page, text)
		}
	}
	b.press("Leave")
	if denied := s.doorward(t, "denied"); strings.Contains(denied, "access-log") {
		t.Errorf("the console caused a denial:\n%s", denied)
	}

	// A grant lets alice restore a deleted file.
	s.send(t, "PUT", "photos", "?versioning", `<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>`)
	s.putFiles(t, "photos/plan.txt", "the plan")
	s.send(t, "DELETE", "photos/plan.txt", "", "")
	s.doorward(t, "user", "secret", "alice", "--secret-key", password)
	b.visit("#/buckets/photos/access")
	b.press("Grant access")
	b.fill("User or group", "alice")
	b.check("Read and upload")
	b.check("Include deleted files and earlier versions")
	b.see("This includes restoring deleted files")
	b.review("grant")
	b.press("Grant access")
	b.see("The grant for alice is saved.")
	b.press("Sign out")
	b.signIn("alice", password)
	b.see("Hello, alice")
	b.openFolder("photos", "")
	b.fill("Show", "deleted")
	b.check("Select plan.txt")
	b.press("Restore")
	b.press("Restore")
	s.wantFiles(t, "photos/plan.txt", "the plan")
}
