package clients_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/e2e/stage"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/freeport"
	"github.com/doorward/doorward/sidecar"
	"github.com/doorward/doorward/sidecar/frontend"
)

// proxy stands between clients and a server behind it, and asks about each request.
type proxy struct {
	name  string
	start func(t *testing.T, behind http.Handler) string // returns its URL
}

// proxies are what asks Doorward and passes on what is allowed: start puts one in front
// of a server and returns its URL.
var proxies = []proxy{
	{"nginx", nginx.start},
	{"caddy", caddy.start},
	{"haproxy", haproxy.start},
	{"traefik", startTraefik},
	{"ext_authz", startEnvoyed},
}

// fronts are the proxies, and the gateway.
var fronts = append(slices.Clone(proxies), gated)

var (
	nginx   = deployed{[]string{"nginx/doorward.conf"}, "nginx", func(f string) []string { return []string{"-g", "daemon off;", "-c", f} }, ""}
	caddy   = deployed{[]string{"caddy/Caddyfile"}, "caddy", func(f string) []string { return []string{"run", "--adapter", "caddyfile", "--config", f} }, ""}
	haproxy = deployed{[]string{"haproxy/haproxy.cfg", "haproxy/doorward.lua"}, "haproxy", func(f string) []string { return []string{"-db", "-f", f} }, ""}
)

// deployed is a configuration of folder deploy and how it is run.
type deployed struct {
	files   []string // under deploy; the first is the one to start with
	program string
	command func(file string) []string
	edit    string // a script for sed, for what a page has changed in the files; empty: nothing
}

// TestNothingPassesAProxyThatWasNotAskedAbout sends what a client can think of to have
// the proxy ask about one request and pass another, or to be taken for somebody else.
func TestNothingPassesAProxyThatWasNotAskedAbout(t *testing.T) {
	call(t, inside, inside.root, nil, "iam", "CreateUser", input{"UserName": "reader"})
	call(t, inside, inside.root, nil, "iam", "AttachUserPolicy", input{"UserName": "reader", "PolicyArn": readonly})
	own := createKey(t, inside, "reader")
	reader := sigv4.Credentials{AccessKeyID: iam.AccessKeyID(own.AccessKey), Secret: own.Secret}
	wrong := sigv4.Credentials{AccessKeyID: reader.AccessKeyID, Secret: "wrong"}
	const principal = "arn:aws:iam::000000000000:user/reader"
	tell := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, "%s %s %s", r.Method, r.RequestURI, strings.Join(identity(r), "|"))
	})
	for _, p := range proxies {
		t.Run(p.name, func(t *testing.T) {
			url := p.start(t, tell)
			for _, tt := range []struct {
				name           string
				as             sigv4.Credentials
				method, target string
				want           string
			}{
				{"what is allowed reaches the server as it was", reader, "GET", "/bucket/a", "GET /bucket/a " + principal},
				{"with a hostile key", reader, "GET", "/bucket//a%2F..b%2F%20b/%C3%BC+%26=x..y", "GET /bucket//a%2F..b%2F%20b/%C3%BC+%26=x..y " + principal},
				{"with a query", reader, "GET", "/bucket?list-type=2&prefix=a%2Fb", "GET /bucket?list-type=2&prefix=a%2Fb " + principal},
				{"what is not allowed does not", reader, "PUT", "/bucket/a", "403 AccessDenied"},
				{"nor a wrong signature", wrong, "GET", "/bucket/a", "403 SignatureDoesNotMatch"},
				{"nor one who says in a header who he is", sigv4.Credentials{}, "GET", "/bucket/a", "403 AccessDenied"},
				{"nor a deletion of many", reader, "POST", "/bucket?delete", "403 AccessDenied"},
			} {
				if got := ask(t, url, tt.as, tt.method, tt.target); got != tt.want {
					t.Errorf("%s:\ngot  %s\nwant %s", tt.name, got, tt.want)
				}
			}
		})
	}
}

