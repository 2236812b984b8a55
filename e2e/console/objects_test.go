package console

import (
	"context"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/bench/process"
	"github.com/doorward/doorward/e2e/stage"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/freeport"
	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/internal/wait"
)

// before starts a Doorward with a gateway before an S3 server that has one key.
func before(t *testing.T, server string) store {
	t.Helper()
	return start(t, "--backend", server, "--backend-key-file", store{}.file(t, "backend:backend-secret\n"), "--gateway", "127.0.0.1:0")
}

func versitygw(t *testing.T) string {
	program, err := filepath.Abs("../../bin/versitygw")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	objects, versions := filepath.Join(dir, "objects"), filepath.Join(dir, "versions")
	for _, folder := range []string{objects, versions} {
		if err := os.Mkdir(folder, 0o700); err != nil {
			t.Fatal(err)
		}
	}
	address, err := freeport.Address()
	if err != nil {
		t.Fatal(err)
	}
	server, err := process.Start(t.Context(), filepath.Join(dir, "log"), []string{"ROOT_ACCESS_KEY=backend", "ROOT_SECRET_KEY=backend-secret"},
		program, "--quiet", "--port", address, "posix", "--versioning-dir", versions, objects)
	if err != nil {
		t.Fatalf("%v (make versitygw makes it)", err)
	}
	t.Cleanup(func() { server.Stop() })
	if err := server.Until(t.Context(), func() error {
		response, err := http.Get("http://" + address)
		if err == nil {
			response.Body.Close()
		}
		return err
	}); err != nil {
		t.Fatal(err)
	}
	return "http://" + address
}

func radosgw(t *testing.T) string {
	for _, program := range stage.CephPrograms {
		if _, err := exec.LookPath(program); err != nil && os.Getenv("DOORWARD_REQUIRE_CLIENTS") == "" {
			t.Skipf("NOT TESTED: the web console before a Ceph, because there is no %s: .ci/packages lists what is needed", program)
		} else if err != nil {
			t.Fatal(err)
		}
	}
	ceph, err := stage.StartCeph(context.Background(), t.TempDir(), "")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := ceph.Close(); err != nil {
			t.Error(err)
		}
	})
	if err := ceph.AddKey(t.Context(), "doorward", "backend", "backend-secret"); err != nil {
		t.Fatal(err)
	}
	return ceph.URL
}

// object sends a request for a bucket, an object or a subresource as the root, and returns the answer.
func (s store) object(t *testing.T, method, key, query, body string) string {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), method, s.Gateway+string(sigv4.AppendEscaped([]byte("/"), key, true))+query, strings.NewReader(body))
	if err == nil {
		err = sigv4.Sign(request, sigv4.Credentials{AccessKeyID: iam.AccessKeyID(s.AccessKeyID), Secret: s.SecretAccessKey}, "us-east-1", sigv4.S3, sigv4.UnsignedPayload, iam.At(time.Now()))
	}
	if err != nil {
		t.Fatal(err)
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		t.Errorf("%s %s%s: %s, %v: %s", method, key, query, response.Status, err, text)
	}
	return string(text)
}

// drop lets go of files above the middle of the page.
func (b *browser) drop(files ...string) {
	b.Helper()
	for _, kind := range []string{"dragEnter", "dragOver", "drop"} {
		b.ask("Input.dispatchDragEvent", map[string]any{"type": kind, "x": 700, "y": 220, "data": map[string]any{"items": []any{}, "files": files, "dragOperationsMask": 1}})
	}
}

// TestBucketsAreNamedToThoseWhoMaySeeThem: also when somebody else has just used the same page.
func TestBucketsAreNamedToThoseWhoMaySeeThem(t *testing.T) {
	tier.Long(t, tier.Console)
	s := before(t, versitygw(t))
	s.object(t, "PUT", "salaries", "", "")
	s.doorward(t, "user", "create", "alice", "--secret-key-file", s.file(t, password))
	b := open(t, s.Endpoint)
	find := func() string {
		t.Helper()
		b.key("/", 191, "")
		b.run(`await patiently("search", () => document.activeElement.id === "everything")`)
		b.ask("Input.insertText", map[string]any{"text": "salar"})
		return b.run(`const box = top();
			await patiently("end of the search", () => box.querySelector("[role=status]").textContent !== "Searching…");
			box.close();
			return box.textContent`).(string)
	}
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("Needs attention")
	if found := find(); !strings.Contains(found, "salaries") {
		t.Errorf("the root user finds: %s", found)
	}
	b.press("Sign out")
	b.signIn("alice", password)
	b.see("Hello, alice")
	if found := find(); strings.Contains(found, "salaries") {
		t.Errorf("alice, who has no access, finds: %s", found)
	}
}

func TestPeopleUseTheFoldersThatTheyMaySee(t *testing.T) { useFolders(t, before(t, versitygw(t))) }

