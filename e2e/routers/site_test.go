package routers

import (
	"io"
	"io/fs"
	"log/slog"
	"net/http"
	"net/http/httputil"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/middleware"
	"github.com/doorward/doorward/middleware/middlewaretest"
	"github.com/doorward/doorward/sidecar"
	"github.com/doorward/doorward/store/storetest"
)

func init() { slog.SetDefault(slog.New(slog.DiscardHandler)) }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// startStore returns the middleware's configuration, and the key of a user who has access only to the objects of the bucket open.
func startStore(t *testing.T) (middleware.Config, sigv4.Credentials) {
	s := storetest.New(t, storetest.Config{})
	_, _, err := client.Do(t.Context(), s.Admin, v1.CreateUser, v1.NewUserWith{NewUser: v1.NewUser{Name: "ann"}})
	must(t, err)
	_, err = s.Admin.PutInline(t.Context(), client.UserNamed("ann"), "own",
		`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"s3:*","Resource":"arn:aws:s3:::open/*"}]}`)
	must(t, err)
	key, _, err := s.Admin.CreateAccessKey(t.Context(), "ann")
	must(t, err)
	settings := sidecar.DefaultConfig()
	settings.Endpoints = []string{"s3.example.org"}
	authorizer, err := s.StartSidecar(settings)
	must(t, err)
	return middleware.Config{Store: s.URL, Authorizer: authorizer}, sigv4.Credentials{AccessKeyID: key.ID, Secret: key.Secret}
}

// send serves one request from a web page, and returns the status and the whole response.
func send(t *testing.T, router http.Handler, config middleware.Config, as sigv4.Credentials, line, body string) (int, string) {
	listener, url := middlewaretest.Listen(t)
	middlewaretest.Serve(t, &http.Server{Handler: router}, listener, config)
	method, target, _ := strings.Cut(line, " ")
	bucketHost, path, _ := strings.Cut(target, "/")
	r, err := http.NewRequest(method, url+"/"+path, strings.NewReader(body))
	must(t, err)
	r.Host = bucketHost + "s3.example.org"
	r.Header.Set("Origin", "https://app.example.org")
	if as.AccessKeyID != "" {
		must(t, sigv4.Sign(r, as, "us-east-1", sigv4.S3, sigv4.HexBody([]byte(body)), iam.At(time.Now())))
	}
	response, err := new(http.Transport).RoundTrip(r)
	must(t, err)
	defer response.Body.Close()
	text, err := httputil.DumpResponse(response, true)
	must(t, err)
	return response.StatusCode, string(text)
}

// files is an S3 server that stores objects in a directory.
type files struct {
	dir    string
	writes atomic.Int32 // uploads and deletions
}

func (f *files) routes() routes {
	return routes{
		buckets: map[string]operation{"GET": f.list, "HEAD": f.list, "OPTIONS": f.download},
		objects: map[string]operation{"GET": f.download, "HEAD": f.download, "OPTIONS": f.download, "PUT": f.upload, "DELETE": f.delete},
	}
}

func (f *files) list(w http.ResponseWriter, _ *http.Request, _, _ string) {
	io.WriteString(w, "<ListBucketResult/>")
}

func (f *files) download(w http.ResponseWriter, r *http.Request, bucket, key string) {
	name := filepath.Join(f.dir, bucket, key)
	if info, err := os.Stat(name); err == nil && info.IsDir() {
		http.NotFound(w, r)
		return
	}
	http.ServeFile(w, r, name)
}

func (f *files) upload(w http.ResponseWriter, r *http.Request, bucket, key string) {
	f.writes.Add(1)
	content, err := io.ReadAll(r.Body)
	if err != nil || f.store(bucket+"/"+key, string(content)) != nil {
		w.WriteHeader(http.StatusInternalServerError)
	}
}

func (f *files) delete(w http.ResponseWriter, _ *http.Request, bucket, key string) {
	f.writes.Add(1)
	os.Remove(filepath.Join(f.dir, bucket, key))
	w.WriteHeader(http.StatusNoContent)
}

func (f *files) store(name, content string) error {
	name = filepath.Join(f.dir, name)
	if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
		return err
	}
	return os.WriteFile(name, []byte(content), 0o600)
}

// readAll returns the contents of all objects, by BUCKET/KEY.
func (f *files) readAll(t *testing.T) map[string]string {
	all := map[string]string{}
	must(t, fs.WalkDir(os.DirFS(f.dir), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := os.ReadFile(filepath.Join(f.dir, name))
		all[name] = string(content)
		return err
	}))
	return all
}