// TestNoConnectionBecomesATunnel: through one, further requests would reach the server that nobody is asked about.
func TestNoConnectionBecomesATunnel(t *testing.T) {
	call(t, inside, inside.root, nil, "iam", "CreateUser", input{"UserName": "digger"})
	call(t, inside, inside.root, nil, "iam", "AttachUserPolicy", input{"UserName": "digger", "PolicyArn": readonly})
	own := createKey(t, inside, "digger")
	digger := sigv4.Credentials{AccessKeyID: iam.AccessKeyID(own.AccessKey), Secret: own.Secret}
	// Servers of Go, Java and Python have such upgrades to HTTP/2 and WebSocket.
	willing := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if protocol := r.Header.Get("Upgrade"); protocol != "" {
			w.Header().Set("Connection", "Upgrade")
			w.Header().Set("Upgrade", protocol)
			w.WriteHeader(http.StatusSwitchingProtocols)
			return
		}
		fmt.Fprint(w, strings.Join(identity(r), "|"))
	})
	for _, p := range fronts {
		url := p.start(t, willing)
		for _, protocol := range []string{"h2c", "websocket"} {
			r, err := http.NewRequest(http.MethodGet, url+"/bucket/key", nil)
			if err == nil {
				err = sigv4.Sign(r, digger, "us-east-1", sigv4.S3, sigv4.UnsignedPayload, iam.At(time.Now()))
			}
			if err != nil {
				t.Fatal(err)
			}
			r.Header.Set("Connection", "Upgrade, HTTP2-Settings, X-Auth-Principal, X-Doorward-Prefix, X-Forwarded-Uri")
			r.Header.Set("Upgrade", protocol)
			r.Header.Set("HTTP2-Settings", "AAMAAABkAARAAAAAAAIAAAAA")
			r.Header.Set("Sec-WebSocket-Version", "13")
			r.Header.Set("Sec-WebSocket-Key", "dGhlIHNhbXBsZSBub25jZQ==")
			response, err := http.DefaultClient.Do(r)
			if err != nil {
				t.Fatal(err)
			}
			if response.StatusCode == http.StatusSwitchingProtocols {
				response.Body.Close()
				t.Errorf("%s: the connection speaks %s with the server", p.name, protocol)
				continue
			}
			body, err := io.ReadAll(response.Body)
			response.Body.Close()
			if err != nil || !strings.Contains(string(body), "arn:aws:iam::000000000000:user/digger") {
				t.Errorf("%s, %s: %s %s, %v; want the caller", p.name, protocol, response.Status, body, err)
			}
		}
	}
}

// TestNginxAsksAboutEveryObjectOfAList sends lists of objects to delete, which nginx has the
// sidecar read.
func TestNginxAsksAboutEveryObjectOfAList(t *testing.T) {
	call(t, inside, inside.root, nil, "iam", "CreateUser", input{"UserName": "cleaner"})
	call(t, inside, inside.root, nil, "iam", "PutUserPolicy", input{"UserName": "cleaner", "PolicyName": "tidy",
		"PolicyDocument": `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"s3:DeleteObject","Resource":"arn:aws:s3:::bucket/tmp/*"}]}`})
	own := createKey(t, inside, "cleaner")
	as := sigv4.Credentials{AccessKeyID: iam.AccessKeyID(own.AccessKey), Secret: own.Secret}
	url := proxies[0].start(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		fmt.Fprintf(w, "%s %s %s %s", r.Method, r.RequestURI, strings.Join(r.Header.Values("X-Auth-Principal"), "|"), body)
	}))
	list := func(keys ...string) string {
		return "<Delete><Object><Key>" + strings.Join(keys, "</Key></Object><Object><Key>") + "</Key></Object></Delete>"
	}
	long := make([]string, 1000)
	for i := range long {
		long[i] = fmt.Sprintf("tmp/%0200d", i)
	}
	const passed = "POST /bucket?delete= arn:aws:iam::000000000000:user/cleaner "
	for _, row := range []struct{ name, signed, sent, want string }{
		{"every object may be deleted", list("tmp/a", "tmp/b"), list("tmp/a", "tmp/b"), passed + list("tmp/a", "tmp/b")},
		{"a thousand of them", list(long...), list(long...), passed + list(long...)},
		{"one may not", list("tmp/a", "kept"), list("tmp/a", "kept"), "AccessDenied"},
		{"another list than the signed one", list("tmp/a"), list("tmp/b"), "XAmzContentSHA256Mismatch"},
		{"no list", "", "", "AccessDenied"},
		{"no XML", "tmp/a", "tmp/a", "MalformedXML"},
	} {
		r, err := http.NewRequest(http.MethodPost, url+"/bucket?delete=", strings.NewReader(row.sent))
		if err == nil {
			err = sigv4.Sign(r, as, "us-east-1", sigv4.S3, fmt.Sprintf("%x", sha256.Sum256([]byte(row.signed))), iam.At(time.Now()))
		}
		if err != nil {
			t.Fatal(err)
		}
		r.Header.Set("X-Auth-Principal", "arn:aws:iam::000000000000:root")
		response, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		got, err := io.ReadAll(response.Body)
		response.Body.Close()
		if err != nil || (response.StatusCode == http.StatusOK) != (row.want[:4] == "POST") || !strings.Contains(string(got), row.want) {
			t.Errorf("%s: %d %.300s, %v; want %.300s", row.name, response.StatusCode, got, err, row.want)
		}
	}
}

