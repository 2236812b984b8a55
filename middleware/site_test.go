package middleware

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/service"
	_ "github.com/doorward/doorward/internal/testtransport"
	"github.com/doorward/doorward/sidecar"
	"github.com/doorward/doorward/sidecar/daemon"
	"github.com/doorward/doorward/store"
	"github.com/doorward/doorward/store/storetest"
)

func init() { slog.SetDefault(slog.New(slog.DiscardHandler)) }

// memory is a naive S3 server: it ignores the subresources that it lacks, and calls itself AmazonS3. e2e runs gofakes3 instead.
type memory struct {
	mu       sync.Mutex
	contents map[string]string // by BUCKET/KEY; a bucket is BUCKET/
	tags     map[string]string
	writes   []received
}

// received is a PUT, POST or DELETE, as far as the handler could read it.
type received struct {
	*http.Request
	body   string
	err    error
	caller Caller
}

func (m *memory) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	m.mu.Lock()
	defer m.mu.Unlock()
	w.Header().Set("Server", "AmazonS3")
	bucket, key, _ := strings.Cut(r.URL.Path[1:], "/")
	name := bucket + "/" + key
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		caller, _ := CallerFrom(r.Context())
		m.writes = append(m.writes, received{r, string(body), err, caller})
	}
	content, exists := m.contents[name]
	switch {
	case err != nil: // it reports success nevertheless
	case bucket == "":
		m.list(w, "ListAllMyBucketsResult", "", "<Buckets>", "</Buckets>")
	case r.Method == http.MethodPut && r.Header.Get("X-Amz-Copy-Source") != "":
		m.contents[name] = m.contents[r.Header.Get("X-Amz-Copy-Source")]
	case r.Method == http.MethodPut:
		m.contents[name], m.tags[name] = string(body), r.Header.Get("X-Amz-Tagging")
	case r.Method == http.MethodDelete:
		delete(m.contents, name)
		w.WriteHeader(http.StatusNoContent)
	case r.Method == http.MethodPost:
		for _, rest := range strings.Split(string(body), "<Key>")[1:] {
			delete(m.contents, name+rest[:strings.IndexByte(rest, '<')])
		}
		io.WriteString(w, "<DeleteResult></DeleteResult>")
	case !exists:
		http.Error(w, "<Error><Code>NoSuchKey</Code></Error>", http.StatusNotFound)
	case r.URL.Query().Has("uploads"):
		io.WriteString(w, "<ListMultipartUploadsResult/>")
	case key == "":
		m.list(w, "ListBucketResult", name, "", "")
	case r.URL.Query().Has("tagging") && m.tags[name] == "":
		io.WriteString(w, "<Tagging><TagSet/></Tagging>")
	case r.URL.Query().Has("tagging"):
		tag, value, _ := strings.Cut(m.tags[name], "=")
		fmt.Fprintf(w, "<Tagging><TagSet><Tag><Key>%s</Key><Value>%s</Value></Tag></TagSet></Tagging>", tag, value)
	default:
		io.WriteString(w, content)
	}
}

func (m *memory) list(w io.Writer, root, bucket, opening, closing string) {
	fmt.Fprintf(w, "<%s>%s", root, opening)
	for _, name := range slices.Sorted(maps.Keys(m.contents)) {
		key, isInside := strings.CutPrefix(name, bucket)
		if bucket == "" && strings.HasSuffix(name, "/") {
			fmt.Fprintf(w, "<Bucket><Name>%s</Name><CreationDate>2020-01-01T00:00:00Z</CreationDate></Bucket>", strings.TrimSuffix(name, "/"))
		} else if bucket != "" && isInside && key != "" {
			fmt.Fprintf(w, "<Contents><Key>%s</Key><Size>%d</Size></Contents>", key, len(m.contents[name]))
		}
	}
	fmt.Fprintf(w, "%s</%s>", closing, root)
}

func (m *memory) content(name string) string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.contents[name]
}

func (m *memory) lastWrite() received {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.writes[len(m.writes)-1]
}

// site is a store and a server with the middleware. It has the bucket docs.
type site struct {
	*storetest.Store
	t          *testing.T
	objects    *memory
	config     Config
	authorizer *sidecar.Authorizer
	sidecar    *service.Part // nil if the authorizer is embedded
	url        string
	ctx        context.Context // of each middleware
	cancel     context.CancelFunc
}

// forEachDecider runs a test with the sidecar's socket, and with an embedded authorizer.
func forEachDecider(t *testing.T, test func(*testing.T, *site), supports ...string) {
	t.Parallel()
	for name, isEmbedded := range map[string]bool{"socket": false, "embedded": true} {
		t.Run(name, func(t *testing.T) { test(t, startSite(t, isEmbedded, supports...)) })
	}
}

