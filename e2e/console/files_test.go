package console

import (
	"archive/zip"
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"io"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// holdCopies delays the response to each copy until the test calls window.release.
const holdCopies = `
const { send, setRequestHeader } = XMLHttpRequest.prototype, released = new Promise((go) => { window.release = go; });
window.held = 0;
released.then(() => Object.assign(XMLHttpRequest.prototype, { send, setRequestHeader }));
XMLHttpRequest.prototype.setRequestHeader = function (name, value) {
	this.isCopy ||= name === "x-amz-copy-source";
	setRequestHeader.call(this, name, value);
};
XMLHttpRequest.prototype.send = function (body) {
	const { onload } = this;
	if (this.isCopy) this.onload = () => { window.held++; released.then(onload); };
	send.call(this, body);
};`

// submitAndHold submits the dialog, and waits until the S3 server has made a number of copies.
func (b *browser) submitAndHold(copies int) {
	b.Helper()
	b.run(holdCopies+`top().querySelector("form").requestSubmit(); await patiently("copies", () => window.held === %s)`, copies)
}

func (b *browser) wantRows(want string) {
	b.Helper()
	b.run(`const want = %s; await patiently("rows " + want, () => [...document.querySelectorAll(".rows a")].map((a) => a.innerText).join(" ") === want)`, want)
}

func TestFilesAreTidiedUp(t *testing.T) {
	s := startBuiltIn(t)
	s.putFiles(t, "photos", "", "photos/archive/", "", "inbox", "", "vault", "")
	s.addUser(t, "alice", `{"Effect":"Allow","Action":["s3:ListBucket","s3:*Object","s3:*ObjectTagging","s3:AbortMultipartUpload"],"Resource":"arn:aws:s3:::photos*"},
		{"Effect":"Allow","Action":["s3:PutObject","s3:PutObjectTagging"],"Resource":"arn:aws:s3:::inbox/*"},
		{"Effect":"Deny","Action":"s3:DeleteObject","Resource":"arn:aws:s3:::photos/*/locked.txt"}`)
	b := open(t, s.Endpoint)
	b.ask("Accessibility.enable", nil)
	b.see("Sign in")
	b.review("sign-in")
	b.navigate(s.Endpoint)
	b.signIn("alice", password)
	b.see("Hello, alice")
	const odd = "a b+c%41 ü&<.txt"

	b.part("upload a folder and files, then move them with the folder chooser", func(t *testing.T) {
		trip := filepath.Join(t.TempDir(), "trip")
		if err := os.MkdirAll(filepath.Join(trip, "day1"), 0o700); err != nil {
			t.Fatal(err)
		}
		for name, text := range map[string]string{"day1/beach.txt": "beach", "../" + odd: "odd"} {
			if err := os.WriteFile(filepath.Join(trip, name), []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		b.openFolder("photos", "")
		input := b.ask("Runtime.evaluate", map[string]any{"expression": `document.querySelector("[webkitdirectory]")`})["result"].(map[string]any)
		b.ask("DOM.setFileInputFiles", map[string]any{"objectId": input["objectId"], "files": []string{trip}})
		b.wantRows("archive trip")
		b.press("Close")
		b.drop(filepath.Join(trip, "..", odd))
		b.wantRows("archive trip " + odd)
		b.press("Close")
		b.review("files")
		b.as(phone)
		if top := b.run(`scrollTo(0, 0); return document.querySelector(".rows").getBoundingClientRect().top`).(float64); top > 300 {
			t.Errorf("on a phone of 800 pixels, the files begin at %v", top)
		}
		b.as(light)
		b.check("Select trip/")
		b.check("Select " + odd)
		b.review("selection")
		b.press("Move")
		b.press("archive")
		b.see("No subfolders.")
		b.review("move")
		b.press("Move")
		b.see("2 files moved.")
		b.wantRows("archive")
		s.wantFiles(t, "photos/archive/trip/day1/beach.txt", "beach", "photos/archive/"+odd, "odd", "photos/trip/day1/beach.txt", absent, "photos/"+odd, absent)
	})

	b.part("edit tags and metadata, then rename: both are kept", func(t *testing.T) {
		b.openFolder("photos", "archive/")
		b.press(odd)
		b.press("Edit tags")
		b.fill("Key", "project")
		b.fill("Value", "a b")
		b.press("Save")
		b.see("The tags are saved.")
		b.press("Edit metadata")
		b.press("Add a row")
		b.run(`document.activeElement.value = "Owner"; document.activeElement.nextSibling.value = "Zoë"`)
		b.press("Save")
		b.see("only ASCII characters")
		b.review("metadata")
		b.run(`[...top().querySelectorAll("input")].at(-1).value = "Zoe  M"`)
		b.press("Save")
		b.see("x-amz-meta-owner")
		b.review("file")
		b.press("Rename")
		b.fill("New name", "../up")
		b.press("Rename")
		b.see("cannot contain a slash")
		b.fill("New name", "notes.txt")
		b.press("Rename")
		b.run(`await patiently("the renamed file", () => location.hash.endsWith("notes.txt"))`)
		b.see("project")
		response, text := s.send(t, "GET", "photos/archive/notes.txt", "", "")
		if text != "odd" || response.Header.Get("Content-Type") != "text/plain" || !strings.HasPrefix(response.Header.Get("X-Amz-Meta-Owner"), "Zoe ") {
			t.Errorf("%s %v", text, response.Header)
		}
		s.wantFiles(t, "photos/archive/"+odd, absent)
	})

	b.part("an existing file is replaced only on request", func(t *testing.T) {
		s.putFiles(t, "photos/new/notes.txt", "newer", "photos/new/other.txt", "other")
		move := func(names ...string) {
			b.openFolder("photos", "new/", names...)
			b.press("Move")
			b.fill("Destination folder", "archive")
			b.press("Move")
			b.see("The destination already has 1 file")
		}
		move("notes.txt", "other.txt")
		b.review("conflict")
		b.press("Cancel")
		b.see("Nothing was changed.")
		s.wantFiles(t, "photos/new/other.txt", "other", "photos/archive/other.txt", absent)
		b.press("Move")
		b.press("Continue")
		b.see("1 file moved, 1 not moved")
		b.press("Close")
		s.wantFiles(t, "photos/archive/notes.txt", "odd", "photos/new/notes.txt", "newer", "photos/archive/other.txt", "other")
		move("notes.txt")
		b.check("Replace existing files")
		b.press("Continue")
		b.see("1 file moved.")
		s.wantFiles(t, "photos/archive/notes.txt", "newer", "photos/new/notes.txt", absent)
	})

	b.part("a move that fails halfway reports what is left", func(t *testing.T) {
		s.putFiles(t, "photos/old/", "", "photos/old/free.txt", "free", "photos/old/locked.txt", "locked")
		b.openFolder("photos", "", "old/")
		b.press("Move")
		b.fill("Destination folder", "old/inside")
		b.press("Move")
		b.see("The destination is inside old/")
		b.fill("Destination folder", "archive/")
		b.press("Move")
		b.see("1 file moved, 1 not moved")
		b.see("Copied, but the original was not deleted.")
		b.review("report")
		b.press("Close")
		s.wantFiles(t, "photos/old/locked.txt", "locked", "photos/old/free.txt", absent, "photos/archive/old/free.txt", "free")
	})

	b.part("the original is kept if either file changes during a move", func(t *testing.T) {
		s.putFiles(t, "photos/race/source.txt", "first", "photos/race/target.txt", "first")
		b.openFolder("photos", "race/", "source.txt", "target.txt")
		b.press("Move")
		b.fill("Destination folder", "raced")
		b.submitAndHold(2)
		b.see("0 of 2 files")
		s.putFiles(t, "photos/race/source.txt", "later", "photos/raced/target.txt", "wrong")
		b.run(`window.release()`)
		b.see("It changed after the copy.")
		b.see("The copy could not be verified")
		b.press("Close")
		s.wantFiles(t, "photos/race/source.txt", "later", "photos/race/target.txt", "first")
	})

	b.part("a canceled move finishes the files in progress and reports the others", func(t *testing.T) {
		for _, name := range strings.Fields("1 2 3 4 5") {
			s.putFiles(t, "photos/many/"+name, name)
		}
		b.openFolder("photos", "", "many/")
		b.press("Rename")
		b.fill("New name", "fewer")
		b.submitAndHold(4)
		b.run(`click([...top().querySelectorAll("button")].find((b) => b.innerText === "Cancel"));
			await patiently("end of the dialog", () => !document.querySelector("dialog")); window.release()`)
		b.see("4 files renamed, 1 not renamed")
		b.press("Close")
		s.wantFiles(t, "photos/many/5", "5", "photos/fewer/5", absent, "photos/fewer/4", "4", "photos/many/4", absent)
	})

	b.part("the destination needs the user's own permissions", func(t *testing.T) {
		b.openFolder("photos", "archive/", "other.txt")
		b.press("Move")
		b.fill("Destination folder", "")
		b.fill("Destination bucket", "vault")
		b.press("Move")
		b.see("You are not allowed to upload to vault/")
		b.fill("Destination bucket", "inbox")
		b.press("Move")
		b.see("the move cannot be verified")
		b.press("Cancel")
		b.press("Copy")
		b.fill("Destination folder", "")
		b.fill("Destination bucket", "inbox")
		b.press("Copy")
		b.see("You are not allowed to see which files exist there.")
		b.press("Replace")
		b.see("1 file copied.")
		s.wantFiles(t, "inbox/other.txt", "other", "photos/archive/other.txt", "other", "vault/other.txt", absent)
	})

	b.part("a file above the limit of one copy is moved in parts", func(t *testing.T) {
		large := strings.Repeat("0123456789abcdef", 5<<16+1)
		s.send(t, "PUT", "photos/large.bin", "", large, "Content-Type", "video/mp4", "X-Amz-Meta-Camera", "left", "X-Amz-Tagging", "kind=raw%20film")
		b.openFolder("photos", "", "large.bin")
		b.run(`Object.assign((await import("/console/storage/objects.js")).copyLimits, { single: 5 << 20, part: 5 << 20 })`)
		b.press("Rename")
		b.fill("New name", "film.bin")
		b.press("Rename")
		b.see("1 file renamed.")
		response, text := s.send(t, "GET", "photos/film.bin", "", "")
		if h := response.Header; text != large || !strings.HasSuffix(h.Get("ETag"), `-2"`) || h.Get("Content-Type") != "video/mp4" || h.Get("X-Amz-Meta-Camera") != "left" {
			t.Errorf("%d bytes, %v", len(text), h)
		}
		if tags := s.object(t, "GET", "photos/film.bin", "?tagging=", ""); !strings.Contains(tags, "raw film") {
			t.Errorf("tags: %s", tags)
		}
	})

	b.part("sort, then download a selection", func(t *testing.T) {
		s.putFiles(t, "photos/sort/a", "22", "photos/sort/b", "333", "photos/sort/c", "1", "photos/sort/\u202ed/ü", "deep")
		var packed strings.Builder
		z := gzip.NewWriter(&packed)
		z.Write([]byte("stored with a Content-Encoding"))
		z.Close()
		s.send(t, "PUT", "photos/sort/\u202ed/z", "", packed.String(), "Content-Encoding", "gzip")
		b.openFolder("photos", "sort/")
		b.wantRows(`\u202ed a b c`)
		b.press("Size")
		b.wantRows(`\u202ed b a c`)
		b.press("Size")
		b.wantRows(`\u202ed c a b`)
		b.check("Select all")
		b.see("4 selected")
		b.press("Download")
		b.run(`window.saved = new Promise((resolve) => { URL.createObjectURL = (blob) => { resolve(blob); return ""; }; })`)
		b.press("Download")
		encoded := b.run(`return btoa(String.fromCharCode(...new Uint8Array(await (await window.saved).arrayBuffer())))`).(string)
		want := map[string]string{"a": "22", "b": "333", "c": "1", "\u202ed/ü": "deep", "\u202ed/z": packed.String()}
		if got := unzip(t, encoded); !maps.Equal(got, want) {
			t.Errorf("the archive has %q", got)
		}
	})
}

func unzip(t *testing.T, encoded string) map[string]string {
	t.Helper()
	raw, err := base64.StdEncoding.DecodeString(encoded)
	if err != nil {
		t.Fatal(err)
	}
	archive, err := zip.NewReader(bytes.NewReader(raw), int64(len(raw)))
	if err != nil {
		t.Fatal(err)
	}
	files := map[string]string{}
	for _, file := range archive.File {
		r, err := file.Open()
		if err != nil {
			t.Fatal(err)
		}
		content, err := io.ReadAll(r)
		if err != nil {
			t.Fatal(err)
		}
		files[file.Name] = string(content)
	}
	return files
}