// TestProxiesPassRefusalsOn of a sidecar that has no state: SDKs sign again for the region that
// they are told, and repeat what could not be decided.
func TestProxiesPassRefusalsOn(t *testing.T) {
	requireAll(t)
	empty, err := sidecar.New(sidecar.DefaultConfig(), struct{ sidecar.Source }{}) // the region comes before everything that a store knows
	if err != nil {
		t.Fatal(err)
	}
	usual := insideAuthorizer
	insideAuthorizer = empty
	defer func() { insideAuthorizer = usual }()
	for _, p := range proxies {
		url := p.start(t, http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Errorf("%s let the request pass", p.name) }))
		for region, want := range map[string]struct {
			status int
			retry  string
			texts  []string
		}{
			"moon-1":    {0, "", []string{"<Code>AuthorizationHeaderMalformed</Code>", "<Region>us-east-1</Region>"}},
			"us-east-1": {http.StatusServiceUnavailable, "1", []string{"<Code>ServiceUnavailable</Code>"}},
		} {
			r, err := http.NewRequest(http.MethodGet, url+"/bucket/key", nil)
			if err != nil {
				t.Fatal(err)
			}
			if err := sigv4.Sign(r, sigv4.Credentials{AccessKeyID: "nobody", Secret: "secret"}, region, sigv4.S3, sigv4.UnsignedPayload, iam.At(time.Now())); err != nil {
				t.Fatal(err)
			}
			response, err := http.DefaultClient.Do(r)
			if err != nil {
				t.Fatal(err)
			}
			body, err := io.ReadAll(response.Body)
			response.Body.Close()
			if err != nil || want.status != 0 && response.StatusCode != want.status || response.Header.Get("Retry-After") != want.retry {
				t.Errorf("%s, signed for %s: %s, %v, %v", p.name, region, response.Status, response.Header, err)
			}
			for _, text := range want.texts {
				if !strings.Contains(string(body), text) {
					t.Errorf("%s, signed for %s: no %s in %s", p.name, region, text, body)
				}
			}
		}
	}
}

// identity returns what a server hears about who asks, in the fields that CGI has as one
// with those that Doorward answers with. Those that the proxy itself copied are the truth.
func identity(r *http.Request) (said []string) {
	for name, values := range r.Header {
		switch strings.ToLower(strings.NewReplacer("_", "-", ".", "-").Replace(name)) {
		case "x-auth-principal", "x-auth-user", "x-auth-account":
			for _, value := range values {
				if value != "reader" && value != "000000000000" {
					said = append(said, value)
				}
			}
		}
	}
	return said
}

// ask sends a signed request, with identities and targets in header fields that
// must not count, and sums the answer up.
func ask(t *testing.T, url string, as sigv4.Credentials, method, target string) string {
	t.Helper()
	r, err := http.NewRequest(method, url, nil)
	if err != nil {
		t.Fatal(err)
	}
	r.URL.Opaque = target // byte for byte
	if as.AccessKeyID != "" {
		signed := r.Clone(t.Context())
		if signed.URL, err = signed.URL.Parse(url + target); err != nil {
			t.Fatal(err)
		}
		signed.Header.Set("X-Amz-Meta-a_b", "two  words")
		if err := sigv4.Sign(signed, as, "us-east-1", sigv4.S3, sigv4.UnsignedPayload, iam.At(time.Now())); err != nil {
			t.Fatal(err)
		}
		r.Header = signed.Header
	}
	stage.ForgeIdentity(r.Header, "root")
	for _, name := range []string{"X-Original-URI", "X-Forwarded-Uri"} {
		r.Header.Set(name, "/public/x")
	}
	r.Header.Set("X-Original-Method", "OPTIONS")
	r.Header.Set("X-Forwarded-Method", "OPTIONS")
	r.Header.Set("X-Forwarded-For", "10.0.0.1")
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	if _, code, ok := strings.Cut(string(body), "<Code>"); ok {
		code, _, _ = strings.Cut(code, "</Code>")
		return fmt.Sprint(response.StatusCode, " ", code)
	}
	return string(body)
}