func startSite(t *testing.T, isEmbedded bool, supports ...string) *site {
	s := &site{t: t, objects: &memory{contents: map[string]string{}, tags: map[string]string{}}}
	s.ctx, s.cancel = context.WithCancel(t.Context())
	s.Store = storetest.New(t, storetest.Config{API: store.Clients{Endpoints: []string{"s3.example.org"}, S3: "http://s3.example.org"}})
	settings := sidecar.DefaultConfig()
	settings.Endpoints, settings.Regions = []string{"s3.example.org", "127.0.0.1"}, []string{"garage"}
	var err error
	s.authorizer, err = s.StartSidecar(settings)
	must(t, err)
	s.config = Config{Store: s.URL, Authorizer: s.authorizer, Supports: supports}
	if !isEmbedded {
		s.config.Authorizer, s.config.Socket = nil, filepath.Join(t.TempDir(), "s")
		s.startSocket()
	}
	s.url = s.serve(s.objects).URL
	s.expect(s.newRequest(s.Root, "PUT /docs", ""), http.StatusOK)
	return s
}

func (s *site) startSocket() {
	listener, err := sidecar.Socket{Path: s.config.Socket, Group: -1}.Listen()
	must(s.t, err)
	part := daemon.Sockets{Frames: listener, Server: sidecar.DefaultServerConfig(), Log: slog.New(slog.DiscardHandler)}.Open(s.authorizer)
	s.t.Cleanup(func() { _ = part.Stop() })
	s.sidecar = part
}

// wrap puts the middleware in front of a handler.
func (s *site) wrap(next http.Handler) http.Handler {
	h, err := newHandler(next, s.config)
	must(s.t, err)
	go h.run(s.ctx)
	return h
}

func (s *site) serve(next http.Handler) *httptest.Server {
	server := httptest.NewServer(s.wrap(next))
	s.t.Cleanup(server.Close)
	return server
}

// serveObjectsWith replaces the handler for the keys of the bucket docs.
func (s *site) serveObjectsWith(handle http.HandlerFunc) {
	s.url = s.serve(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, "/docs/") {
			handle(w, r)
		} else {
			s.objects.ServeHTTP(w, r)
		}
	})).URL
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// createUser returns the key of a user whose policy has these statements.
func (s *site) createUser(admin *client.Client, user v1.NewUser, statements string) sigv4.Credentials {
	_, _, err := client.Do(s.t.Context(), admin, v1.CreateUser, v1.NewUserWith{NewUser: user})
	must(s.t, err)
	_, err = admin.PutInline(s.t.Context(), client.UserNamed(user.Name), "own", `{"Version":"2012-10-17","Statement":[`+statements+`]}`)
	must(s.t, err)
	key, _, err := admin.CreateAccessKey(s.t.Context(), user.Name)
	must(s.t, err)
	return sigv4.Credentials{AccessKeyID: key.ID, Secret: key.Secret}
}

const allowAll = `{"Effect":"Allow","Action":"s3:*","Resource":"*"}`

// newRequest returns a request for a line such as "PUT /docs/a". The header X-Amz-Content-Sha256 replaces the body's hash.
func (s *site) newRequest(as sigv4.Credentials, line, body string, header ...string) *http.Request {
	method, target, _ := strings.Cut(line, " ")
	r, err := http.NewRequest(method, s.url, strings.NewReader(body))
	must(s.t, err)
	r.URL.Opaque, r.URL.RawQuery, _ = strings.Cut(target, "?")
	r.Header.Set("X-Amz-Content-Sha256", sigv4.HexBody([]byte(body)))
	for pair := range slices.Chunk(header, 2) {
		r.Header.Set(pair[0], pair[1])
	}
	if host := r.Header.Get("Host"); host != "" {
		r.Host = host
		r.Header.Del("Host")
	}
	if as.AccessKeyID != "" {
		must(s.t, sigv4.Sign(r, as, "us-east-1", sigv4.S3, r.Header.Get("X-Amz-Content-Sha256"), iam.At(time.Now())))
	}
	return r
}

func send(c *http.Client, r *http.Request) (status int, body string, err error) {
	response, err := c.Do(r)
	if err != nil {
		return 0, "", err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	return response.StatusCode, string(text), err
}

// expect sends a request, and returns the body of its response, which must contain the texts.
func (s *site) expect(r *http.Request, status int, texts ...string) string {
	s.t.Helper()
	got, body, err := send(http.DefaultClient, r)
	if err != nil || got != status || slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(body, text) }) {
		s.t.Fatalf("%s %s: %d %.500s %v, want %d %q", r.Method, r.URL.RequestURI(), got, body, err, status, texts)
	}
	return body
}

func (s *site) expectContent(name, want string) {
	s.t.Helper()
	if got := s.objects.content(name); got != want {
		s.t.Errorf("%s is %q, want %q", name, got, want)
	}
}
