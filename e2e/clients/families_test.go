package clients_test

import (
	"bytes"
	"context"
	"crypto/rand"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strconv"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/e2e/clients"
	front "github.com/doorward/doorward/gateway"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/tier"
)

// family is an S3 service or server that cannot run here. A versitygw plays it, behind what refuses
// the requests that the original refuses.
type family struct {
	name, host string
	server     string // header field Server
	refuses    func(*http.Request) bool
	// anonymous is the answer to a request without a signature.
	anonymous string
	// tagless says that it stores no tags, so that the gateway rejects them.
	tagless bool
}

// checksums reports whether a request has something of the checksums that SDKs send by default.
func checksums(r *http.Request) bool {
	for name := range r.Header {
		if strings.HasPrefix(name, "X-Amz-Checksum-") || name == "X-Amz-Sdk-Checksum-Algorithm" || name == "X-Amz-Trailer" {
			return true
		}
	}
	return strings.HasPrefix(r.Header.Get("X-Amz-Content-Sha256"), "STREAMING-")
}

var families = []family{
	{name: "aws", host: "s3.us-east-1.amazonaws.com", refuses: func(r *http.Request) bool { // an algorithm without a checksum
		return r.Header.Get("X-Amz-Sdk-Checksum-Algorithm") != "" && r.Header.Get("X-Amz-Trailer") == "" && !strings.Contains(strings.Join(names(r.Header), " "), "X-Amz-Checksum-")
	}},
	{name: "google", tagless: true, host: "storage.googleapis.com", refuses: func(r *http.Request) bool { // it changes Accept-Encoding before it proves the signature
		return checksums(r) || strings.Contains(r.Header.Get("Authorization"), "accept-encoding") || r.URL.Query().Has("x-id")
	}},
	{name: "backblaze", tagless: true, host: "s3.us-west-004.backblazeb2.com", refuses: checksums},
	{name: "r2", tagless: true, host: "0123.r2.cloudflarestorage.com", refuses: checksums},
	{name: "wasabi", host: "s3.wasabisys.com", refuses: checksums},
	{name: "ceph19", host: "rgw", server: "Ceph Object Gateway (squid)"},
	{name: "garage", tagless: true, host: "garage", refuses: checksums, anonymous: "Forbidden: Garage does not support anonymous access yet"},
	{name: "seaweedfs", host: "weed", server: "SeaweedFS 30GB 3.97"},
	{name: "minio2024", host: "minio", server: "MinIO", refuses: func(r *http.Request) bool { // it wants an MD5 sum
		return r.Method == http.MethodPost && r.URL.Query().Has("delete") && r.Header.Get("Content-Md5") == ""
	}},
}

func names(header http.Header) (all []string) {
	for name := range header {
		all = append(all, name)
	}
	return all
}

// play answers as the family does, with what the versitygw at an address has.
func (f family) play(address string) http.Handler {
	const s3 = "http://s3.amazonaws.com/doc/2006-03-01/"
	behind := httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			r.Out.URL.Scheme, r.Out.URL.Host, r.Out.Host = "http", address, r.In.Host // which is signed
		},
		ModifyResponse: func(r *http.Response) error {
			r.Header.Del("Server")
			if f.server != "" {
				r.Header.Set("Server", f.server)
			}
			if f.name != "google" || r.Request.URL.Path != "/" {
				return nil
			}
			text, err := io.ReadAll(r.Body)
			text = bytes.Replace(text, []byte(s3), []byte("http://doc.s3.amazonaws.com/2006-03-01"), 1)
			r.Body, r.ContentLength = io.NopCloser(bytes.NewReader(text)), int64(len(text))
			r.Header.Set("Content-Length", strconv.Itoa(len(text)))
			return err
		},
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case f.anonymous != "" && r.Header.Get("Authorization") == "":
			http.Error(w, "<Error><Code>AccessDenied</Code><Message>"+f.anonymous+"</Message></Error>", http.StatusForbidden)
		case f.refuses != nil && f.refuses(r):
			_, _ = io.Copy(io.Discard, r.Body)
			http.Error(w, "<Error><Code>InvalidArgument</Code><Message>not taken by "+f.name+"</Message></Error>", http.StatusBadRequest)
		default:
			behind.ServeHTTP(w, r)
		}
	})
}

// TestEveryFamilyOfServersTakesWhatClientsSend by default: lists, uploads, downloads, copies, parts and deletions.
func TestEveryFamilyOfServersTakesWhatClientsSend(t *testing.T) {
	tier.Long(t, tier.Clients)
	key := clients.Credential{AccessKey: "gateway", Secret: rand.Text()}
	for _, f := range families {
		t.Run(f.name, func(t *testing.T) {
			t.Parallel()
			behind := httptest.NewServer(f.play(strings.TrimPrefix(startVersitygw(t, key), "http://")))
			t.Cleanup(behind.Close)
			store, err := url.Parse(inside.IAM)
			if err != nil {
				t.Fatal(err)
			}
			transport := front.NewTransport()
			transport.DialContext = func(ctx context.Context, network, _ string) (net.Conn, error) {
				return new(net.Dialer).DialContext(ctx, network, behind.Listener.Addr().String())
			}
			t.Cleanup(transport.CloseIdleConnections)
			handler, err := front.New(front.Config{Sidecar: front.Inside{Authorizer: insideAuthorizer}, Store: store, Region: "us-east-1",
				Backend: &url.URL{Scheme: "http", Host: f.host}, Transport: transport,
				Key: sigv4.Credentials{AccessKeyID: iam.AccessKeyID(key.AccessKey), Secret: key.Secret}})
			if err != nil {
				t.Fatal(err)
			}
			entrance := httptest.NewServer(handler)
			t.Cleanup(entrance.Close)
			where := inside
			where.name, where.Dir, where.S3 = f.name, t.TempDir(), entrance.URL
			travel(t, where, server{files: true, turns: f.name == "seaweedfs", tags: !f.tagless, only: []string{"awscli", "boto3", "sdk"}})
		})
	}
}
