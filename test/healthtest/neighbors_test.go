//go:build linux

package healthtest

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/doorward/doorward/api/ldap"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/service"
)

// Real servers cannot run in virtual time. Package e2e has the tests with real S3 servers and directories.

const serverKey = "gateway-key"

// s3Server has empty buckets, and accepts every write.
type s3Server struct {
	site    *site
	address string
	part    *service.Part

	mu        sync.Mutex
	buckets   []string
	intercept func(http.ResponseWriter, *http.Request) (isDone bool)
}

func (s *site) newS3Server(host string, buckets ...string) *s3Server {
	server := &s3Server{site: s, address: host + ":7070", buckets: buckets}
	server.start()
	s.servers = append(s.servers, server)
	return server
}

func (b *s3Server) start() { b.part = b.site.serveHTTP(b, b.site.listen(b.address)) }

func (b *s3Server) stop() { _ = b.part.Stop() } // a request may outlast the drain

func (b *s3Server) setBuckets(names ...string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.buckets = names
}

// misbehave lets intercept see each request first, until the result is called.
func (b *s3Server) misbehave(intercept func(http.ResponseWriter, *http.Request) bool) (fix func()) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.intercept = intercept
	return func() { b.misbehave(nil) }
}

// reject responds with an error to the requests that match.
func (b *s3Server) reject(status int, code string, matches func(*http.Request) bool) (fix func()) {
	return b.misbehave(func(w http.ResponseWriter, r *http.Request) bool {
		if !matches(r) {
			return false
		}
		w.WriteHeader(status)
		fmt.Fprintf(w, "<Error><Code>%s</Code></Error>", code)
		return true
	})
}

func (b *s3Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	_, _ = io.Copy(io.Discard, r.Body)
	b.mu.Lock()
	buckets, intercept := slices.Clone(b.buckets), b.intercept
	b.mu.Unlock()
	_, key, _ := strings.Cut(r.URL.Path[1:], "/")
	switch query := r.URL.Query(); {
	case intercept != nil && intercept(w, r), r.Method != "GET":
	case r.URL.Path == "/":
		fmt.Fprint(w, "<ListAllMyBucketsResult><Buckets>")
		for _, name := range buckets {
			fmt.Fprintf(w, "<Bucket><Name>%s</Name><CreationDate>1999-01-01T00:00:00Z</CreationDate></Bucket>", name)
		}
		fmt.Fprint(w, "</Buckets></ListAllMyBucketsResult>")
	case key != "":
		fmt.Fprint(w, "contents")
	case query.Has("uploads"):
		fmt.Fprint(w, "<ListMultipartUploadsResult/>")
	case query.Has("versions"):
		fmt.Fprint(w, "<ListVersionsResult/>")
	case query.Has("versioning"):
		fmt.Fprint(w, "<VersioningConfiguration/>")
	default:
		fmt.Fprint(w, "<ListBucketResult/>")
	}
}

// directory is an LDAP directory that has every name.
type directory struct {
	checks  atomic.Int64
	failure atomic.Pointer[error]
	missing atomic.Pointer[[]string] // DNs that policies are mapped to

	isEmpty, isReloaded, isHardened atomic.Bool
}

func (d *directory) err() error {
	if err := d.failure.Load(); err != nil {
		return *err
	}
	return nil
}

func (d *directory) Authenticate(ctx context.Context, name, _ string) (ldap.Person, error) {
	return d.Find(ctx, name)
}

func (d *directory) Find(_ context.Context, name string) (ldap.Person, error) {
	if d.isEmpty.Load() {
		return ldap.Person{}, ldap.ErrRefused
	}
	id := fmt.Sprint(name, d.isReloaded.Load())
	unreadable := ""
	if d.isHardened.Load() {
		unreadable = ldap.ControlAttribute
	}
	return ldap.Person{
		DN: "uid=" + name + ",dc=example", Name: name, Policies: []string{"AmazonS3FullAccess"}, UUID: id, IDs: []string{id}, Unreadable: unreadable,
	}, d.err()
}

func (d *directory) Check(context.Context, ...string) (missing []string, err error) {
	d.checks.Add(1)
	if names := d.missing.Load(); names != nil {
		missing = *names
	}
	return missing, d.err()
}

func (d *directory) Locate(_ context.Context, dn, uuid string) (ldap.Entry, error) {
	return ldap.Entry{DN: dn, UUID: uuid}, d.err()
}

func (*directory) HidesMembers(context.Context, string, string) (bool, error) { return false, nil }

func (*directory) Mapping() map[string][]string { return nil }

func (*directory) POSIXSource() *iam.POSIXSource { return nil }
