package gateway

import (
	"bytes"
	"context"
	"encoding/base64"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/gateway/compat"
)

// at starts a gateway before a server that is called host, and returns its URL and its log.
func at(t *testing.T, host string, behind http.Handler, change ...func(*Config)) (url string, log *bytes.Buffer) {
	t.Helper()
	server := httptest.NewServer(behind)
	t.Cleanup(server.Close)
	transport := &http.Transport{DialContext: func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, server.Listener.Addr().String())
	}}
	t.Cleanup(transport.CloseIdleConnections)
	log = new(bytes.Buffer)
	config := Config{Sidecar: Inside{worldOf(t).authorizer}, Backend: backend(host), Region: "us-east-1", Transport: transport,
		Key: sigv4.Credentials{AccessKeyID: backendKey, Secret: backendSecret}, Logger: slog.New(slog.NewTextHandler(log, nil))}
	for _, c := range change {
		c(&config)
	}
	g, err := New(config)
	if err != nil {
		t.Fatal(err)
	}
	front := httptest.NewServer(g)
	t.Cleanup(front.Close)
	return front.URL, log
}

func backend(host string) *url.URL { return &url.URL{Scheme: "http", Host: host} }

// families are answers by which servers are recognised.
var families = []struct {
	name, host, field, value string
	body                     string // of an answer without a signature
	exact, checksums         bool
}{
	{"Amazon S3", "s3.eu-central-1.amazonaws.com", "", "", "", true, true},
	{"calls itself Amazon S3", "proxy", "Server", "AmazonS3", "", false, false},
	{"Google Cloud Storage", "storage.googleapis.com", "", "", "", true, false},
	{"Backblaze B2", "s3.us-west-004.backblazeb2.com", "Server", "nginx", "", true, false},
	{"Cloudflare R2", "0123.r2.cloudflarestorage.com", "Server", "cloudflare", "", true, false},
	{"Wasabi", "s3.wasabisys.com", "", "", "", true, false},
	{"Ceph", "rgw", "Server", "Ceph Object Gateway (reef)", "", true, false},
	{"Ceph", "rgw", "Server", "Ceph Object Gateway (squid)", "", true, false},
	{"Ceph", "rgw", "Server", "Ceph Object Gateway (tentacle)", "", true, true},
	{"Ceph", "rgw", "X-Amz-Request-Id", "tx00000a1b2c3d4e5f60718-0067a1b2c3-1234-default", "", true, false},
	{"Ceph", "rgw", "Server", "traefik", "", true, false}, // with such an id
	{"MinIO", "minio", "Server", "MinIO", "", false, true},
	{"versitygw", "versity", "Server", "VERSITYGW", "", false, true},
	{"versitygw", "s3-x.eu-west-1.elb.amazonaws.com", "Server", "VERSITYGW", "", false, true},
	{"SeaweedFS", "weed", "Server", "SeaweedFS 30GB 3.97", "", false, false},
	{"Garage", "garage", "", "", "<Error><Code>AccessDenied</Code><Message>Forbidden: Garage does not support anonymous access yet</Message></Error>", true, false},
	{"unknown", "own", "Server", "nginx", "", false, false},
	{"unknown", "amazonaws.com.example.org", "", "", "", false, false},
}

