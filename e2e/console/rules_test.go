package console

import (
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/doorward/doorward/bench/process"
	"github.com/doorward/doorward/fileserver"
	"github.com/doorward/doorward/fileserver/private"
)

// expiringRule deletes files after some days. more has further actions.
func expiringRule(id, prefix, days, more string) string {
	return "<Rule><ID>" + id + "</ID><Status>Enabled</Status><Filter><Prefix>" + prefix + "</Prefix></Filter>" +
		"<Expiration><Days>" + days + "</Days></Expiration>" + more + "</Rule>"
}

func lifecycleOf(rules ...string) string {
	return "<LifecycleConfiguration>" + strings.Join(rules, "") + "</LifecycleConfiguration>"
}

// sweepLater runs one sweep of a stopped built-in server, with a clock that is some time ahead.
func sweepLater(t *testing.T, data string, ahead time.Duration) {
	metadata, then := filepath.Join(data, "backend"), time.Now().Add(ahead)
	if err := os.WriteFile(filepath.Join(metadata, "expiry-pause"), []byte("0"), 0o600); err != nil { // a long stop pauses the rules
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(then))
		log := slog.New(slog.NewTextHandler(t.Output(), nil))
		files, err := private.Open(private.Config{Objects: filepath.Join(data, "s3"), Metadata: metadata, Disk: fileserver.ChooseSyncer(true, log), Log: log})
		if err != nil {
			t.Fatal(err)
		}
		defer files.Shutdown()
		time.Sleep(2 * time.Hour) // rules wait an hour after a start
		files.Sweep(t.Context())
	})
}

func TestARuleFromTheConsoleDeletesOnlyItsFiles(t *testing.T) {
	t.Parallel()
	binary, err := filepath.Abs("../../bin/doorward")
	if err != nil {
		t.Fatal(err)
	}
	data := shortTempDir(t)
	dev := process.StartDevFor(t, binary, t.TempDir(), "--s3", "--data", data, "--gateway", "127.0.0.1:0")
	s := store{Endpoint: dev.Endpoint, Gateway: dev.Gateway, AccessKeyID: dev.AccessKeyID, SecretAccessKey: dev.SecretAccessKey}
	s.putFiles(t, "docs", "", "docs/tmp/a", "a", "docs/tmp-keep/b", "b", "docs/later/c", "c")
	b := open(t, s.Endpoint)
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("Needs attention")
	b.visit("#/buckets/docs/settings")
	for folder, days := range map[string]string{"tmp": "2", "later": "9"} {
		b.press("Delete old files")
		b.fill("Folder", folder)
		b.fill("Days", days)
		b.press("Save")
		b.wantListed([]string{"Delete files in " + folder + "/ after " + days + " days."})
	}
	b.openFolder("docs", "tmp/a")
	b.see("by a lifecycle rule")
	b.navigate("about:blank")
	if err := dev.Stop(); err != nil {
		t.Fatal(err)
	}

	sweepLater(t, data, 4*day)
	for key, isKept := range map[string]bool{"tmp/a": false, "tmp-keep/b": true, "later/c": true} {
		if _, err := os.Stat(filepath.Join(data, "s3", "docs", key)); (err == nil) != isKept {
			t.Errorf("%s is kept: %t, %v", key, err == nil, err)
		}
	}
}

