package gateway

import (
	"bufio"
	"context"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/gateway/proxyprotocol"
	"github.com/doorward/doorward/internal/transfer"
	"github.com/doorward/doorward/sidecar"
)

// careless imitates an unrecognized server that would do more than is authorized. It counts the writes that reach it.
func careless(writes *atomic.Int32) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Method != http.MethodGet && r.Method != http.MethodHead:
			writes.Add(1)
		case strings.HasPrefix(r.URL.Path, "/absent"):
			w.WriteHeader(http.StatusNotFound)
		case r.URL.Path == "/iceberg/v1/config":
			io.WriteString(w, `{"defaults":{}}`)
		default:
			io.WriteString(w, "<ListBucketResult><Contents><Key>bob/diary</Key></Contents></ListBucketResult>")
		}
	}
}

func TestAnUnrecognizedServerGetsTheGuards(t *testing.T) {
	t.Parallel()
	as := user(t, "guarded", everything)
	var writes atomic.Int32
	front, _ := at(t, "unrecognized", careless(&writes))
	for call, want := range map[string]string{
		"DELETE /full":                           "BucketNotEmpty",
		"PUT /absent/k":                          "NoSuchBucket",
		"GET /full?prefix=ann%2F&marker=bob%2F":  "outside the prefix",
		"GET /full/pay.csv/":                     "NoSuchKey",
		"DELETE /iceberg/v1/warehouse/namespace": "table catalog",
	} {
		method, target, _ := strings.Cut(call, " ")
		if _, body := send(t, request(t, as, method, front, target, sigv4.UnsignedPayload, nil)); !strings.Contains(body, want) || writes.Load() > 0 {
			t.Errorf("%s: %s, and %d writes; want %s", call, body, writes.Load(), want)
		}
	}
	for _, target := range []string{"/iceberg/table/data", "/full/.uploads/a", "/full/a.versions"} {
		if status, body := send(t, request(t, as, "PUT", front, target, sigv4.UnsignedPayload, nil)); status != http.StatusOK {
			t.Errorf("PUT %s: %d %s", target, status, body)
		}
	}
}

func TestNothingIsDeletedWhileTheServerCannotList(t *testing.T) {
	t.Parallel()
	as := user(t, "unlisted-deleter", everything)
	for _, failing := range []string{"max-keys", "versions"} {
		for name, fail := range map[string]http.HandlerFunc{
			"status 500":          func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusInternalServerError) },
			"the page of a proxy": func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, "<html/>") },
			"a closed connection": func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) },
		} {
			var deletions atomic.Int32
			front, _ := at(t, "unrecognized", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				switch {
				case r.Method == http.MethodDelete:
					deletions.Add(1)
				case r.URL.Query().Has(failing):
					fail(w, r)
				default:
					io.WriteString(w, "<ListBucketResult/>")
				}
			}))
			status, body := send(t, request(t, as, "DELETE", front, "/full", sigv4.UnsignedPayload, nil))
			if status < 500 || deletions.Load() > 0 {
				t.Errorf("%s for a listing with %s: %d %s, and %d deletions", name, failing, status, body, deletions.Load())
			}
		}
	}
}

func TestAFailedQueryIsNotTakenForAnEmptyResult(t *testing.T) {
	t.Parallel()
	as := user(t, "unsecret", everything+`},{"Effect":"Deny","Action":"s3:GetObject","Resource":"*","Condition":{"StringEquals":{"s3:ExistingObjectTag/secret":"yes"}}`)
	for _, status := range []int{http.StatusOK, http.StatusNotFound, http.StatusInternalServerError} {
		for _, body := range []string{"<Error><Code>InternalError</Code></Error>", "<html/>", ""} {
			behind := &server{answer: func(w http.ResponseWriter, _ *http.Request) {
				w.WriteHeader(status)
				io.WriteString(w, body)
			}}
			f := newFront(t, behind)
			f.Start()
			if got, text := send(t, request(t, as, "GET", f.URL, "/bucket/k", sigv4.UnsignedPayload, nil)); got == http.StatusOK || behind.forwarded() > 0 {
				t.Errorf("after %d %q for its tags, the object is read: %d %s", status, body, got, text)
			}
			measured := measuredServer{f.Config.Handler.(*Gateway).first}
			if names, err := measured.Buckets(t.Context()); err == nil {
				t.Errorf("%d %q counts as the list of buckets %v", status, body, names)
			}
			if err := measured.Get(t.Context(), "bucket", "", url.Values{"list-type": {"2"}}, new(struct{})); err == nil {
				t.Errorf("%d %q counts as an empty bucket", status, body)
			}
		}
	}
}

func TestACopyCanHaveAnEmptyChunkedBody(t *testing.T) {
	t.Parallel()
	behind := &server{}
	r := request(t, worldOf(t).root, "PUT", front(t, behind), "/bucket/k", sigv4.UnsignedPayload, io.MultiReader(), "X-Amz-Copy-Source", "bucket/a")
	r.TransferEncoding = []string{"chunked"}
	if status, text := send(t, r); status != http.StatusOK || behind.forwarded() != 1 {
		t.Errorf("%d %s", status, text)
	}
}