// TestTheGatewayFindsOutWhichServerItHas, says so, and treats it accordingly; settings override that.
func TestTheGatewayFindsOutWhichServerItHas(t *testing.T) {
	t.Parallel()
	as := user(t, "explorer", everything)
	for _, f := range families {
		for _, override := range []bool{false, true} {
			behind := &server{answer: func(w http.ResponseWriter, r *http.Request) {
				if f.value == "traefik" {
					w.Header().Set("X-Amz-Request-Id", "tx00000a1b2c3d4e5f60718-0067a1b2c3-1234-default")
				}
				w.Header().Set(f.field, f.value)
			}}
			ask := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.Header.Get("Authorization") == "" {
					http.Error(w, f.body, http.StatusForbidden)
					return
				}
				behind.ServeHTTP(w, r)
			})
			exact, checksums := f.exact != override, f.checksums != override
			front, log := at(t, f.host, ask, func(c *Config) {
				if override {
					c.ExactKeys, c.Trailers = &exact, &checksums
				}
			})
			status, _ := send(t, request(t, as, "GET", front, "/bucket/a//b", sigv4.UnsignedPayload, nil, "X-Amz-Checksum-Mode", "ENABLED"))
			if served := status == http.StatusOK; served != exact {
				t.Errorf("%s, %+v: a//b gets %d", f.name, f, status)
			}
			for _, r := range []*http.Request{
				request(t, as, "GET", front, "/bucket/a%5Cb", sigv4.UnsignedPayload, nil),
				request(t, as, "PUT", front, "/bucket/k", sigv4.UnsignedPayload, nil, "X-Amz-Copy-Source", "/bucket/a%5Cb"),
			} {
				status, _ := send(t, r)
				if served := status == http.StatusOK; served != (exact || f.name != "SeaweedFS" && compat.Product(f.name).HasKnownHazards()) {
					t.Errorf("%s, %+v: %s of a\\b gets %d", f.name, f, r.Method, status)
				}
			}
			if status, text := send(t, request(t, as, "GET", front, "/bucket/a", sigv4.UnsignedPayload, nil, "X-Amz-Checksum-Mode", "ENABLED")); status != http.StatusOK {
				t.Errorf("%s: %d %s", f.name, status, text)
			}
			last := behind.got[len(behind.got)-1]
			if passed := last.header.Get("X-Amz-Checksum-Mode") != ""; passed != checksums {
				t.Errorf("%s, %+v: x-amz-checksum-mode goes on: %v, want %v", f.name, f, passed, checksums)
			}
			if want := "server="; !strings.Contains(log.String(), want) || !strings.Contains(log.String(), f.name) || strings.Count(log.String(), want) != 1 {
				t.Errorf("the log says %q, want %s, once", log, f.name)
			}
		}
	}
}

// TestGatewayVerifiesChecksumsThatServerIgnores: whatever server it is, a wrong body leaves no object, and
// a right one arrives with sums that the server takes.
func TestGatewayVerifiesChecksumsThatServerIgnores(t *testing.T) {
	t.Parallel()
	as := user(t, "prover", everything)
	const text, sum = "hello world", "DUoRhQ=="
	hash := sigv4.HexBody([]byte(text))
	for _, row := range []struct {
		name, target, payload string
		fields                []string
		want                  string // error code
	}{
		{"a signed hash", "/bucket/k", hash, nil, ""},
		{"a wrong hash", "/bucket/k", sigv4.HexBody([]byte("other")), nil, "XAmzContentSHA256Mismatch"},
		{"a checksum", "/bucket/k", sigv4.UnsignedPayload, []string{"X-Amz-Checksum-Crc32", sum, "X-Amz-Sdk-Checksum-Algorithm", "CRC32"}, ""},
		{"a wrong checksum", "/bucket/k", sigv4.UnsignedPayload, []string{"X-Amz-Checksum-Crc32", "AAAAAA=="}, "BadDigest"},
		{"a checksum that is none", "/bucket/k", sigv4.UnsignedPayload, []string{"X-Amz-Checksum-Crc32", "!"}, "InvalidArgument"},
		{"a document", "/bucket?tagging", hash, []string{"X-Amz-Checksum-Crc32", sum, "X-Amz-Sdk-Checksum-Algorithm", "CRC32"}, ""},
		{"a document with a wrong checksum", "/bucket?tagging", sigv4.UnsignedPayload, []string{"X-Amz-Checksum-Crc32", "AAAAAA=="}, "BadDigest"},
		{"a document with a wrong MD5", "/bucket?tagging", sigv4.UnsignedPayload, []string{"Content-Md5", "AAAAAA=="}, "BadDigest"},
	} {
		var stored atomic.Bool
		front, _ := at(t, "own", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Method != http.MethodPut {
				return
			}
			body := new(bytes.Buffer)
			_, err := body.ReadFrom(r.Body)
			stored.Store(err == nil && body.String() == text)
			for name := range r.Header {
				if strings.Contains(name, "Checksum") {
					t.Errorf("%s: the server gets %s", row.name, name)
				}
			}
			if strings.Contains(row.target, "?") && r.Header.Get("Content-Md5") != "XrY7u+Ae7tCTyyK7j1rNww==" {
				t.Errorf("%s: the server gets the MD5 sum %q", row.name, r.Header.Get("Content-Md5"))
			}
		}), func(c *Config) { c.Supports = []string{"tags"} })
		status, answer := send(t, request(t, as, "PUT", front, row.target, row.payload, strings.NewReader(text), row.fields...))
		if stored := stored.Load(); stored != (row.want == "") || stored != (status == http.StatusOK) || !strings.Contains(answer, row.want) {
			t.Errorf("%s: %d %s, stored: %v; want %s", row.name, status, answer, stored, row.want)
		}
	}
}

