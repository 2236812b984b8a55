package console

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/internal/wait"
)

// wantResponses waits until each request, such as "DELETE docs/a" or "GET docs?prefix=a", has a status.
func (s store) wantResponses(t *testing.T, want int, requests ...string) {
	t.Helper()
	for _, request := range requests {
		method, target, _ := strings.Cut(request, " ")
		key, _, _ := strings.Cut(target, "?")
		wait.Until(t, s.AccessKeyID+" gets "+http.StatusText(want)+" for "+request, func() bool {
			response, _ := s.send(t, method, key, target[len(key):], "")
			return response.StatusCode == want
		})
	}
}

func numbered(format string, count int) (texts []string) {
	for n := range count {
		texts = append(texts, fmt.Sprintf(format, n))
	}
	return texts
}

// TestAllowThisAllowsOnlyTheDeniedRequests repeats the requests afterwards, and a neighboring one.
func TestAllowThisAllowsOnlyTheDeniedRequests(t *testing.T) {
	s, b := startDocs(t, "hank", "tina", "ivy", "tom")
	const listing = "GET docs?list-type=2&delimiter=%2F&prefix="
	for _, row := range []struct {
		name, user, sentence string
		denied, neighbors    []string
		status               int
		source               string
	}{
		{"files and a folder marker", "hank", "delete docs/old/ (the folder without its files) and docs/old/a*.txt",
			[]string{"DELETE docs/old/a*.txt", "DELETE docs/old/"}, []string{"DELETE docs/old/ab.txt"}, 204, "old/ (the folder without its files)"},
		{"eleven files", "tina", "delete docs/hr/tmp10, ", numbered("DELETE docs/hr/tmp%d", 11), []string{"DELETE docs/hr/a"}, 204, "hr/tmp10"},
		{"a listing", "ivy", "list docs/h,", []string{listing + "h"}, []string{listing + "hr%2F", "GET docs?list-type=2&prefix=h"}, 200, "Only h"},
	} {
		b.part(row.name, func(t *testing.T) {
			user := s.asUser(row.user)
			user.wantResponses(t, http.StatusForbidden, row.denied...)
			b.visit("#/refused?search=" + row.user)
			b.press("Allow this")
			b.see(row.user + " will be able to " + row.sentence)
			b.review("allow-" + row.user)
			b.press("Allow")
			user.wantResponses(t, row.status, row.denied...)
			user.wantResponses(t, http.StatusForbidden, row.neighbors...)
			b.visit("#/users/" + row.user + "/access")
			b.see(row.source)
		})
	}
	b.part("list-only access is shown and revoked", func(t *testing.T) {
		tier.Long(t, tier.Console)
		b.visit("#/buckets/docs/access")
		b.wantListed([]string{"ivy", "List only"})
		b.review("list-only")
		b.inRow("ivy", "Revoke")
		b.press("Revoke")
		s.asUser("ivy").wantResponses(t, http.StatusForbidden, listing+"h")
	})
	b.part("too many files have no default", func(t *testing.T) {
		tier.Long(t, tier.Console)
		tom, uploads := s.asUser("tom"), numbered("PUT docs/in/scan-number-%d.pdf", 450)
		tom.wantResponses(t, http.StatusForbidden, uploads...)
		b.visit("#/refused")
		b.wantListed([]string{"tom tried to upload 450 files", "hank"})
		b.inRow("tom tried", "Allow this")
		b.see("would be too large")
		b.press("Allow")
		b.review("allow-many")
		tom.wantResponses(t, http.StatusForbidden, uploads[0])
		b.check("The folder in/")
		b.see("tom will be able to upload to docs/in/")
		b.press("Allow")
		tom.wantResponses(t, http.StatusOK, uploads[0], uploads[449])
		tom.wantResponses(t, http.StatusForbidden, "PUT docs/hr/a")
	})
}

func wantLinkStatus(t *testing.T, url string, want int) {
	t.Helper()
	wait.Until(t, "the link returns "+http.StatusText(want), func() bool {
		response, err := http.Get(url)
		if err != nil {
			t.Fatal(err)
		}
		response.Body.Close()
		return response.StatusCode == want
	})
}

