package console

import (
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/tier"
)

// TestRestoresAndDeletionsKeepTheirPromises covers the dialogs whose consequences cannot be seen in the console.
func TestRestoresAndDeletionsKeepTheirPromises(t *testing.T) {
	tier.Long(t, tier.Console)
	s := startBuiltIn(t)
	setVersioning := func(status string) {
		s.send(t, "PUT", "photos", "?versioning", "<VersioningConfiguration><Status>"+status+"</Status></VersioningConfiguration>")
	}
	wantVersions := func(t *testing.T, key string, want int) {
		t.Helper()
		if _, text := s.send(t, "GET", "photos", "?prefix="+key+"&versions=", ""); strings.Count(text, "<Key>") != want {
			t.Errorf("want %d versions of %s: %s", want, key, text)
		}
	}
	s.putFiles(t, "photos", "", "photos/old.txt", "unversioned")
	setVersioning("Enabled")
	s.putFiles(t, "photos/old.txt", "second", "photos/old.txt", "third", "photos/plan.txt", "the plan", "photos/tmp/a.txt", "scratch")
	s.doorward(t, "user", "create", "nora", "--secret-key-file", s.file(t, password), "--policy", "administrator")
	b := open(t, s.Endpoint)
	b.signIn("nora", password)
	b.see("Needs attention")
	restore := func(folder, name string) {
		b.openFolder("photos", folder)
		b.fill("Show", "deleted")
		b.check("Select " + name)
		b.press("Restore")
		b.press("Restore")
		b.see("No deleted files.")
	}

	b.part("a restore removes the delete markers", func(t *testing.T) {
		s.send(t, "DELETE", "photos/plan.txt", "", "")
		s.send(t, "DELETE", "photos/plan.txt", "", "")
		restore("", "plan.txt")
		s.wantFiles(t, "photos/plan.txt", "the plan")
		wantVersions(t, "plan.txt", 1)
	})

	b.part("a restore copies a file that a rule expires", func(t *testing.T) {
		const rules = `<LifecycleConfiguration><Rule><ID>scratch</ID><Status>Enabled</Status><Filter><Prefix>tmp/</Prefix></Filter>` +
			`<Expiration><Days>7</Days></Expiration></Rule></LifecycleConfiguration>`
		if response, text := s.send(t, "PUT", "photos", "?lifecycle", rules); response.StatusCode != http.StatusOK {
			t.Fatal(text)
		}
		s.send(t, "DELETE", "photos/tmp/a.txt", "", "")
		restore("tmp/", "a.txt")
		s.wantFiles(t, "photos/tmp/a.txt", "scratch")
		wantVersions(t, "tmp%2Fa.txt", 3)
	})

	b.part("suspended versioning warns of the loss", func(t *testing.T) {
		setVersioning("Suspended")
		const loss = "content that was written without versioning is lost, even in an earlier version"
		b.visit("#/buckets/photos/files/old.txt")
		b.inRow("6 bytes", "Restore")
		b.see(loss)
		b.press("Cancel")
		s.wantFiles(t, "photos/old.txt", "third")
		b.openFolder("photos", "", "old.txt")
		b.press("Delete")
		b.see(loss)
		b.press("Cancel")
	})

	b.part("a tenant's buckets are transferred only on request", func(t *testing.T) {
		provider := httptest.NewTLSServer(http.NotFoundHandler()) // it gets no request before the approval
		defer provider.Close()
		s.tenant(t, "clinic").doorward(t, "oidc", "create", provider.URL, "--client-id", "app")
		id := regexp.MustCompile(`\d{12}`).FindString(s.doorward(t, "account", "show", "clinic"))
		s.doorward(t, "account", "update", id, "--new-name", "First account")
		s.doorward(t, "bucket", "assign", "patients", id)
		b.visit("#/accounts")
		b.press("First account (tenant " + id + ")")
		b.see("await your approval: " + provider.Listener.Addr().String())
		b.press("Delete")
		b.see("such as readonly, can then read these files")
		b.fill("To confirm, type First account", "First account")
		b.press("Delete")
		b.see("Confirm the transfer")
		b.check("Transfer the buckets to my account")
		b.press("Delete")
		b.see("Create an account")
		if _, err := s.try("account", "show", id); err == nil {
			t.Error("the account remains")
		}
	})

	b.part("permissions on one bucket show its usage and log", func(t *testing.T) {
		policy := s.file(t, `{"Version": "2012-10-17", "Statement": [{"Effect": "Allow",
			"Action": ["doorward:ListUsage", "doorward:SearchAccessLog"], "Resource": "arn:aws:doorward:::bucket/photos"}]}`)
		s.doorward(t, "policy", "create", "reports", "--document", policy)
		s.doorward(t, "user", "create", "zoe", "--secret-key-file", s.file(t, password), "--policy", "reports")
		b.press("Sign out")
		b.signIn("zoe", password)
		b.see("Hello, zoe")
		b.visit("#/buckets/photos/usage")
		b.see("Requests in the last 24 hours")
		b.gone("Loading…")
		b.gone("not authorized")
		b.visit("#/buckets/photos/requests")
		b.see("All requests")
		b.visit("#/buckets/patients/requests")
		b.see("Links")
		if tabs := b.run(`return document.querySelector("main nav.tabs").textContent`).(string); strings.Contains(tabs, "Requests") || strings.Contains(tabs, "Usage") {
			t.Errorf("another bucket has the tabs %s", tabs)
		}
	})
}
