package quick

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"testing/fstest"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/bench"
	"github.com/doorward/doorward/bench/measure"
	"github.com/doorward/doorward/bench/workload"
	"github.com/doorward/doorward/gateway"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar"
)

// methods maps an HTTP method to an index in [sent].
var methods = map[string]int{http.MethodGet: 0, http.MethodPut: 3}

// content is the body of the object.
const content = "hello"

// plenty holds limits that are never reached.
var plenty = iam.Limits{Requests: 1 << 50, Upload: 1 << 50, Download: 1 << 50, Storage: 1 << 50}

// newGatewayWork returns an operation that passes a GET or PUT through a gateway to a stub server, without network connections.
// If its kind is limited, the caller's account has limits. If it is logged, the gateway also compresses and stores its access log.
// If it is routed, the bucket is at the second of two servers. A [gatewayFloor] only verifies one signature and creates another.
func newGatewayWork(method, kind string) (work measure.Work, end func() error, err error) {
	behind := &stubBackend{}
	settings := gateway.Config{Backend: &url.URL{Scheme: "http", Host: "127.0.0.1:9000"}, Transport: behind}
	g, as, end, err := newGateway(kind, settings)
	if err != nil {
		return work, end, err
	}
	signed, _, err := signClientRequest(methods[method], as)
	if err != nil {
		return work, end, err
	}
	signed.RequestURI, signed.RemoteAddr, signed.Body = signed.URL.RequestURI(), "10.20.30.40:5000", http.NoBody
	ask := func() error {
		in, out := *signed, statusRecorder{header: http.Header{}}
		if method == http.MethodPut {
			in.Body, in.ContentLength = io.NopCloser(strings.NewReader(content)), int64(len(content))
		}
		g.ServeHTTP(&out, &in)
		if out.status != http.StatusOK {
			return fmt.Errorf("the gateway answers %d: %s", out.status, out.text)
		}
		return nil
	}
	if err := ask(); err != nil {
		return work, end, err
	}
	work.Do = func(n int) {
		for range n {
			if err := ask(); err != nil {
				panic(err) // the same request has just succeeded
			}
		}
		if kind == "logged" {
			flushLog(g)
		}
	}
	if kind == gatewayFloor {
		sent := behind.last
		sent.URL.Path = sent.URL.Opaque // other requests have their path in Path
		verified, made := bench.Floor(signed), bench.Floor(sent)
		work.Do = func(n int) { verified.Do(n); made.Do(n) }
	}
	return work, end, nil
}

// newGateway returns a gateway of a kind for the S3 server in settings, and the access key of a caller.
func newGateway(kind string, settings gateway.Config) (g *gateway.Gateway, as sigv4.Credentials, end func() error, err error) {
	config := workload.Config{Seed: 1, Keys: 1, Statements: []int{10}}
	config.Buckets = []iam.Bucket{{Name: "project-00000", Account: iam.FirstAccount}}
	switch kind {
	case "limited":
		config.Limits = plenty
	case "routed":
		config.Backends, config.Buckets[0].Backend = &iam.Backends{Names: []string{iam.MainBackend, "second"}}, "second"
	}
	p, host, err := bench.Inhabit(context.Background(), config)
	if err != nil {
		return nil, as, nil, err
	}
	settings.Sidecar, settings.Region = gateway.Inside{Authorizer: host.Authorizer}, workload.Region
	settings.Key = sigv4.Credentials{AccessKeyID: "backend", Secret: bench.Secret}
	switch kind {
	case "routed":
		second := settings
		second.Name, settings.Transport = "second", http.NewFileTransportFS(fstest.MapFS{}) // the first server has no objects
		settings.MoreBackends = []gateway.Config{second}
	case "logged":
		settings.Sidecar, settings.AccessLog.Bucket = loggingSidecar{settings.Sidecar}, v1.AccessLogBucket
	}
	g, err = gateway.New(settings)
	return g, sigv4.Credentials{AccessKeyID: p.Key(0), Secret: p.Secret(p.Key(0))}, host.Close, err
}

func flushLog(g *gateway.Gateway) {
	if err := g.AccessLog().Flush(context.Background()); err != nil || !g.AccessLog().IsOwnBucket(v1.AccessLogBucket) {
		panic(fmt.Sprint("the access log is not written: ", err))
	}
}

// loggingSidecar reports that the access log is enabled.
type loggingSidecar struct{ gateway.Sidecar }

func (s loggingSidecar) AuthorizeObjects(ctx context.Context, q *sidecar.Request, d *sidecar.Decision, each func(*sidecar.Decision)) {
	s.Sidecar.AuthorizeObjects(ctx, q, d, each)
	if q.Method == http.MethodOptions && d.Bucket == v1.AccessLogBucket {
		d.BucketAccount = v1.AccessLogAccounts + "0"
	}
}

// answering is a stub S3 server that responds as soon as it has read the request.
type stubBackend struct{ last *http.Request }

func (a *stubBackend) RoundTrip(r *http.Request) (*http.Response, error) {
	a.last = r
	if strings.HasPrefix(r.URL.RawQuery, "list-type=") {
		return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader("<ListBucketResult/>"))}, nil
	}
	if r.Body != nil {
		if _, err := io.Copy(io.Discard, r.Body); err != nil {
			return nil, err
		}
	}
	return &http.Response{
		StatusCode: http.StatusOK, Header: http.Header{"Server": {"VERSITYGW"}, "Etag": {`"a"`}}, Body: io.NopCloser(strings.NewReader(content)), ContentLength: int64(len(content)),
	}, nil
}

// silent is a ResponseWriter that retains only the status, and the body of an error.
type statusRecorder struct {
	header http.Header
	status int
	text   []byte // of an error
}

func (s *statusRecorder) Header() http.Header    { return s.header }
func (s *statusRecorder) WriteHeader(status int) { s.status = status }
func (s *statusRecorder) Write(b []byte) (int, error) {
	if s.status != http.StatusOK {
		s.text = append(s.text, b...)
	}
	return len(b), nil
}
