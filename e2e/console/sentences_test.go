package console

import (
	"net/http"
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/internal/wait"
)

// wantStatus waits until the gateway responds to a download with a status.
func (s store) wantStatus(t *testing.T, want int, keys ...string) {
	t.Helper()
	for _, key := range keys {
		wait.Until(t, s.AccessKeyID+" gets "+http.StatusText(want)+" for "+key, func() bool {
			response, _ := s.send(t, "GET", key, "", "")
			return response.StatusCode == want
		})
	}
}

// startDocs starts a site whose bucket docs has three folders, and signs in as the root user.
func startDocs(t *testing.T, users ...string) (store, *browser) {
	s := startBuiltIn(t)
	s.putFiles(t, "docs", "", "docs/hr/a", "a", "docs/hr/b", "b", "docs/it/c", "c", "docs/pub/d", "d")
	for _, name := range users {
		s.doorward(t, "user", "create", name, "--secret-key-file", s.file(t, password))
	}
	b := open(t, s.Endpoint)
	b.ask("Accessibility.enable", nil)
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("Needs attention")
	return s, b
}

func (s store) grantRead(t *testing.T, user, bucket string, flags ...string) {
	t.Helper()
	s.doorward(t, append([]string{"user", "grant", user, "--bucket", bucket, "--access", "read"}, flags...)...)
}

// TestDialogsDoWhatTheirSentencesSay compares each sentence with the gateway's responses.
func TestDialogsDoWhatTheirSentencesSay(t *testing.T) {
	tier.Long(t, tier.Console)
	s, b := startDocs(t, "ida", "max", "eve")
	ida, max, eve, anyone := s.asUser("ida"), s.asUser("max"), s.asUser("eve"), store{Gateway: s.Gateway}

	b.part("allowing two files of different folders", func(t *testing.T) {
		ida.wantStatus(t, http.StatusForbidden, "docs/hr/a", "docs/it/c")
		b.visit("#/refused")
		b.press("Allow this")
		b.see("ida will be able to download docs/it/c and docs/hr/a, with no expiration.")
		b.review("allow-files")
		b.press("Allow")
		ida.wantStatus(t, http.StatusOK, "docs/hr/a", "docs/it/c")
		ida.wantStatus(t, http.StatusForbidden, "docs/hr/b", "docs")
	})
	b.part("revoking one of two folders", func(t *testing.T) {
		s.grantRead(t, "max", "docs", "--prefix", "hr/")
		s.grantRead(t, "max", "docs", "--prefix", "it/")
		b.visit("#/users/max/access")
		b.inRow("docs", "Revoke")
		b.see("max loses access to the bucket")
		b.check("Read: only it/")
		b.see("max can still read through the grant for it/.")
		b.review("revoke-folder")
		b.press("Revoke")
		max.wantStatus(t, http.StatusForbidden, "docs/hr/a")
		max.wantStatus(t, http.StatusOK, "docs/it/c")
	})
	b.part("adding approvers twice", func(t *testing.T) {
		b.visit("#/buckets/docs/access")
		for _, added := range [][2]string{{"ida", "ida and administrators."}, {"max", "ida, max and administrators."}} {
			b.press("Add approvers")
			b.fill("Folder", "hr")
			b.fill("Users", added[0])
			b.see("Access requests for docs/hr/ will be approved by " + added[1])
			b.press("Save")
		}
		s.has(t, `"max"`, "bucket", "approvers", "docs")
		s.has(t, `"ida"`, "bucket", "approvers", "docs")
		b.press("Edit")
		if b.run(`return (await field("Folder")).readOnly`) != true {
			t.Error("an edit can leave the old folder's approvers in force")
		}
		b.press("Cancel")
	})
	b.part("approving for less than was requested", func(t *testing.T) {
		eve.doorward(t, "request", "s3://docs/hr/", "--access", "read", "--expires", "90d")
		b.visit("#/requests")
		b.press("Approve")
		b.check("1 day")
		b.run(`await see("until " + new Date(Date.now() + 864e5).toLocaleDateString(undefined, { dateStyle: "long" }))`)
		b.press("Approve")
		eve.wantStatus(t, http.StatusOK, "docs/hr/a")
		s.has(t, `"name": "eve"`, "review", "--expires-within", "2")
	})
	b.part("limits of zero and of kilobytes", func(t *testing.T) {
		b.visit("#/buckets/docs/storage-and-limits")
		b.press("Set a limit")
		b.see("There will be no limit.")
		b.fill("Storage", "0")
		b.press("Save")
		b.see("Storage must be greater than 0.")
		b.fill("Storage", "500")
		b.fill("Unit", "1000")
		b.see("This limits storage to 500 kB. There will be no other limit.")
		b.press("Save")
		s.has(t, `"storage_bytes": 500000`, "bucket", "show", "docs")
		b.press("Edit limits")
		if got := b.run(`return (await field("Storage")).value + " " + (await field("Unit")).selectedOptions[0].text`); got != "500 kB" {
			t.Errorf("the limit reopens as %s", got)
		}
		b.press("Cancel")
	})
	b.part("two public folders", func(t *testing.T) {
		b.visit("#/buckets/docs/settings")
		for _, step := range [][3]string{{"Enable public access", "pub", "pub/"}, {"Add a public folder", "it", "it/ and pub/"}} {
			b.press(step[0])
			b.fill("Folder", step[1])
			b.see("Anyone will be able to download the files in docs/" + step[1] + "/")
			b.press("Enable")
			b.see("Anyone can read " + step[2])
		}
		b.review("public-folders")
		anyone.wantStatus(t, http.StatusOK, "docs/pub/d", "docs/it/c")
		b.press("Remove")
		b.press("Disable")
		anyone.wantStatus(t, http.StatusForbidden, "docs/pub/d", "docs/hr/a")
		anyone.wantStatus(t, http.StatusOK, "docs/it/c")
		b.visit("#/buckets/docs/access")
		b.inRow("Anyone", "Disable")
		b.press("Disable")
		b.see("Private")
	})
}