func TestGarageDoesNotPublishABucket(t *testing.T) {
	t.Parallel()
	front, _ := at(t, "garage", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet {
			t.Errorf("the server gets %s %s", r.Method, r.RequestURI)
		}
		io.WriteString(w, garageDenial)
	}))
	r := request(t, user(t, "publisher", everything), "PUT", front, "/bucket?website=", sigv4.UnsignedPayload, strings.NewReader("<WebsiteConfiguration/>"))
	if status, body := send(t, r); status != http.StatusNotImplemented || !strings.Contains(body, "would publish") {
		t.Errorf("%d %s", status, body)
	}
}

// unchecking is a sidecar that allows any value, as those of earlier releases do.
type unchecking struct{ Sidecar }

func (unchecking) AuthorizeObjects(_ context.Context, _ *sidecar.Request, d *sidecar.Decision, _ func(*sidecar.Decision)) {
	*d = sidecar.Decision{Effect: authz.Allow, Bucket: "bucket", Key: "k"}
}

func TestTheGatewayChecksIDsThatItsSidecarAllows(t *testing.T) {
	t.Parallel()
	behind := &server{}
	front := front(t, behind, func(c *Config) { c.Sidecar = unchecking{c.Sidecar} })
	for _, target := range []string{"/bucket/k?uploadId=..%2Fother", "/bucket/k?versionId=..%2Fother"} {
		if status, body := send(t, request(t, sigv4.Credentials{}, "DELETE", front, target, "", nil)); status != http.StatusBadRequest || len(behind.got) > 0 {
			t.Errorf("%s: %d %s, and the server got %+v", target, status, body, behind.got)
		}
	}
}

func TestHeadBucketNeedsOnlyTheLocationUnlessListingIsDenied(t *testing.T) {
	t.Parallel()
	const locate = `"Effect":"Allow","Action":"s3:GetBucketLocation","Resource":"*"`
	front := front(t, &server{answer: func(w http.ResponseWriter, _ *http.Request) { w.Header().Set("X-Rgw-Bytes-Used", "7") }})
	for name, row := range map[string]struct {
		statement string
		want      int
	}{
		"locator":  {locate, http.StatusOK},
		"unlisted": {locate + `},{"Effect":"Deny","Action":"s3:ListBucket","Resource":"*"`, http.StatusForbidden},
		"reader":   {`"Effect":"Allow","Action":"s3:GetObject","Resource":"*"`, http.StatusForbidden},
	} {
		response, err := http.DefaultClient.Do(request(t, user(t, name, row.statement), "HEAD", front, "/bucket", sigv4.UnsignedPayload, nil))
		if err != nil {
			t.Fatal(err)
		}
		response.Body.Close()
		if response.StatusCode != row.want || response.Header.Get("X-Rgw-Bytes-Used") != "" {
			t.Errorf("%s: %s %v", name, response.Status, response.Header)
		}
	}
}

func TestOnlyWritesThatStoreNoObjectAreRepeatedOnAClosedConnection(t *testing.T) {
	t.Parallel()
	as := user(t, "repeated", everything)
	for call, want := range map[string]int{"DELETE /bucket/k": 200, "PUT /bucket?versioning=": 200, "PUT /bucket/k": 500} {
		var arrived atomic.Int32
		front := front(t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			io.Copy(io.Discard, r.Body)
			if arrived.Add(1) == 2 {
				panic(http.ErrAbortHandler)
			}
		}))
		method, target, _ := strings.Cut(call, " ")
		var status int
		for range 2 { // the first request leaves an idle connection
			var body io.Reader
			if method == http.MethodPut {
				body = strings.NewReader("<a/>")
			}
			status, _ = send(t, request(t, as, method, front, target, sigv4.UnsignedPayload, body))
		}
		if status != want {
			t.Errorf("%s: %d after %d requests, want %d", call, status, arrived.Load(), want)
		}
	}
}

func TestTheProxyProtocolReplacesForwardingHeaders(t *testing.T) {
	t.Parallel()
	as := user(t, "balanced", everything+`,"Condition":{"IpAddress":{"aws:SourceIp":"192.0.2.1/32"}}`)
	trusted := []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}
	f := newFront(t, &server{}, func(c *Config) { c.TrustedProxies, c.ProxyProtocol = trusted, true })
	front := httptest.NewUnstartedServer(f.Config.Handler)
	front.Listener, front.Config.ConnContext = transfer.Listen(proxyprotocol.Listen(front.Listener, trusted, slog.New(slog.DiscardHandler))), transfer.ConnContext
	front.Start()
	defer front.Close()
	for client, want := range map[string]int{"192.0.2.1": http.StatusOK, "198.51.100.1": http.StatusForbidden} {
		conn, err := net.Dial("tcp", front.Listener.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		r := request(t, as, "GET", front.URL, "/bucket/k", sigv4.UnsignedPayload, nil)
		r.Header.Set("X-Forwarded-For", "192.0.2.1")
		io.WriteString(conn, "PROXY TCP4 "+client+" 192.0.2.2 1 2\r\n")
		if err := r.Write(conn); err != nil {
			t.Fatal(err)
		}
		if response, err := http.ReadResponse(bufio.NewReader(conn), r); err != nil || response.StatusCode != want {
			t.Errorf("from %s: %v, %v", client, response, err)
		}
	}
}
