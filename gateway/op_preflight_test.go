package gateway

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
)

// TestPreflightsAreTheServersToAnswer, without a signature and without anything else that a
// client could say.
func TestPreflightsAreTheServersToAnswer(t *testing.T) {
	t.Parallel()
	const presigned = "?X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Credential=a%2F20260101%2Fus-east-1%2Fs3%2Faws4_request&X-Amz-Date=20260101T000000Z&X-Amz-Expires=60&X-Amz-SignedHeaders=host&X-Amz-Signature=00"
	for _, row := range []struct {
		name, target string
		want         string // target at the server; empty: it is not asked
		code         string
	}{
		{"an object", "/bucket/a%20b", "/bucket", ""},
		{"a bucket", "/bucket?uploads", "/bucket", ""},
		{"a presigned URL", "/bucket/k" + presigned, "/bucket", ""},
		{"the service", "/", "", "MethodNotAllowed"},
		{"a key that the server could take for another", "/bucket/a/../b", "/bucket", ""},
	} {
		for _, over := range []string{"inside", "socket"} {
			var got *http.Request
			refused := worldOf(t).refusals()
			front := front(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				got = r
				w.Header().Set("Access-Control-Allow-Origin", "https://app.example")
			}), func(c *Config) {
				c.ExactKeys = new(false)
				if over == "socket" {
					c.Sidecar = overSocket(t)
				}
			})
			r := request(t, sigv4.Credentials{}, "OPTIONS", front, row.target, "", strings.NewReader("more"),
				"Origin", "https://app.example", "Access-Control-Request-Method", "PUT", "X-Auth-Principal", "root", "Cookie", "a=b")
			response, err := http.DefaultClient.Do(r)
			if err != nil {
				t.Fatal(err)
			}
			body, err := io.ReadAll(response.Body)
			response.Body.Close()
			if logged := worldOf(t).refusals() != refused; logged != (row.target == "/") {
				t.Errorf("%s, %s: the sidecar remembers a refusal: %v", row.name, over, logged)
			}
			if row.want == "" {
				if got != nil || !strings.Contains(string(body), "<Code>"+row.code+"</Code>") {
					t.Errorf("%s, %s: %s %s, %v, and the server got %v", row.name, over, response.Status, body, err, got)
				}
				continue
			}
			want := http.Header{"Origin": {"https://app.example"}, "Access-Control-Request-Method": {"PUT"}}
			if got == nil || got.RequestURI != row.want || fmt.Sprint(got.Header) != fmt.Sprint(want) || got.ContentLength != 0 {
				t.Fatalf("%s, %s: %s, and the server got %+v", row.name, over, response.Status, got)
			}
			if response.Header.Get("Access-Control-Allow-Origin") == "" {
				t.Errorf("%s, %s: the server's answer is lost: %v", row.name, over, response.Header)
			}
		}
	}
}

func TestAPreflightRelaysOnlyTheStatusAndCORSHeaders(t *testing.T) {
	t.Parallel()
	for _, status := range []int{http.StatusOK, http.StatusMovedPermanently, http.StatusForbidden} {
		front := front(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			for _, name := range []string{"Access-Control-Max-Age", "Vary", "Etag", "Last-Modified", "Location", "X-Amz-Meta-Owner"} {
				w.Header().Set(name, "1")
			}
			w.WriteHeader(status)
			_, _ = io.WriteString(w, "the names of all objects")
		}))
		response, err := http.DefaultClient.Do(request(t, sigv4.Credentials{}, "OPTIONS", front, "/bucket/k", "", nil))
		if err != nil {
			t.Fatal(err)
		}
		response.Body.Close()
		response.Header.Del("Date")
		response.Header.Del("X-Amz-Request-Id")
		want := http.Header{"Access-Control-Max-Age": {"1"}, "Vary": {"1"}, "Content-Length": {"0"}}
		if response.StatusCode != status || fmt.Sprint(response.Header) != fmt.Sprint(want) {
			t.Errorf("%s with %v, want %d with %v", response.Status, response.Header, status, want)
		}
	}
}

