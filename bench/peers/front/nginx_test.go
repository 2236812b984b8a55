package front

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// signAgain returns the Authorization header that a request would have with the server's key.
func signAgain(t *testing.T, received *http.Request) string {
	t.Helper()
	at, err := time.Parse("20060102T150405Z", received.Header.Get("X-Amz-Date"))
	must(t, err)
	r, err := http.NewRequest(received.Method, "http://"+received.Host+received.RequestURI, nil)
	must(t, err)
	for name := range EncodeTrailer(nil).header {
		r.Header[name] = received.Header[name]
	}
	must(t, sigv4.Sign(r, backend, "us-east-1", sigv4.S3, received.Header.Get("X-Amz-Content-Sha256"), iam.At(at)))
	return r.Header.Get("Authorization")
}

func TestNginxVerifiesSignsAndLogs(t *testing.T) {
	if _, err := os.Stat("/usr/lib/nginx/modules/ngx_http_js_module.so"); err != nil {
		t.Skip("njs is not installed: install Debian's libnginx-mod-http-js")
	}
	d := &DataPath{Site: Site{dir: t.TempDir(), Root: sigv4.Credentials{AccessKeyID: "client", Secret: "client-secret"}}, serverScheme: "http"}
	defer d.Close()
	must(t, d.issueCertificate())
	received := make(chan *http.Request, 16)
	var err error
	d.serverAddress, err = d.listen(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { received <- r }))
	must(t, err)
	pair, err := d.startSigningNginx(t.Context(), true)
	must(t, err)
	send := func(route Route, change func(*http.Request)) int {
		r, err := route.signRequest(http.MethodPut, 0, 0, EncodeTrailer(nil))
		must(t, err)
		change(r)
		response, err := http.DefaultClient.Do(r)
		must(t, err)
		response.Body.Close()
		return response.StatusCode
	}

	stranger := pair.plain
	stranger.as.Secret = "another-secret"
	if status := send(stranger, func(*http.Request) {}); status != http.StatusForbidden {
		t.Errorf("a wrong secret: got %d, want 403", status)
	}
	for name, change := range map[string]func(*http.Request){
		"no signature":   func(r *http.Request) { r.Header.Del("Authorization") },
		"another path":   func(r *http.Request) { r.URL.Path += "x" },
		"another method": func(r *http.Request) { r.Method = http.MethodDelete },
		"another header": func(r *http.Request) { r.Header.Set("X-Amz-Trailer", "x") },
		"another day":    func(r *http.Request) { r.Header.Set("X-Amz-Date", "20000101T000000Z") },
		"a query":        func(r *http.Request) { r.URL.RawQuery = "acl" },
	} {
		if status := send(pair.plain, change); status != http.StatusForbidden {
			t.Errorf("%s: got %d, want 403", name, status)
		}
	}
	if status := send(pair.plain, func(*http.Request) {}); status != http.StatusOK || len(received) != 1 {
		t.Fatalf("got %d, and the server has %d requests; want 200 and 1", status, len(received))
	}
	r := <-received
	if got, want := r.Header.Get("Authorization"), signAgain(t, r); got != want {
		t.Errorf("the server has got\n%s, want\n%s", got, want)
	}

	must(t, d.Close()) // flushes the log
	events, err := os.ReadFile(filepath.Join(d.dir, SigningNginx+"-0.conf.events"))
	if strings.Count(string(events), `"path":"/bucket/0/0","status":200`) != 1 {
		t.Errorf("the log lacks the request (%v):\n%s", err, events)
	}
}