// start runs the sidecar's door, the server behind, and the proxy with the
// configuration of deploy, at other addresses; it returns the proxy's URL.
func (p deployed) start(t *testing.T, behind http.Handler) string {
	t.Helper()
	server := httptest.NewServer(behind)
	t.Cleanup(server.Close)
	return p.startBefore(t, server.Listener.Addr().String())
}

// startBefore is start for a server that runs already.
func (p deployed) startBefore(t *testing.T, server string) string {
	t.Helper()
	return p.startWithSidecar(t, server, frontend.New(frontend.Config{Proxy: &frontend.Nginx}, insideAuthorizer))
}

// startWithSidecar is startBefore with auth as the sidecar's HTTP interface.
func (p deployed) startWithSidecar(t *testing.T, server string, auth http.Handler) string {
	t.Helper()
	program := "/usr/sbin/" + p.program
	if _, err := os.Stat(program); err != nil {
		program = "/usr/bin/" + p.program
	}
	require(t, program)
	door := httptest.NewServer(auth)
	t.Cleanup(door.Close)
	dir := t.TempDir()
	address := freeAddress(t)
	_, port, _ := net.SplitHostPort(address)
	replace := strings.NewReplacer(
		"127.0.0.1:9000", server, "127.0.0.1:8080", address, "http://:8080", "http://:"+port,
		"127.0.0.1:8475", door.Listener.Addr().String(),
		"/run/nginx.pid", filepath.Join(dir, "pid"), "/var/log/nginx/error.log", "stderr",
		"/etc/haproxy/", dir+"/",
	)
	for _, name := range p.files {
		text, err := os.ReadFile(filepath.Join("../../deploy", name))
		if err != nil {
			t.Fatal(err)
		}
		if p.edit != "" {
			edit := exec.CommandContext(t.Context(), "sed", p.edit)
			edit.Stdin = bytes.NewReader(text)
			if text, err = edit.Output(); err != nil {
				t.Fatal(err)
			}
		}
		if err := os.WriteFile(filepath.Join(dir, filepath.Base(name)), []byte(replace.Replace(string(text))), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	run(t, program, p.command(filepath.Join(dir, filepath.Base(p.files[0]))), dir, address)
	return "http://" + address
}

func freeAddress(t *testing.T) string {
	t.Helper()
	address, err := freeport.Address()
	if err != nil {
		t.Fatal(err)
	}
	return address
}

// run starts a program, with further variables, until the test ends and waits until it listens.
func run(t *testing.T, program string, arguments []string, dir, address string, variables ...string) {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	c := exec.CommandContext(ctx, program, arguments...)
	// Not an interrupt: a shell that began in the background ignores it, and its programs stay.
	c.Cancel = func() error { return c.Process.Signal(syscall.SIGTERM) }
	c.WaitDelay = 5 * time.Second
	c.Env = append(append(os.Environ(), "HOME="+dir), variables...)
	output := new(strings.Builder)
	c.Stdout, c.Stderr = output, output
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	done := make(chan struct{})
	// Ends with the program.
	go func() { defer close(done); _ = c.Wait() }()
	t.Cleanup(func() {
		cancel()
		<-done
		if t.Failed() {
			t.Log(output)
		}
	})
	for range 9000 { // radosgw takes half a minute, and Swift longer where others use the processors
		if conn, err := net.Dial("tcp", address); err == nil {
			_ = conn.Close()
			return
		}
		select {
		case <-done:
			t.Fatalf("%s ended: %s", program, output)
		case <-time.After(20 * time.Millisecond):
		}
	}
	t.Fatalf("%s does not listen: %s", program, output)
}
