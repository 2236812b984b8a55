package console

import (
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/tier"
)

func TestATourInOtherBrowsers(t *testing.T) {
	tier.Long(t, tier.Console)
	for name, open := range map[string]func(*testing.T) *webDriver{"firefox": openFirefox, "webkit": openWebKit} {
		t.Run(name, func(t *testing.T) {
			s := startSlowSite(t)
			s.doorward(t, "user", "create", "nora", "--secret-key-file", s.file(t, password), "--policy", "administrator")
			s.doorward(t, "user", "create", "zoe")
			d := open(t)
			d.navigate(s.Endpoint)
			d.fill("Access key or user name", "nora")
			d.fill("Secret key", password)
			d.photograph("sign-in")
			d.press("Sign in")
			d.see("Needs attention")
			d.downloadDuringUpload(s)
			d.addUser(s.store)
			d.tourMenu()
		})
	}
}

func (d *webDriver) wantPage(hash string) {
	d.Helper()
	d.run(`const hash = %s;
		await patiently("page " + hash, () => location.hash === hash);
		await new Promise((resolve) => setTimeout(resolve)); // until the page has changed
		await quiet()`, hash)
}

// tourMenu opens each page of the menu.
func (d *webDriver) tourMenu() {
	pages := d.run(`return [...document.querySelectorAll("#menu nav a")].map((a) => a.hash)`).([]any)
	if len(pages) < 7 {
		d.Errorf("the menu has only %v", pages)
	}
	for _, page := range pages {
		d.click(`[...document.querySelectorAll("#menu nav a")].find((a) => a.hash === %s)`, page)
		d.wantPage(page.(string))
		d.photograph("page-" + strings.TrimPrefix(page.(string), "#/"))
		if problems := d.run(`return [...document.querySelectorAll("main .problem")].map((p) => p.innerText).join("")`); problems != "" {
			d.Errorf("%s: %s", page, problems)
		}
	}
}

// addUser adds a user, and opens it in the first row of the list.
func (d *webDriver) addUser(s store) {
	d.press("Users and apps")
	d.press("Add a user")
	d.fill("Name", "anna")
	d.photograph("add-user")
	d.press("Add")
	d.see("shown only once")
	d.photograph("secret")
	if slack := d.run(`return top().getBoundingClientRect().bottom - top().querySelector("form").getBoundingClientRect().bottom
		+ top().querySelector("h2").offsetHeight`).(float64); slack > 60 {
		d.Errorf("the dialog is stretched: its title and the space below its form take %v pixels", slack)
	}
	d.press("I have saved it")
	s.has(d.T, "user/anna", "user", "show", "anna")
	d.wantPage("#/users/anna")
	d.photograph("user")
	d.press("Users and apps")
	d.see("zoe")
	d.press("anna")
	d.wantPage("#/users/anna")
}

func (d *webDriver) downloadDuringUpload(s slowSite) {
	d.press("Buckets")
	d.press("notes")
	d.see("todo.txt")
	d.run(chooseFiles, slowFiles)
	s.waitForUploads(d.T)
	d.see("Uploading 0 of 6 files") // the panel has moved the list
	d.photograph("upload")
	d.press("todo.txt")
	d.see("second draft")
	d.press("Download")
	wantDownload(d.T, d.home, "second draft")
	d.click(firstVersion)
	wantDownload(d.T, d.home, "first draft")
	d.photograph("download")
	s.release()
	// The panel closes itself if all uploads succeed, which moves the buttons.
	d.run(`await patiently("end of the uploads", () => document.querySelector("[aria-label=Uploads]").hidden)`)
	s.wantSlowFiles(d.T)
	d.press("Download")
	wantDownload(d.T, d.home, "second draft")
}