func TestLinksAreRevokedWithTheirFiles(t *testing.T) {
	s, b := startDocs(t, "ida")
	s.grantRead(t, "ida", "docs")
	links := map[string]string{}
	for _, key := range []string{"hr/a", "hr/b", "hr/", "it/c", "pub/d"} {
		out := s.asUser("ida").doorward(t, "link", "create", "s3://docs/"+key)
		links[key] = strings.Fields(out[strings.Index(out, s.Gateway):])[0]
		wantLinkStatus(t, links[key], http.StatusOK)
	}
	wantRevoked := func(t *testing.T, key string) {
		t.Helper()
		s.putFiles(t, "docs/"+key, "another file")
		wantLinkStatus(t, links[key], http.StatusForbidden)
	}
	b.part("deleting a file", func(t *testing.T) {
		b.openFolder("docs", "hr/a")
		b.wantListed([]string{"This file", "docs/hr/"})
		b.press("Delete")
		b.see("This also revokes 1 link (hr/a by ida).")
		b.review("delete-linked")
		b.press("Delete")
		b.see("Deleted.")
		wantRevoked(t, "hr/a")
		wantLinkStatus(t, links["hr/b"], http.StatusOK)
	})
	b.part("deleting a folder", func(t *testing.T) {
		b.openFolder("docs", "", "hr/")
		b.press("Delete")
		b.see("This also revokes 1 link (hr/b by ida). This leaves 1 link (hr/ by ida), which would serve later files")
		b.press("Delete")
		b.see("Done.")
		wantRevoked(t, "hr/b")
		wantLinkStatus(t, links["hr/"], http.StatusOK)
	})
	b.part("renaming a granted folder", func(t *testing.T) {
		s.grantRead(t, "ida", "docs", "--prefix", "it/")
		b.openFolder("docs", "", "it/")
		b.press("Rename")
		b.see("The permissions of ida name the old path")
		b.review("rename-linked")
		b.fill("New name", "ops")
		b.press("Rename")
		b.see("1 file renamed.")
		wantRevoked(t, "it/c")
	})
	b.part("a file that is not moved keeps its link", func(t *testing.T) {
		s.putFiles(t, "docs/pub/e", "e")
		b.openFolder("docs", "pub/", "d")
		b.press("Rename")
		b.fill("New name", "e")
		b.press("Rename")
		b.press("Continue")
		b.see("1 not renamed")
		wantLinkStatus(t, links["pub/d"], http.StatusOK)
	})
}

