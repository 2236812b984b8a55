package gateway

import (
	"bufio"
	"bytes"
	"context"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/gateway/confine"
	"github.com/doorward/doorward/sidecar"
)

// lenient allows all that can be mapped, so that everything which could pass does.
type lenient struct {
	Sidecar
	mapper *s3.Mapper
}

func (l lenient) AuthorizeObjects(_ context.Context, q *sidecar.Request, d *sidecar.Decision, each func(*sidecar.Decision)) {
	var found s3.Result
	err := l.mapper.Map(&s3.Request{Method: q.Method, Target: q.Target, Headers: q.Headers, SourceRewritten: q.SourceRewritten, QueryFiltered: q.QueryFiltered}, &found)
	*d = sidecar.Decision{Refusal: newS3Error(sigv4.InvalidRequest, http.StatusBadRequest, "")}
	if err == nil && len(found.Needs) > 0 {
		*d = sidecar.Decision{Effect: authz.Allow, Bucket: found.Bucket, Key: found.Key}
		if found.Source() != nil {
			d.CopySource = found.Source().CopySource()
		}
	}
	each(d)
}

// wire keeps what goes to the server, as the server reads it.
type wire struct{ got *http.Request }

func (w *wire) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Header["User-Agent"] == nil { // the gateway asks on its own behalf where the administration is
		return &http.Response{StatusCode: http.StatusOK, Body: http.NoBody}, nil
	}
	var text bytes.Buffer
	if err := r.Write(&text); err != nil {
		return nil, err
	}
	var err error
	if w.got, err = http.ReadRequest(bufio.NewReader(&text)); err != nil {
		return nil, err
	}
	return &http.Response{StatusCode: http.StatusOK, Body: http.NoBody}, nil
}

// gatewaysOwn are the fields that the gateway itself writes into a request.
var gatewaysOwn = map[string]bool{
	"Authorization": true, "Content-Length": true, "X-Amz-Content-Sha256": true, "X-Amz-Copy-Source": true, "X-Amz-Date": true,
	"X-Auth-Principal": true, "X-Forwarded-For": true,
}

// FuzzTheServerReadsWhatWasDecided sends any target, host and header field.
func FuzzTheServerReadsWhatWasDecided(f *testing.F) {
	for _, target := range []string{"/bucket/a//b/../c", "/bucket/%2e%2e%2Fa+b%20?versionId=1&x-id=GetObject", "/?list-type=2", "/b%75cket?prefix=a;b&uploads",
		"/bucket/k?X-Amz-Copy-Source=a%2Fb&X-Amz-Signature=1", "//bucket/k", "http://other/bucket/k", "*", "/bucket/\x01"} {
		f.Add("GET", target, "bucket.s3.example.org", "X-Amz-Copy-Source", "/b/a%2Bb?versionId=1")
	}
	f.Add("PUT", "/k", "s3.example.org:80", "x_auth-principal", "root")
	f.Add("GET", "/admin/v3/export-iam", "minio.s3.example.org", "X-Minio-Source-Mtime", "2020")
	f.Add("DELETE", "/bucket/k?versionId=1&X-Amz-Replication-Status=REPLICA", "s3.example.org", "X-Amz-Replication-Status", "REPLICA")
	f.Add("GET", "/bucket/k?rgwx-op-mask1=2&_=1&v=2&X-Amz-Meta-Snowball-Auto-Extract=true", "s3.example.org", "X-Amz-Meta-Snowball-Auto-Extract", "true")
	f.Add("GET", "/bucket/k?ref=y;acl&a%2Bb=1&a%3Dcl=&usage&partNumber=1", "s3.example.org", "Range", "bytes=0-1")
	mapper, err := s3.New(s3.Config{Endpoints: []string{"s3.example.org"}, OtherHosts: true})
	if err != nil {
		f.Fatal(err)
	}
	backend := &url.URL{Scheme: "http", Host: "server:9000"}
	f.Fuzz(func(t *testing.T, method, target, host, name, value string) {
		in, err := http.ReadRequest(bufio.NewReader(strings.NewReader(method + " " + target + " HTTP/1.1\r\nHost: " + host + "\r\n" + name + ": " + value + "\r\n\r\n")))
		if err != nil || isStoreRequest(in) {
			return
		}
		behind, told := &wire{}, Record{}
		g, err := New(Config{Sidecar: lenient{mapper: mapper}, Backend: backend, Key: sigv4.Credentials{AccessKeyID: "k", Secret: "s"}, Region: "r",
			Transport: behind, Observe: func(r *Record) { told = *r }})
		if err != nil {
			t.Fatal(err)
		}
		g.first.detected.Store(&dialect{Dialect: confine.Dialect{ExactKeys: true}, verifiesPayload: true})
		g.ServeHTTP(httptest.NewRecorder(), in)
		if behind.got == nil {
			return
		}
		want := "/" + told.Bucket
		if told.Key != "" {
			want += "/" + told.Key
		}
		if strings.HasPrefix(want+"/", "/minio/") || strings.HasPrefix(want+"/", "/rustfs/") || strings.HasPrefix(want+"/", "/admin/") {
			t.Errorf("%s %s reached the administration of the server", method, want)
		}
		if got := behind.got.URL.Path; got != want || behind.got.Host != backend.Host || behind.got.Method != method {
			t.Errorf("decided about %q, the server reads %s %q at %s", want, behind.got.Method, got, behind.got.Host)
		}
		for name := range behind.got.Header {
			if !s3.SendsHeader(name) && !gatewaysOwn[name] {
				t.Errorf("the server gets %s", name)
			}
		}
		for name := range behind.got.URL.Query() {
			if !s3.SendsParameter(name) {
				t.Errorf("the server gets the parameter %q", name)
			}
		}
		if behind.got.Header.Get("X-Auth-Principal") != "" {
			t.Error("the client said who asks")
		}
	})
}