func useFolders(t *testing.T, s store) {
	for _, key := range []string{"photos", "photos/2026/", "photos/2026-secret/", "salaries"} {
		s.object(t, "PUT", key, "", "")
	}
	s.doorward(t, "user", "create", "alice", "--secret-key-file", s.file(t, "Correct-Horse-7"))
	s.doorward(t, "user", "grant", "alice", "--bucket", "photos", "--prefix", "2026", "--access", "read,write,delete")

	files := t.TempDir()
	content := map[string]string{
		"a b+c%41 ü.txt": "Grüße",
		"page.html":      "<script>parent.document.title = document.title = 'owned'</script>",
		"drawing.svg":    `<svg xmlns="http://www.w3.org/2000/svg" width="30" height="12"><script>document.title = top.document.title = 'owned'</script></svg>`,
		"large.bin":      strings.Repeat("0123456789abcdef", 1<<21+1), // in three parts
	}
	var paths []string
	for name, text := range content {
		paths = append(paths, filepath.Join(files, name))
		if err := os.WriteFile(paths[len(paths)-1], []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	b := open(t, s.Endpoint)
	b.signIn("alice", "Correct-Horse-7")
	b.press("photos")
	b.see("2026")
	if text := b.run(`return document.body.innerText`).(string); strings.Contains(text, "salaries") || strings.Contains(text, "secret") || strings.Contains(text, "Upload") {
		t.Errorf("alice is shown more than the folder: %s", text)
	}
	b.press("2026")
	b.see("Drop files anywhere")
	b.drop(paths...)
	b.see("4 files uploaded")
	b.see("large.bin")
	for name, text := range content {
		if stored := s.object(t, "GET", "photos/2026/"+name, "", ""); stored != text {
			t.Errorf("%s is stored with %d bytes, want %d", name, len(stored), len(text))
		}
	}
	b.photograph("objects")

	b.press("a b+c%41 ü.txt")
	b.see("Grüße")
	b.run(`history.back()`)
	b.press("page.html")
	b.see("<script>")
	b.run(`history.back()`)
	b.press("drawing.svg")
	if title := b.run(`await patiently("picture", () => document.querySelector(".preview")?.naturalWidth === 30); return document.title`); strings.Contains(title.(string), "owned") {
		t.Error("a drawing runs its script")
	}

	b.press("Share")
	b.press("Create link")
	b.see("The link is ready")
	link := b.run(`return top().querySelector("input").value`).(string)
	b.press("Close")
	get := func() (int, string) {
		response, err := http.Get(link)
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()
		text, _ := io.ReadAll(response.Body)
		return response.StatusCode, string(text) + response.Header.Get("Content-Disposition")
	}
	if status, text := get(); status != 200 || !strings.HasPrefix(text, "<svg") || !strings.Contains(text, "attachment") {
		t.Errorf("the link gets %d %s", status, text)
	}
	s.doorward(t, "user", "revoke", "alice", "--bucket", "photos", "--prefix", "2026", "--access", "read")
	if status, text := get(); status != 403 {
		t.Errorf("alice may not read the object any more, and her link gets %d %s", status, text)
	}
	s.doorward(t, "user", "grant", "alice", "--bucket", "photos", "--prefix", "2026", "--access", "read")
	s.doorward(t, "user", "update", "alice", "--disable")
	if status, text := get(); status != 403 {
		t.Errorf("alice is disabled, and her link gets %d %s", status, text)
	}
	s.doorward(t, "user", "update", "alice", "--enable")
	wait.Until(t, "alice's link works again", func() bool {
		status, _ := get()
		return status == 200
	})
	b.press("Revoke")
	b.press("Revoke")
	b.see("Your session is no longer valid") // it ended when she was disabled
	b.fill("Secret key", "Correct-Horse-7")
	b.press("Continue")
	b.see("You have no links to this file.")
	if status, text := get(); status != 403 {
		t.Errorf("the link is ended, and gets %d %s", status, text)
	}
}

func TestDeletedObjectsComeBack(t *testing.T) { restoreObjects(t, before(t, versitygw(t))) }

func TestObjectsOfACeph(t *testing.T) {
	tier.Long(t, tier.Console)
	s := before(t, radosgw(t))
	useFolders(t, s)
	restoreObjects(t, s)
}

func restoreObjects(t *testing.T, s store) {
	b := open(t, s.Endpoint)
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("Needs attention")
	b.visit("#/buckets")
	b.press("Create a bucket")
	b.fill("Name", "notes")
	b.press("Create")
	b.see("Drop files anywhere")
	s.object(t, "PUT", "notes", "?versioning=", "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")
	file := filepath.Join(t.TempDir(), "todo.txt")
	for _, text := range []string{"first draft", "second draft"} {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		b.drop(file)
		if text != "first draft" {
			b.see("Replace todo.txt?")
			b.press("Replace")
		}
		b.see("1 file uploaded")
		b.see("todo.txt")
		b.press("Close")
	}
	b.press("todo.txt")
	b.see("second draft")
	b.press("Delete")
	b.press("Delete")
	b.see("This bucket is empty")
	b.fill("Show", "deleted")
	b.press("todo.txt")
	b.see("Deleted")
	b.run(`await patiently("versions", () => document.querySelectorAll("tbody tr").length === 3); click([...document.querySelectorAll("tbody tr")].at(-1).querySelectorAll("button")[1])`)
	b.see("first draft")
}
