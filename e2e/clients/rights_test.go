package clients_test

import (
	"crypto/rand"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/e2e/clients"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/wait"
)

// gatewaysOwn are the header fields that the gateway itself writes, or its HTTP client.
var gatewaysOwn = []string{"Authorization", "Content-Length", "X-Amz-Content-Sha256", "X-Amz-Copy-Source", "X-Amz-Date", "X-Amz-Decoded-Content-Length", "X-Amz-Trailer",
	"X-Auth-Principal", "X-Forwarded-For"}

// healthHeader marks the gateway's own query for the conditions of the file server, which it cannot tell from versitygw.
const healthHeader = "X-Amz-Doorward-Health"

// sizeParameter marks the gateway's own query for the size of a bucket at Ceph.
const sizeParameter = "read-stats"

// watched returns the address of a server behind which each request is held against the table of
// what S3 has. Closed are the names at which the server has its administration. wasPolled reports whether
// the gateway has sent one of these periodic queries.
func watched(t *testing.T, server string, closed ...string) (address string, wasPolled func() bool) {
	var polled atomic.Bool
	at, err := url.Parse(server)
	if err != nil {
		t.Fatal(err)
	}
	proxy := &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		target, query, _ := strings.Cut(r.In.RequestURI, "?")
		r.Out.URL = &url.URL{Scheme: at.Scheme, Host: at.Host, Opaque: target, RawQuery: query}
		r.Out.Host = r.In.Host // which is signed
	}}
	watch := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		name, _, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
		if r.Header["X-Auth-Principal"] != nil && slices.Contains(closed, name) { // the gateway itself may look whether it is there
			t.Errorf("%s %s: somebody reached the administration of the server", r.Method, r.RequestURI)
		}
		isForClient := r.Header["X-Forwarded-For"] != nil
		isPoll := !isForClient && (r.Header[healthHeader] != nil || r.URL.Query().Has(sizeParameter))
		if isPoll {
			defer polled.Store(true)
		}
		for name := range r.Header {
			if !s3.SendsHeader(name) && !slices.Contains(gatewaysOwn, name) && !(isPoll && name == healthHeader) {
				t.Errorf("%s %s: the server gets the header field %s", r.Method, r.RequestURI, name)
			}
		}
		for name := range r.URL.Query() {
			if !s3.SendsParameter(name) && !(isPoll && name == sizeParameter) {
				t.Errorf("%s %s: the server gets the parameter %s", r.Method, r.RequestURI, name)
			}
		}
		proxy.ServeHTTP(w, r)
	}))
	t.Cleanup(watch.Close)
	return watch.URL, polled.Load
}

