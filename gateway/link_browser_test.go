package gateway

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
)

const browserAccept = "text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8"

func wantErrorPage(t *testing.T, name, front, path string) {
	t.Helper()
	response, page := follow(t, "GET", front, path, "Accept", browserAccept)
	if response.StatusCode != http.StatusForbidden || !strings.HasPrefix(response.Header.Get("Content-Type"), "text/html") ||
		!strings.HasPrefix(response.Header.Get("Content-Security-Policy"), "default-src 'none'") ||
		!strings.Contains(page, "This link has expired or was revoked") || strings.Contains(page, "AKIA") {
		t.Errorf("%s: %s %v %s", name, response.Status, response.Header, page)
	}
}

func TestShortFileLinkOpensOneFileUntilRevoked(t *testing.T) {
	t.Parallel()
	owner := as(t, user(t, "short-links", everything))
	front := front(t, &server{answer: library{"2026/b.txt": "text/plain", "2026/b.txt2": "text/plain"}.answer})
	link, _, err := client.Do(t.Context(), owner, v1.CreateLink, v1.NewLink{Resource: "s3://photos/2026/b.txt", Seconds: 3600, Gateway: true})
	if err != nil || len(link.URL) > 100 {
		t.Fatalf("%s, %v", link.URL, err)
	}
	settle(t)
	path := strings.TrimPrefix(link.URL, linkedTo)
	if _, text := follow(t, "GET", front, path, "Accept", browserAccept); text != "content of 2026/b.txt" {
		t.Errorf("the link returns %s", text)
	}
	wantErrorPage(t, "another file", front, path+"2")
	wantErrorPage(t, "the folder of the file", front, strings.TrimSuffix(path, "b.txt"))
	wantErrorPage(t, "a truncated link", front, path[:40])
	if _, err := client.Change(t.Context(), owner, v1.DeleteLink, v1.None{}, v1.AccessKeyID.Is(string(link.ID))); err != nil {
		t.Fatal(err)
	}
	settle(t)
	wantErrorPage(t, "a revoked link", front, path)
}

func TestFolderPageEscapesBidiControls(t *testing.T) {
	t.Parallel()
	path, _ := linkOf(t, user(t, "bidi-links", everything), "s3://photos/2026/")
	_, page := follow(t, "GET", front(t, &server{answer: library{"2026/\u202etxt.exe": ""}.answer}), path)
	if strings.Contains(page, "\u202e") || !strings.Contains(page, `<a href="./%E2%80%AEtxt.exe"><bdi>\u202etxt.exe</bdi>`) {
		t.Error(page)
	}
}

func TestFolderPageShowsExpiration(t *testing.T) {
	t.Parallel()
	owner := as(t, user(t, "expiring-links", everything))
	link, _, err := client.Do(t.Context(), owner, v1.CreateLink, v1.NewLink{Resource: "s3://photos/2026/", Seconds: 3600})
	if err != nil {
		t.Fatal(err)
	}
	settle(t)
	for name, sidecar := range map[string]Sidecar{"in process": Inside{worldOf(t).authorizer}, "over a socket": overSocket(t)} {
		front := front(t, &server{answer: library{"2026/05/b.txt": ""}.answer}, func(c *Config) { c.Sidecar = sidecar })
		_, page := follow(t, "GET", front, strings.TrimPrefix(link.URL, linkedTo)+"05/")
		if !strings.Contains(page, `This link expires on <time datetime="`+link.Expires+`">`) {
			t.Errorf("%s: want %s in %s", name, link.Expires, page)
		}
	}
}

// Released versions made file links as presigned URLs.
func TestPresignedLinkShowsErrorPageOnlyToBrowsers(t *testing.T) {
	t.Parallel()
	owner := user(t, "presigned-links", everything)
	front := front(t, &server{answer: library{"b.txt": "text/plain"}.answer})
	presign := func(by sigv4.Credentials, at time.Time) string {
		r, err := http.NewRequest("GET", front+"/photos/b.txt", nil)
		if err == nil {
			err = sigv4.Presign(r, by, "us-east-1", sigv4.S3, 3600, iam.At(at))
		}
		if err != nil {
			t.Fatal(err)
		}
		return r.URL.RequestURI()
	}
	if _, text := follow(t, "GET", front, presign(owner, time.Now()), "Accept", browserAccept); text != "content of b.txt" {
		t.Errorf("a valid URL returns %s", text)
	}
	for name, path := range map[string]string{
		"an expired URL": presign(owner, time.Now().Add(-2*time.Hour)),
		"a deleted key":  presign(sigv4.Credentials{AccessKeyID: "AKIAAAAAAAAAAAAAAAAA", Secret: "deleted"}, time.Now()),
	} {
		wantErrorPage(t, name, front, path)
		for _, accept := range []string{"*/*", "text/html, image/gif, image/jpeg, *; q=.2, */*; q=.2"} {
			if response, text := follow(t, "GET", front, path, "Accept", accept); response.StatusCode != 403 || !strings.Contains(text, "<Code>") {
				t.Errorf("%s, Accept %s: %s %s", name, accept, response.Status, text)
			}
		}
	}
}

func TestFaviconIsNotADeniedRequest(t *testing.T) {
	t.Parallel()
	front := front(t, &server{})
	isRecorded := func() bool {
		for _, r := range worldOf(t).authorizer.Refusals(100) {
			if strings.Contains(r.Resource, "favicon.ico") {
				return true
			}
		}
		return false
	}
	if response, _ := follow(t, "GET", front, "/favicon.ico", "Accept", "image/avif,image/*"); response.StatusCode != 204 || isRecorded() {
		t.Errorf("a browser: %s, recorded as denied: %v", response.Status, isRecorded())
	}
	if response, _ := follow(t, "GET", front, "/favicon.ico"); response.StatusCode < 400 || !isRecorded() {
		t.Errorf("an S3 client that lists the bucket: %s, recorded as denied: %v", response.Status, isRecorded())
	}
}