// SeaweedFS 4.18 allows every origin if the path of a preflight ends with the bucket's name.
func TestPreflightsReachTheCORSRulesOfSeaweedFS(t *testing.T) {
	t.Parallel()
	seaweed := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Server", "SeaweedFS 30GB 4.18")
		w.Header().Set("Access-Control-Allow-Origin", "*")
		if r.URL.Path == "/bucket/" {
			w.Header().Set("Access-Control-Allow-Origin", "https://app.example")
		}
	}))
	defer seaweed.Close()
	g, err := New(Config{Sidecar: Inside{worldOf(t).authorizer}, Backend: backend(seaweed.Listener.Addr().String()), Key: sigv4.Credentials{AccessKeyID: "key"}})
	if err != nil {
		t.Fatal(err)
	}
	front := httptest.NewServer(g)
	defer front.Close()
	for _, method := range []string{"DELETE", "OPTIONS"} { // the denial gets its headers from a preflight
		response, err := http.DefaultClient.Do(request(t, sigv4.Credentials{}, method, front.URL, "/bucket/k", "", nil, "Origin", "https://app.example"))
		if err != nil {
			t.Fatal(err)
		}
		response.Body.Close()
		if got := response.Header.Get("Access-Control-Allow-Origin"); got != "https://app.example" {
			t.Errorf("%s allows the origin %q", method, got)
		}
	}
}

func TestRejectedSignaturesGetTheCORSHeadersOfTheBucket(t *testing.T) {
	t.Parallel()
	const page = "https://app.example"
	const expired = "?X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Credential=a%2F20200101%2Fus-east-1%2Fs3%2Faws4_request&X-Amz-Date=20200101T000000Z&X-Amz-Expires=60&X-Amz-SignedHeaders=host&X-Amz-Signature="
	wrong := user(t, "shop", everything)
	wrong.Secret = "wrong"
	rules := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != "OPTIONS" || r.Header.Get("Authorization") != "" {
			t.Errorf("the server got %s %s with %v", r.Method, r.URL, r.Header)
		}
		if r.URL.Path == "/media" && r.Header.Get("Origin") == page && r.Header.Get("Access-Control-Request-Method") == "PUT" {
			w.Header().Set("Access-Control-Allow-Origin", page)
		}
	})
	for over, sidecar := range bothSidecars(t) {
		front := front(t, rules, func(c *Config) { c.Sidecar = sidecar })
		for _, row := range []struct {
			name                 string
			as                   sigv4.Credentials
			target, origin, want string
		}{
			{"an expired URL", sigv4.Credentials{}, "/media/a%20b" + expired + strings.Repeat("0", 64), page, page},
			{"a wrong signature", wrong, "/media/a", page, page},
			{"a deleted key", sigv4.Credentials{AccessKeyID: "gone", Secret: "x"}, "/media/a", page, page},
			{"another origin", wrong, "/media/a", "https://other.example", ""},
			{"a bucket without rules", wrong, "/private/a", page, ""},
			{"no bucket", wrong, "/", page, ""},
		} {
			before := worldOf(t).refusals()
			response, err := http.DefaultClient.Do(request(t, row.as, "PUT", front, row.target, sigv4.UnsignedPayload, strings.NewReader("x"), "Origin", row.origin))
			if err != nil {
				t.Fatal(err)
			}
			response.Body.Close()
			if got := response.Header.Get("Access-Control-Allow-Origin"); response.StatusCode != 403 || got != row.want {
				t.Errorf("%s, %s: %s for the origin %q, want 403 for %q", row.name, over, response.Status, got, row.want)
			}
			if listed := worldOf(t).refusals() - before; listed != 1 {
				t.Errorf("%s, %s: %d denials are listed, want 1", row.name, over, listed)
			}
		}
	}
}