// TestTheServersKeyServesNothingButS3: the gateway signs with a key that may do everything at a real
// S3 server, and its clients must not get any of that.
func TestTheServersKeyServesNothingButS3(t *testing.T) {
	key := clients.Credential{AccessKey: "gateway", Secret: rand.Text()}
	as := sigv4.Credentials{AccessKeyID: iam.AccessKeyID(inside.root.AccessKey), Secret: inside.root.Secret}
	for _, behind := range []struct {
		name   string
		closed []string
		start  func(*testing.T, clients.Credential) string
		flags  []string
	}{
		{"radosgw", []string{"admin"}, startAdministeredCeph, []string{"--exact-keys", "--trailing-checksums=false"}},
		{"versitygw", nil, startVersitygw, nil},
		{"minio", []string{"minio"}, startMinIO, nil},
	} {
		t.Run(behind.name, func(t *testing.T) {
			t.Parallel()
			where := inside
			where.name, where.Dir = behind.name, t.TempDir()
			server, wasPolled := watched(t, behind.start(t, key), behind.closed...)
			where.S3 = startGateway(t, server, key, behind.flags...)
			bucket := "rights-" + behind.name
			put(t, where, as, "/"+bucket, "", http.StatusOK)

			for _, name := range []string{"admin", "rustfs", "minio"} {
				if slices.Contains(behind.closed, name) {
					for _, target := range []string{"/metadata/user", "/user?uid=gateway", "/kms/v1/status", "/v2/metrics/cluster", ""} {
						if status, text := send(t, where, as, http.MethodGet, "/"+name+target, ""); status < 400 || code(text) == "" && status != http.StatusNotImplemented || strings.Contains(text, key.Secret) {
							t.Errorf("GET /%s%s: %d %s", name, target, status, text)
						}
					}
					continue
				}
				put(t, where, as, "/"+name, "", http.StatusOK)
				for _, object := range []string{"/health/live", "/admin/report.pdf", "/metadata/user"} { // Nothing is lost.
					put(t, where, as, "/"+name+object, "content", http.StatusOK)
					if status, text := send(t, where, as, http.MethodGet, "/"+name+object, ""); status != http.StatusOK || text != "content" {
						t.Errorf("GET /%s%s: %d %s", name, object, status, text)
					}
				}
			}

			if behind.name != "minio" {
				wait.Until(t, "the gateway queries the server's conditions or a bucket's size", wasPolled)
			}
			send(t, where, as, http.MethodHead, "/"+bucket+"?"+sizeParameter+"=true", "") // the server must not get a client's parameter
			put(t, where, as, "/"+bucket+"/kept", "content", http.StatusOK, healthHeader, "true")
			put(t, where, as, "/"+bucket+"/a.tar", "no archive", http.StatusBadRequest, "X-Amz-Meta-Snowball-Auto-Extract", "true")
			for _, size := range []int{1, 100_000, 5_000_000} { // A server may refuse them before it has read them.
				put(t, where, as, "/"+bucket+"/cold", strings.Repeat("x", size), 0, "X-Amz-Storage-Class", "NO-SUCH-CLASS", "Expect", "100-continue")
				for range 3 {
					if status, text := send(t, where, as, http.MethodGet, "/"+bucket+"/kept", ""); status != http.StatusOK || text != "content" {
						t.Errorf("after an upload of %d bytes that was refused: %d %s", size, status, text)
					}
				}
			}
			t.Run("parts of objects", func(t *testing.T) { copiesWhatIsNamed(t, where, as, bucket) })
			t.Run("public access", func(t *testing.T) { publicAsItsOwnerSays(t, where, as, bucket) })
			if behind.name != "versitygw" { // which has locks only where the file system does
				t.Run("locked versions", func(t *testing.T) { keepsLocked(t, where, as, bucket+"-locked") })
			}
		})
	}
}

// publicAsItsOwnerSays has strangers read an object under a policy for everybody, with and without a block.
func publicAsItsOwnerSays(t *testing.T, where theatre, as sigv4.Credentials, bucket string) {
	const block = "<PublicAccessBlockConfiguration><BlockPublicAcls>true</BlockPublicAcls><IgnorePublicAcls>true</IgnorePublicAcls>" +
		"<BlockPublicPolicy>%s</BlockPublicPolicy><RestrictPublicBuckets>true</RestrictPublicBuckets></PublicAccessBlockConfiguration>"
	policy := `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::` + bucket + `/*"}]}`
	for _, step := range []struct {
		method, target, body string
		status, stranger     int
	}{
		{http.MethodPut, "?publicAccessBlock", fmt.Sprintf(block, "true"), http.StatusOK, http.StatusForbidden},
		{http.MethodPut, "?policy", policy, http.StatusForbidden, http.StatusForbidden},
		{http.MethodDelete, "?publicAccessBlock", "", http.StatusNoContent, http.StatusForbidden},
		{http.MethodPut, "?policy", policy, http.StatusNoContent, http.StatusOK},
		{http.MethodPut, "?publicAccessBlock", fmt.Sprintf(block, "false"), http.StatusOK, http.StatusForbidden},
	} {
		if answer, text := sendWith(t, where, as, step.method, "/"+bucket+step.target, step.body); answer.StatusCode != step.status {
			t.Fatalf("%s %s: %d %s, want %d", step.method, step.target, answer.StatusCode, text, step.status)
		}
		stranger, err := http.Get(where.S3 + "/" + bucket + "/kept")
		if err != nil {
			t.Fatal(err)
		}
		stranger.Body.Close()
		if stranger.StatusCode != step.stranger {
			t.Errorf("after %s %s a stranger gets %d, want %d", step.method, step.target, stranger.StatusCode, step.stranger)
		}
		if step.stranger == http.StatusOK {
			if _, text := send(t, where, as, http.MethodGet, "/"+bucket+"?policyStatus", ""); !strings.Contains(text, "<IsPublic>true</IsPublic>") {
				t.Errorf("the status of a public policy is %s", text)
			}
		}
	}
}