func TestBucketNamesAreLookedUp(t *testing.T) {
	tier.Long(t, tier.Console)
	s, b := startDocs(t, "ida", "eve")
	ida := s.asUser("ida")

	b.part("a missing bucket", func(t *testing.T) {
		b.visit("#/buckets/dosc/access")
		b.see("There is no bucket dosc.")
		s.asUser("eve").doorward(t, "request", "s3://dosc", "--access", "read")
		b.visit("#/requests")
		b.press("Approve")
		b.see("No bucket is named dosc.")
		b.press("Approve")
		b.see("There is no bucket dosc.")
		b.press("Cancel")
		s.has(t, `"status": "pending"`, "request", "list")
	})
	b.part("an existing bucket", func(*testing.T) {
		b.visit("#/buckets")
		b.press("Create a bucket")
		b.fill("Name", "docs")
		b.press("Create")
		b.see("The bucket docs already exists.")
		b.press("Cancel")
	})
	b.part("a recreated bucket", func(t *testing.T) {
		s.putFiles(t, "old", "", "old/f", "old")
		s.object(t, "PUT", "old", "?versioning", `<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>`)
		s.putFiles(t, "old/f", "newer", "old/folder/", "")
		s.grantRead(t, "ida", "old")
		s.doorward(t, "bucket", "approvers", "old", "--user", "eve")
		s.doorward(t, "user", "attach", "eve", "readonly")
		s.doorward(t, "user", "attach", "eve", "self-service")
		links := map[string]string{}
		for _, key := range []string{"old/f", "docs/hr/a"} {
			printed := s.asUser("eve").doorward(t, "link", "create", "s3://"+key)
			links[key] = strings.Fields(printed[strings.Index(printed, "http://"):])[0]
			wantLink(t, links[key], true)
		}
		s.send(t, "DELETE", "old/f", "", "")
		s.send(t, "DELETE", "old/folder/", "", "")

		b.openFolder("old", "")
		b.fill("Show", "deleted")
		b.see("folder")
		b.check("Select all")
		b.press("Delete permanently")
		b.fill("To confirm, type delete", "delete")
		b.press("Delete permanently")
		b.see("No deleted files.")
		wait.Until(t, "the bucket is measured", func() bool {
			return strings.Contains(s.doorward(t, "bucket", "show", "old", "--output", "json"), `"stored"`)
		})
		b.press("Delete the bucket")
		b.see("The grants of ida will be revoked.")
		b.review("delete-bucket")
		b.press("Delete")
		b.see("Deleted.")
		if listed := s.doorward(t, "bucket", "list", "--output", "json"); strings.Contains(listed, `"old"`) {
			t.Errorf("the deleted bucket is listed: %s", listed)
		}

		s.putFiles(t, "old", "", "old/f", "secret")
		wantLink(t, links["old/f"], false)
		wantLink(t, links["docs/hr/a"], true)
		ida.wantStatus(t, http.StatusForbidden, "old/f")
		if listed := s.doorward(t, "bucket", "approvers", "old"); strings.Contains(listed, "eve") {
			t.Errorf("the new bucket has approvers: %s", listed)
		}
	})
}

func wantLink(t *testing.T, url string, works bool) {
	t.Helper()
	wait.Until(t, "the link works or fails as it should", func() bool {
		response, err := http.Get(url)
		if err != nil {
			t.Fatal(err)
		}
		response.Body.Close()
		return (response.StatusCode == http.StatusOK) == works
	})
}