func TestAccessPagesDescribeThePresentState(t *testing.T) {
	tier.Long(t, tier.Console)
	s, b := startDocs(t, "gina")
	gina := s.asUser("gina")
	s.putFiles(t, "docs/Größe A/g.txt", "g")
	s.grantRead(t, "gina", "docs", "--prefix", "Größe A/", "--expires", "3d")

	b.part("a folder with a space", func(t *testing.T) {
		b.visit("#/users/gina/access")
		b.see("partial, temporary")
		b.review("partial-temporary")
		b.visit("#/access")
		b.press("Paste an AccessDenied message")
		b.fill("Message", `User: arn:aws:iam::000000000000:user/gina is not authorized to perform: s3:GetObject on resource: "arn:aws:s3:::docs/Größe A/g.txt" because`)
		b.press("Explain")
		b.see("gina can download docs/Größe A/g.txt")
		b.fill("Resource", "docs/hr/a")
		b.press("Check")
		b.see("gina can read docs/Größe A/.")
		b.fill("Principal", "")
		b.fill("Resource", "docs/Größe A")
		b.press("Check")
		b.wantListed([]string{"gina"})
		b.visit("#/review")
		b.wantListed([]string{"Read: docs/Größe A/"})
	})
	b.part("a revocation that leaves other access", func(t *testing.T) {
		gina.doorward(t, "request", "s3://docs/Größe A/", "--access", "read")
		b.visit("#/requests")
		b.press("Approve")
		b.press("Approve")
		b.press("Revoke")
		b.see("gina can still read docs/Größe A/")
		b.review("revoke-request")
		b.press("Revoke")
		b.see("Revoked.")
		gina.wantStatus(t, http.StatusOK, "docs/Größe A/g.txt")
	})
	b.part("the address of a public file", func(t *testing.T) {
		s.send(t, "PUT", "docs", "?policy", `{"Statement":[{"Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::docs/G*"}]}`)
		b.openFolder("docs", "Größe A/g.txt")
		b.see("Anyone can download this file")
		b.review("public-address")
		wantLinkStatus(t, b.run(`return document.querySelector("[aria-label='Public address']").value`).(string), http.StatusOK)
	})
	b.part("an invalid bucket name", func(t *testing.T) {
		gina.send(t, "PUT", "a..b", "", "")
		b.visit("#/refused?search=a..b")
		b.see("gina sent a request that was rejected")
	})
	b.part("a retried upload", func(t *testing.T) {
		b.openFolder("docs", "it/")
		b.run(`const { send } = XMLHttpRequest.prototype;
			XMLHttpRequest.prototype.send = function () { XMLHttpRequest.prototype.send = send; throw new Error("No network."); }`)
		b.drop(s.file(t, "new"))
		b.press("Try again")
		b.see("1 file uploaded")
		b.check("Select text")
	})
	b.part("a bucket with only deleted files", func(t *testing.T) {
		s.putFiles(t, "old", "")
		s.send(t, "PUT", "old", "?versioning", "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")
		s.putFiles(t, "old/a", "a")
		s.send(t, "DELETE", "old/a", "", "")
		b.openFolder("old", "")
		b.see("It still has deleted files")
		b.review("only-deleted")
		b.press("Delete the bucket")
		b.press("Delete")
		b.see("also choose Deleted files")
	})
}

// TestPOSIXIDsFromTheConsoleDecideOnAFileSystem sets a user's IDs in the console, and checks their effect on real files.
func TestPOSIXIDsFromTheConsoleDecideOnAFileSystem(t *testing.T) {
	tier.Long(t, tier.Console)
	if os.Geteuid() != 0 {
		t.Skip("NOT TESTED: a shared file system, because only root can act as other users")
	}
	root := shortTempDir(t)
	lab := filepath.Join(root, "lab")
	for _, err := range []error{os.Chmod(root, 0o755), os.Mkdir(lab, 0o700), os.Chown(lab, 1001, 100)} {
		if err != nil {
			t.Fatal(err)
		}
	}
	s := start(t, "--s3", "--s3-root", root, "--s3-shared", "--data", shortTempDir(t), "--gateway", "127.0.0.1:0")
	s.doorward(t, "user", "create", "alice", "--secret-key-file", s.file(t, password), "--policy", "readwrite")
	alice, b := s.asUser("alice"), open(t, s.Endpoint)
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("Needs attention")
	setIDs := func(uid, gid string) {
		b.visit("#/users/alice/sign-in")
		b.press("Set POSIX IDs")
		b.fill("POSIX user ID", uid)
		b.fill("POSIX group ID", gid)
		b.press("Save")
		b.see(uid + ":" + gid)
	}
	alice.wantResponses(t, http.StatusForbidden, "PUT lab/a")
	setIDs("1001", "100")
	alice.wantResponses(t, http.StatusOK, "PUT lab/a")
	var file syscall.Stat_t
	if err := syscall.Stat(filepath.Join(lab, "a"), &file); err != nil || file.Uid != 1001 || file.Gid != 100 {
		t.Errorf("the file belongs to %d:%d: %v", file.Uid, file.Gid, err)
	}
	setIDs("1002", "101")
	alice.wantResponses(t, http.StatusForbidden, "GET lab/a", "PUT lab/b")
	wait.Until(t, "the gateway has reported its shared file system", func() bool {
		out := s.doorward(t, "explain", "--user", "alice", "--action", "s3:GetObject", "--resource", "lab/a", "--output", "json")
		return strings.Contains(out, "needs_file_permissions")
	})
	b.visit("#/access/one-request/user/alice/s3:GetObject/lab%2Fa")
	b.see("if the file permissions allow it")
}