func TestDialogsNameTheRulesAndLinksThatApply(t *testing.T) {
	s, b := startDocs(t, "ida")
	const versions = "<NoncurrentVersionExpiration><NoncurrentDays>1</NoncurrentDays></NoncurrentVersionExpiration>"
	s.object(t, "PUT", "docs", "?versioning=", "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")
	s.object(t, "PUT", "docs", "?lifecycle=", lifecycleOf(expiringRule("from-aws", "hr/", "90", versions)))
	addRule := func(folder, days string) {
		b.visit("#/buckets/docs/settings")
		b.press("Delete old files")
		b.fill("Folder", folder)
		b.fill("Days", days)
	}
	b.part("a rule for the same folder changes only the days", func(t *testing.T) {
		addRule("hr", "14")
		b.see("This changes the rule from-aws from 90 to 14 days.")
		b.press("Save")
		b.wantListed([]string{"after 14 days", "Rule from-aws"})
		if stored := s.object(t, "GET", "docs", "?lifecycle=", ""); !strings.Contains(stored, "<Days>14<") || !strings.Contains(stored, versions) {
			t.Errorf("the rules are %s", stored)
		}
		b.inRow("from-aws", "Delete")
		b.see("Permanently delete old versions in hr/ 1 day after")
		b.press("Cancel")
	})
	b.part("a shorter rule, a missing folder and too many days", func(t *testing.T) {
		addRule("hr/app", "30")
		b.see("A shorter rule prevails: “Delete files in hr/ after 14 days.")
		b.see("The folder hr/app/ has no files.")
		b.review("shorter-rule")
		b.fill("Days", "99999999999")
		b.press("Save")
		b.see("Days must be at most")
		b.press("Cancel")
	})
	b.part("a deletion and a rename", func(t *testing.T) {
		b.openFolder("docs", "", "hr/")
		b.press("Delete")
		b.see("Lifecycle rules limit that")
		b.press("Cancel")
		b.press("Rename")
		b.see("Lifecycle rules stay with the old path")
		b.press("Cancel")
	})
	b.part("a move to a shared file that expires", func(t *testing.T) {
		s.grantRead(t, "ida", "docs")
		s.putFiles(t, "docs/it/a", "secret")
		s.asUser("ida").doorward(t, "link", "create", "s3://docs/hr/a")
		b.openFolder("docs", "it/", "a")
		b.press("Move")
		b.fill("Destination folder", "hr")
		b.press("Move")
		b.see("Lifecycle rules delete files at the destination")
		b.see("The new content will be served by 1 link (hr/a by ida).")
		b.press("Cancel")
		b.see("Nothing was changed.")
		b.press("Cancel")
		s.wantFiles(t, "docs/hr/a", "a", "docs/it/a", "secret")
	})
	b.part("a deleted file's page removes the marker", func(t *testing.T) {
		s.wantResponses(t, http.StatusNoContent, "DELETE docs/it/a")
		b.openFolder("docs", "it/a")
		b.press("Restore")
		b.see("The version is restored.")
		if listed := s.object(t, "GET", "docs", "?prefix=it%2Fa&versions=", ""); strings.Count(listed, "<Key>") != 1 {
			t.Errorf("the versions are %s", listed)
		}
	})
	b.part("a file that exists again is not restored", func(t *testing.T) {
		s.wantResponses(t, http.StatusNoContent, "DELETE docs/it/a")
		b.openFolder("docs", "it/")
		b.fill("Show", "deleted")
		b.check("Select a")
		b.press("Restore")
		s.putFiles(t, "docs/it/a", "newer")
		b.press("Restore")
		b.see("The file exists again.")
		b.press("Cancel")
		s.wantFiles(t, "docs/it/a", "newer")
	})
	b.part("a file with the name of a folder replaces nothing", func(t *testing.T) {
		s.putFiles(t, "docs/text/a", "a")
		b.openFolder("docs", "")
		b.see("text")
		b.drop(s.file(t, "x"))
		b.run(`await patiently("outcome", () => document.querySelector("dialog") || /uploaded|failed/.test(document.body.innerText));
			if (document.querySelector("dialog")) throw new Error(top().innerText)`)
	})
	b.part("a folder is public only once", func(t *testing.T) {
		b.visit("#/buckets/docs/settings")
		for _, verb := range []string{"Enable public access", "Add a public folder"} {
			b.press(verb)
			b.fill("Folder", "pub")
			b.press("Enable")
		}
		b.see("The bucket policy already allows this.")
	})
}