// TestABrokenUploadLeavesNoObjectAtVersitygw, which takes whatever came before the connection broke for a whole body,
// unless framing or a sum tells it more.
func TestABrokenUploadLeavesNoObjectAtVersitygw(t *testing.T) {
	t.Parallel()
	as := user(t, "breaker", everything)
	text := strings.Repeat("x", 50_000)
	crc32 := sigv4.NewChecksum("x-amz-checksum-crc32")
	io.WriteString(crc32, text)
	kept := make(chan string, 1)
	front, _ := at(t, "versity", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Server", "VERSITYGW")
		if r.Method != http.MethodPut {
			return
		}
		body, _ := io.ReadAll(r.Body)
		text, sum := string(body), r.Header.Get("X-Amz-Content-Sha256")
		if sum == unsignedTrailer { // which older ones refuse without X-Amz-Trailer
			whole := false
			text, whole = strings.CutSuffix(text, "\r\n0\r\n"+r.Header.Get("X-Amz-Trailer")+":"+base64.StdEncoding.EncodeToString(crc32.Sum(nil))+"\r\n\r\n")
			_, text, _ = strings.Cut(text, "\r\n")
			if !whole {
				text = "nothing"
			}
		} else if len(sum) == 64 && sum != sigv4.HexBody(body) {
			text = "nothing"
		}
		if r.URL.RawQuery != "" {
			text += sum
		}
		kept <- text + r.Header.Get("Content-Encoding")
	}))
	const signed = "STREAMING-AWS4-HMAC-SHA256-PAYLOAD"
	if status, answer := send(t, request(t, as, "PUT", front, "/bucket/k?partNumber=1&uploadId=u", sigv4.UnsignedPayload, strings.NewReader(text))); status != 200 || <-kept != text+sigv4.UnsignedPayload {
		t.Errorf("a part, whose checksum the client would have to repeat: %d %s", status, answer)
	}
	for _, row := range []struct {
		name, payload, want string
		change              func(string) string
	}{
		{"a whole body", sigv4.UnsignedPayload, text, nil},
		{"one that breaks off", sigv4.UnsignedPayload, "nothing", func(s string) string { return s[:40_000] }},
		{"a signed hash", sigv4.HexBody([]byte(text)), text, nil},
		{"one that breaks off", sigv4.HexBody([]byte(text)), "nothing", func(s string) string { return s[:40_000] }},
		{"signed chunks", signed, text, nil},
		{"another byte in them", signed, "nothing", func(s string) string { return strings.Replace(s, "xx\r\n", "xy\r\n", 1) }},
	} {
		r := request(t, as, "PUT", front, "/bucket/k", row.payload, strings.NewReader(text), "X-Amz-Decoded-Content-Length", "50000")
		body := text
		if row.payload == signed {
			body = chunked(r, as, "", text)
		}
		r.ContentLength = int64(len(body))
		if row.change != nil {
			body = row.change(body)
		}
		r.Body = io.NopCloser(strings.NewReader(body))
		if answer, err := http.DefaultClient.Do(r); err == nil { // else the client has broken off
			answer.Body.Close()
		}
		if got := <-kept; got != row.want {
			t.Errorf("%s, %s: the server keeps %d bytes that begin with %.20q, want %.20q", row.name, row.payload, len(got), got, row.want)
		}
	}
}

