package backends

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/bench/process"
	"github.com/doorward/doorward/e2e/stage"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/internal/wait"
	"github.com/doorward/doorward/middleware"
	"github.com/doorward/doorward/middleware/middlewaretest"
)

// startMiddleware serves gofakes3 with the middleware, beside `doorward dev`. The site's backend is gofakes3 without it.
func startMiddleware(t *testing.T) *site {
	objects := gofakes3.New(s3mem.New()).Server()
	direct := httptest.NewServer(objects)
	t.Cleanup(direct.Close)
	listener, url := middlewaretest.Listen(t)
	dev := process.StartDevFor(t, program(t, "doorward"), shortTempDir(t), "--s3-url", url)
	middlewaretest.Serve(t, &http.Server{Handler: objects}, listener, middleware.Config{Store: dev.Endpoint, Socket: dev.Frames})
	root := sigv4.Credentials{AccessKeyID: iam.AccessKeyID(dev.AccessKeyID), Secret: dev.SecretAccessKey}
	return &site{
		dev:     &stage.BuiltIn{Endpoint: dev.Endpoint, S3: url, Data: dev.Data, AccessKey: dev.AccessKeyID, SecretKey: dev.SecretAccessKey},
		gateway: endpoint{url, root}, backend: endpoint{direct.URL, root}, isBasic: true, lacksPartCopy: true,
	}
}

func TestTheMiddlewareConfinesGofakes3(t *testing.T) {
	tier.Long(t, tier.Servers)
	t.Parallel()
	testConfinement(t, startMiddleware(t))
}

// gofakes3 returns 404 for the uploads of a bucket that never had any.
func TestAQuotaCountsTheObjectsThatGofakes3AlreadyHas(t *testing.T) {
	t.Parallel()
	s := startMiddleware(t)
	s.gateway.do(t, request{method: "PUT", bucket: "docs"})
	s.backend.do(t, request{method: "PUT", bucket: "docs", key: "large", body: strings.Repeat("x", 1_500_000)})
	s.command(t, "bucket limit docs --storage 1MB")
	wait.Until(t, "the quota applies", func() bool {
		return s.gateway.try(t, request{method: "PUT", bucket: "docs", key: "small", body: "x"}).element("Code") == "QuotaExceeded"
	})
}

func TestTheMiddlewareIsAWholeGateway(t *testing.T) {
	t.Parallel()
	s := startMiddleware(t)
	testChecksums(t, s)
	testPreflights(t, s)
	s.gateway.do(t, request{method: "PUT", bucket: "docs"})
	s.gateway.do(t, request{method: "PUT", bucket: "docs", key: "a", body: "content"})
	await := func(line, want string) {
		wait.Until(t, "`doorward "+line+"` shows "+want, func() bool {
			out, _ := s.tryCommand(t, s.gateway.key, line)
			return strings.Contains(out, want)
		})
	}
	await("status", "backends.test")
	await("usage -o csv", "docs")
	s.wantFailure(t, s.gateway.key, "activity", "not logged")

	bob := s.createUser(t, "bob", `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["s3:*","doorward:CreateServiceAccount"],"Resource":"*"}]}`)
	link, err := s.tryCommand(t, bob.key, "link create s3://docs/a")
	must(t, err)
	address := strings.Fields(link[strings.Index(link, s.gateway.url):])[0]
	download, err := http.Get(address)
	must(t, err)
	defer download.Body.Close()
	if download.StatusCode != http.StatusOK || download.ContentLength != int64(len("content")) {
		t.Errorf("the link: %s with %v", download.Status, download.Header)
	}

	s.command(t, "bucket limit docs --storage 1KB")
	wait.Until(t, "the quota applies", func() bool {
		return bob.try(t, request{method: "PUT", bucket: "docs", key: "large", body: strings.Repeat("x", 2000)}).element("Code") == "QuotaExceeded"
	})
	s.command(t, "user limit bob --requests-per-second 1")
	statuses := make(chan int)
	const requests = 100
	for range requests {
		go func() { statuses <- bob.try(t, request{method: "HEAD", bucket: "docs", key: "a"}).status }()
	}
	throttled := 0
	for range requests {
		if <-statuses == http.StatusServiceUnavailable {
			throttled++
		}
	}
	if throttled == 0 {
		t.Error("the rate limit throttles no request")
	}
}