// copiesWhatIsNamed makes an object of a part that is copied from another, whose key some servers take for that of a
// third, and some for none, which ends them.
func copiesWhatIsNamed(t *testing.T, where theatre, as sigv4.Credentials, bucket string) {
	for key, content := range map[string]string{"secret": "secret", "%2573ecret": "open", "100%25.txt": "open"} {
		put(t, where, as, "/"+bucket+"/"+key, content, http.StatusOK)
	}
	for _, key := range []string{"%2573ecret", "100%25.txt"} {
		_, text := send(t, where, as, http.MethodPost, "/"+bucket+"/copy?uploads=", "")
		_, id, _ := strings.Cut(text, "<UploadId>")
		id, _, _ = strings.Cut(id, "</UploadId>")
		upload := "/" + bucket + "/copy?uploadId=" + url.QueryEscape(id)
		answer, text := sendWith(t, where, as, http.MethodPut, upload+"&partNumber=1", "", "X-Amz-Copy-Source", bucket+"/"+key)
		if answer.StatusCode == http.StatusBadRequest && strings.Contains(text, "percent sign") {
			continue
		}
		_, etag, _ := strings.Cut(text, "<ETag>")
		etag, _, _ = strings.Cut(etag, "</ETag>")
		send(t, where, as, http.MethodPost, upload, "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>"+etag+"</ETag></Part></CompleteMultipartUpload>")
		if status, content := send(t, where, as, http.MethodGet, "/"+bucket+"/copy", ""); status != http.StatusOK || content != "open" {
			t.Errorf("a copy of %s: %d %s; the part: %d %s", key, status, content, answer.StatusCode, text)
		}
	}
}

// keepsLocked deletes a version under legal hold as a replicating server would.
func keepsLocked(t *testing.T, where theatre, as sigv4.Credentials, bucket string) {
	put(t, where, as, "/"+bucket, "", http.StatusOK, "X-Amz-Bucket-Object-Lock-Enabled", "true")
	version := put(t, where, as, "/"+bucket+"/evidence", "content", http.StatusOK, "X-Amz-Object-Lock-Legal-Hold", "ON").Get("X-Amz-Version-Id")
	target := "/" + bucket + "/evidence?versionId=" + version
	if answer, text := sendWith(t, where, as, http.MethodDelete, target, "", "X-Amz-Replication-Status", "REPLICA"); answer.StatusCode < 400 {
		t.Errorf("DELETE %s: %d %s", target, answer.StatusCode, text)
	}
	if status, text := send(t, where, as, http.MethodGet, target, ""); status != http.StatusOK || text != "content" {
		t.Errorf("GET %s: %d %s", target, status, text)
	}
}

// startAdministeredCeph starts a radosgw with its administration, which the key opens.
func startAdministeredCeph(t *testing.T, key clients.Credential) string {
	ceph := startCeph(t, "rgw enable apis = s3, admin")
	if err := ceph.AddKey(t.Context(), "gateway", key.AccessKey, key.Secret, "--caps", "users=*;metadata=*;buckets=*"); err != nil {
		t.Fatal(err)
	}
	return ceph.URL
}

// put sends a signed PUT with further header fields; the status 0 is any.
func put(t *testing.T, where theatre, as sigv4.Credentials, target, body string, want int, fields ...string) http.Header {
	t.Helper()
	answer, text := sendWith(t, where, as, http.MethodPut, target, body, fields...)
	if want != 0 && answer.StatusCode != want {
		t.Fatalf("PUT %s with %s: %d %s, want %d", target, fields, answer.StatusCode, text, want)
	}
	return answer.Header
}