// TestEveryServersRefusalOfTheGatewaysOwnKeyIsNamed in the log, and not shown to clients as theirs.
func TestEveryServersRefusalOfTheGatewaysOwnKeyIsNamed(t *testing.T) {
	t.Parallel()
	as := user(t, "blameless", everything)
	for _, row := range []struct{ name, code, message, check string }{
		{"a wrong key", "InvalidAccessKeyId", "The AWS Access Key Id you provided does not exist in our records.", "backend_key_file"},
		{"a wrong secret", "SignatureDoesNotMatch", "The request signature we calculated does not match.", "backend_key_file"},
		{"a wrong key at Garage", "AccessDenied", "Forbidden: No such key: GK0123", "backend_key_file"},
		{"a wrong secret at Garage", "AccessDenied", "Forbidden: Invalid signature", "backend_key_file"},
		{"a wrong region", "AuthorizationHeaderMalformed", "The authorization header is malformed; the region 'x' is wrong; expecting 'y'", "region"},
		{"a wrong region at versitygw", "SignatureDoesNotMatch", "Credential should be scoped to a valid Region, not x", "region"},
		{"a wrong region at R2", "InvalidRegionName", "The region name 'x' is not valid.", "region"},
		{"something else", "AccessDenied", "Access Denied.", ""},
	} {
		front, log := at(t, "own", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			w.WriteHeader(http.StatusForbidden)
			w.Write([]byte("<Error><Code>" + row.code + "</Code><Message>" + row.message + "</Message></Error>"))
		}))
		status, answer := send(t, request(t, as, "GET", front, "/bucket/k", sigv4.UnsignedPayload, nil))
		want, logged := http.StatusServiceUnavailable, strings.Contains(log.String(), "check="+row.check)
		if row.check == "" {
			want, logged = http.StatusForbidden, !strings.Contains(log.String(), "check=")
		}
		if status != want || !logged {
			t.Errorf("%s: %d %s, and the log says %s", row.name, status, answer, log)
		}
	}
}

// TestAPartIsCopiedFromTheObjectThatWasAuthorised: Ceph 16 reads "secret" where a part is to come from "%73ecret".
func TestAPartIsCopiedFromTheObjectThatWasAuthorised(t *testing.T) {
	t.Parallel()
	as := user(t, "copier-of-parts", everything)
	for _, f := range families {
		behind := &server{answer: func(w http.ResponseWriter, r *http.Request) { w.Header().Set(f.field, f.value) }}
		url, _ := at(t, f.host, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Header.Get("Authorization") == "" {
				http.Error(w, f.body, http.StatusForbidden)
				return
			}
			behind.ServeHTTP(w, r)
		}))
		for _, row := range []struct {
			target, source string
			fine           bool
		}{
			{"/bucket/copy?partNumber=1&uploadId=u", "bucket/%2573ecret", f.name != "Ceph" && compat.Product(f.name).HasKnownHazards()},
			{"/bucket/copy?partNumber=1&upload%49d=u", "bucket/100%25.txt", f.name != "Ceph" && compat.Product(f.name).HasKnownHazards()},
			{"/bucket/copy?partNumber=1&uploadId=u", "bucket/a%20b", true},
			{"/bucket/copy", "bucket/%2573ecret", true},
		} {
			status, text := send(t, request(t, as, "PUT", url, row.target, sigv4.UnsignedPayload, nil, "X-Amz-Copy-Source", row.source))
			if (status == 200) != row.fine || !row.fine && !strings.Contains(text, "percent sign") {
				t.Errorf("%s at %s: PUT %s from %s: %d %s", f.name, f.host, row.target, row.source, status, text)
			}
		}
	}
}
