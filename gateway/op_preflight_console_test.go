package gateway

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
)

func TestOriginsAreWrittenAsBrowsersDo(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"https://Store.example.org:443/": "https://store.example.org", "http://127.0.0.1:8470": "http://127.0.0.1:8470",
		"http://store:80": "http://store", "https://store:80": "https://store:80", "http://[::1]:8470/": "http://[::1]:8470",
	} {
		if u, err := url.Parse(text); err != nil || Origin(u) != want {
			t.Errorf("%s is %s, %v; want %s", text, Origin(u), err, want)
		}
	}
}

// TestOnlyTheConsoleIsLetIn: any other page gets what the S3 server says of it, here nothing, and the
// console gets the gateway's word, whatever the server says.
func TestOnlyTheConsoleIsLetIn(t *testing.T) {
	t.Parallel()
	as := user(t, "browsing", `"Effect":"Allow","Action":"s3:GetObject","Resource":"arn:aws:s3:::bucket/*"`)
	const console = "https://store.example.org"
	behind := &server{answer: func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Access-Control-Allow-Origin", "https://app.example")
		w.Header().Set("Access-Control-Allow-Credentials", "true")
		w.Header().Set("ETag", `"1"`)
	}}
	gateway := front(t, behind, func(c *Config) { c.Console = []string{console} })
	for _, row := range []struct {
		name, method, target string
		as                   sigv4.Credentials
		origins              []string
		status               int
		want                 string
	}{
		{"the console asks first", "OPTIONS", "/bucket/k", sigv4.Credentials{}, []string{console}, 204, console},
		{"it asks for the list of buckets", "OPTIONS", "/", sigv4.Credentials{}, []string{console}, 204, console},
		{"it reads an object", "GET", "/bucket/k", as, []string{console}, 200, console},
		{"it reads why it may not", "GET", "/other/k", as, []string{console}, 403, console},
		{"it has no rights of its own", "GET", "/bucket/k", sigv4.Credentials{}, []string{console}, 403, console},
		{"another page asks first", "OPTIONS", "/", sigv4.Credentials{}, []string{"https://app.example"}, 405, ""},
		{"another port", "OPTIONS", "/", sigv4.Credentials{}, []string{console + ":8443"}, 405, ""},
		{"a name that begins alike", "OPTIONS", "/", sigv4.Credentials{}, []string{console + ".evil.example"}, 405, ""},
		{"a page without an origin", "OPTIONS", "/", sigv4.Credentials{}, []string{"null"}, 405, ""},
		{"two origins", "OPTIONS", "/", sigv4.Credentials{}, []string{console, "https://app.example"}, 405, ""},
	} {
		r := request(t, row.as, row.method, gateway, row.target, sigv4.UnsignedPayload, nil, "Access-Control-Request-Method", "PUT",
			"Access-Control-Request-Headers", "authorization,x-amz-date, Cookie, X-Auth-Principal")
		r.Header["Origin"] = row.origins
		response, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		response.Body.Close()
		header := response.Header
		if got := strings.Join(header["Access-Control-Allow-Origin"], " "); response.StatusCode != row.status || got != row.want {
			t.Errorf("%s: %d for %q, want %d for %q", row.name, response.StatusCode, got, row.status, row.want)
		}
		if row.want != "" && header.Get("Access-Control-Allow-Credentials") != "" {
			t.Errorf("%s: the server's own rules are mixed in: %v", row.name, header)
		}
		if row.status == 204 && header.Get("Access-Control-Allow-Headers") != "authorization, x-amz-date" {
			t.Errorf("%s: it may send %q", row.name, header.Get("Access-Control-Allow-Headers"))
		}
	}
}
