package console

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/internal/wait"
)

// slowSite is a Doorward whose S3 responses forbid frames, and whose S3 server holds the uploads of files called slow….
type slowSite struct {
	store
	held    *atomic.Int32 // uploads that are waiting
	release func()
}

// startSlowSite returns a site with two versions of notes/todo.txt.
func startSlowSite(t *testing.T) slowSite {
	t.Helper()
	backend, err := url.Parse(versitygw(t))
	if err != nil {
		t.Fatal(err)
	}
	proxy := httputil.NewSingleHostReverseProxy(backend)
	released := make(chan struct{})
	s := slowSite{held: new(atomic.Int32), release: sync.OnceFunc(func() { close(released) })}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPut && strings.Contains(r.URL.Path, "/slow") {
			s.held.Add(1)
			<-released
		}
		w.Header().Set("X-Frame-Options", "DENY")
		proxy.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	s.store = before(t, server.URL)
	t.Cleanup(s.release)
	s.object(t, "PUT", "notes", "", "")
	s.object(t, "PUT", "notes", "?versioning=", "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")
	s.putFiles(t, "notes/todo.txt", "first draft", "notes/todo.txt", "second draft")
	if response, _ := s.send(t, "GET", "notes/todo.txt", "", ""); response.Header.Get("X-Frame-Options") != "DENY" {
		t.Fatalf("the gateway has removed X-Frame-Options: %v", response.Header)
	}
	return s
}

// chooseFiles is a script that uploads files into the open folder. The content of each file is its name.
const chooseFiles = `const chooser = await patiently("chooser", () => document.querySelector("input[type=file][multiple]")), chosen = new DataTransfer();
	for (const name of %s) chosen.items.add(new File([name], name));
	chooser.files = chosen.files;
	chooser.dispatchEvent(new Event("change"))`

// firstVersion is an expression for the button that downloads the first of two versions.
const firstVersion = `await patiently("two versions", () => document.querySelectorAll("tbody tr")[1]?.querySelector("button"))`

// slowFiles are more files than the console uploads at once.
var slowFiles = []string{"slow1", "slow2", "slow3", "slow4", "slow5", "slow6"}

func (s slowSite) waitForUploads(t *testing.T) {
	t.Helper()
	wait.Until(t, "uploads reach the S3 server", func() bool { return s.held.Load() > 0 })
}

func (s slowSite) wantSlowFiles(t *testing.T) {
	t.Helper()
	for _, name := range slowFiles {
		s.wantFiles(t, "notes/"+name, name)
	}
}

// wantDownload waits until a folder has a todo.txt with a content, and removes the file.
func wantDownload(t *testing.T, dir, content string) {
	t.Helper()
	file := filepath.Join(dir, "todo.txt")
	wait.Until(t, "the browser saves "+content, func() bool {
		saved, _ := os.ReadFile(file)
		return string(saved) == content
	})
	if err := os.Remove(file); err != nil {
		t.Fatal(err)
	}
}

func TestThePageWorksDuringAnUpload(t *testing.T) {
	tier.Long(t, tier.Console)
	s := startSlowSite(t)
	downloads := t.TempDir()
	b := open(t, s.Endpoint)
	b.ask("Browser.setDownloadBehavior", map[string]any{"behavior": "allow", "downloadPath": downloads})
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("Needs attention")
	b.openFolder("notes", "")

	b.part("Cancel keeps its focus and its click while the progress changes", func(t *testing.T) {
		b.run(chooseFiles, []string{"slow"})
		at := b.run(`return aim(await pressable("Cancel"))`).(map[string]any)
		mouse := func(event string) {
			b.ask("Input.dispatchMouseEvent", map[string]any{"type": event, "x": at["x"], "y": at["y"], "button": "left", "clickCount": 1})
		}
		mouse("mousePressed")
		b.run(chooseFiles, []string{"quick"})
		b.run(`await patiently("progress", () => document.body.innerText.includes("Uploading 1 of 2 files"))`)
		if focus := b.run(`return document.activeElement.innerText`); focus != "Cancel" {
			t.Errorf("the focus is at %.40q", focus)
		}
		mouse("mouseReleased")
		b.see("1 file uploaded")
	})
	b.part("the list of files stays in place while the progress changes", func(t *testing.T) {
		const position = `return document.querySelector("[aria-label=Uploads]").nextElementSibling.offsetTop`
		b.ask("Fetch.enable", map[string]any{"patterns": []any{map[string]any{"urlPattern": "*/notes/*"}}}) // pauses the requests
		b.run(chooseFiles, []string{"small", "slowly1", "slowly2", "slowly3", "slowly" + strings.Repeat(" wide", 45)})
		b.see("Uploading 0 of 5 files")
		first := b.run(position)
		b.ask("Fetch.disable", map[string]any{})
		b.see("Uploading 1 of 5 files")
		b.see("slowly wide")
		if last := b.run(position); last != first {
			t.Errorf("the list has moved from %v to %v", first, last)
		}
		b.press("Cancel")
		b.see("1 file uploaded")
	})
	b.part("the next upload continues during downloads", func(t *testing.T) {
		s.held.Store(0)
		b.run(chooseFiles, slowFiles)
		s.waitForUploads(t)
		b.press("todo.txt")
		b.press("Download")
		wantDownload(t, downloads, "second draft")
		b.run(`click(` + firstVersion + `)`)
		wantDownload(t, downloads, "first draft")
		s.release()
		b.see("6 files uploaded")
		s.wantSlowFiles(t)
	})
	b.part("a download that fails is reported", func(t *testing.T) {
		s.send(t, "DELETE", "notes/todo.txt", "", "")
		b.press("Download")
		b.see("todo.txt no longer exists.")
	})
}
