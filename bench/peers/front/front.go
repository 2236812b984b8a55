// Package front sends requests to an S3 server directly, through Doorward's gateway, through nginx that calls the sidecar with
// auth_request, and through a net/http proxy that checks nothing. The server is either versitygw, as in real installations, or a
// net/http stub, which exposes the full cost of each proxy. [DataPath] compares the gateway with HAProxy and a tuned nginx.
package front

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/bench"
	"github.com/doorward/doorward/bench/process"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/freeport"
)

// Site is an S3 server and the proxies in front of it.
type Site struct {
	Routes []Route
	// Store is the URL of the identity store's API, and Root is the access key of its root user.
	Store string
	Root  sigv4.Credentials

	dir     string
	storeCA string // a file; empty if the API has no TLS
	servers []*http.Server
	content []byte
	parts   []*process.Process
	server  *process.Process // one of parts; nil if the server runs in this process
}

// Way is a route that requests take to the server.
type Route struct {
	Name, url, bucket string
	as                sigv4.Credentials
	proxy             *process.Process              // nil if there is no proxy, or if its workers are separate processes
	tls               *tls.Config                   // nil for plain HTTP
	sidecarCPUTime    func() (time.Duration, error) // nil unless the proxy queries another process
}

// ReadCPUTime returns the CPU time that the route's proxy and its sidecar have used, or zero if the route has no proxy to measure.
func (w Route) ReadCPUTime() (time.Duration, error) {
	if w.proxy == nil {
		return 0, nil
	}
	own, err := w.proxy.ReadCPUTime()
	if err != nil || w.sidecarCPUTime == nil {
		return own, err
	}
	sidecar, err := w.sidecarCPUTime()
	return own + sidecar, err
}

// bucket is the name of the server's bucket.
const bucket = "bucket"

// Largest is the size of the largest object, in bytes.
const Largest = 64 << 20

// backend is the server's own access key.
var backend = sigv4.Credentials{AccessKeyID: "backend", Secret: "backend-secret"}

// Start starts the server and the proxies, with their files in dir. If versitygw is not empty, that program is the server, and
// nginx is omitted because it forwards signatures that versitygw cannot verify. On error nothing is left running.
func Start(ctx context.Context, doorward, versitygw, dir string) (*Site, error) {
	s := &Site{dir: dir, content: make([]byte, Largest)}
	if err := s.start(ctx, doorward, versitygw, dir); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// Close stops the server and the proxies.
func (s *Site) Close() (err error) {
	for _, p := range s.parts {
		err = errors.Join(err, p.Stop())
	}
	for _, server := range s.servers {
		err = errors.Join(err, server.Close())
	}
	return err
}

func (s *Site) start(ctx context.Context, doorward, versitygw, dir string) (err error) {
	var server string
	if versitygw == "" {
		server, err = s.listen(http.HandlerFunc(s.serve))
	} else {
		server, err = s.startVersitygw(ctx, versitygw, dir)
	}
	if err != nil {
		return err
	}
	direct := "http://" + server
	plain, err := s.startProxy(ctx, dir, server)
	if err != nil {
		return err
	}
	proxy := s.lastProcess()
	gateway, door, as, err := s.startGateway(ctx, doorward, direct, dir)
	if err != nil {
		return err
	}
	s.Routes = []Route{
		{Name: "direct", url: direct, bucket: bucket, as: backend},
		{Name: Gateway, url: gateway, bucket: bucket, as: as, proxy: s.lastProcess()},
		{Name: "plain proxy", url: "http://" + plain, bucket: bucket, as: backend, proxy: proxy},
	}
	if versitygw != "" {
		return nil
	}
	nginx, err := s.startNginx(ctx, dir, server, door)
	s.Routes = append(s.Routes, Route{Name: Nginx, url: "http://" + nginx, bucket: bucket, as: as})
	return err
}

// startGateway runs Doorward with a gateway. It returns the gateway's URL, the sidecar's address for proxies, and the root user's
// access key.
func (s *Site) startGateway(ctx context.Context, doorward, server, dir string) (gateway, door string, as sigv4.Credentials, err error) {
	addresses, err := freeport.Addresses(3)
	if err != nil {
		return "", "", as, err
	}
	key, err := writeBackendKey(dir)
	if err != nil {
		return "", "", as, err
	}
	ready, err := process.StartDev(ctx, doorward, dir, "--data", filepath.Join(dir, "store"), // the S3 server has the directory data
		"--listen", addresses[0], "--http", addresses[1], "--backend", server, "--backend-key-file", key, "--gateway", addresses[2])
	if err != nil {
		return "", "", as, err
	}
	s.parts = append(s.parts, ready.Process)
	s.Store, s.Root = ready.Endpoint, sigv4.Credentials{AccessKeyID: iam.AccessKeyID(ready.AccessKeyID), Secret: ready.SecretAccessKey}
	return ready.Gateway, addresses[1], s.Root, nil
}

// writeBackendKey writes the server's access key to a file in dir, and returns its path.
func writeBackendKey(dir string) (string, error) {
	file := filepath.Join(dir, "backend.key")
	return file, os.WriteFile(file, fmt.Appendf(nil, "%s:%s\n", backend.AccessKeyID, backend.Secret), 0o600)
}

// startVersitygw runs versitygw with a bucket, and returns its address.
func (s *Site) startVersitygw(ctx context.Context, program, dir string) (string, error) {
	address, err := freeport.Address()
	if err != nil {
		return "", err
	}
	data := filepath.Join(dir, "data")
	if err := os.MkdirAll(filepath.Join(data, "bucket"), 0o700); err != nil {
		return "", err
	}
	env := []string{"ROOT_ACCESS_KEY=" + string(backend.AccessKeyID), "ROOT_SECRET_KEY=" + backend.Secret}
	err = s.run(ctx, filepath.Join(dir, "versitygw.log"), env, func() error { return checkListening(address) }, program, "--port", address, "posix", data)
	s.server = s.lastProcess()
	return address, err
}

func checkListening(address string) error {
	conn, err := net.Dial("tcp", address)
	if err != nil {
		return err
	}
	return conn.Close()
}

// listen serves on loopback, and returns the address.
func (s *Site) listen(handler http.Handler) (string, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "", err
	}
	server := &http.Server{Handler: handler, ReadHeaderTimeout: time.Minute}
	s.servers = append(s.servers, server)
	go server.Serve(listener) // returns on Close
	return listener.Addr().String(), nil
}

// startNginx runs nginx with the shipped configuration but different addresses, and returns the address that it listens on.
func (s *Site) startNginx(ctx context.Context, dir, server, door string) (string, error) {
	address, err := freeport.Address()
	if err != nil {
		return "", err
	}
	text, err := os.ReadFile("../deploy/nginx/doorward.conf")
	if err != nil {
		return "", err
	}
	changed := strings.NewReplacer("127.0.0.1:9000", server, "127.0.0.1:8080", address, "127.0.0.1:8475", door,
		"/run/nginx.pid", filepath.Join(dir, "pid"), "/var/log/nginx/error.log", "stderr").Replace(string(text))
	file := filepath.Join(dir, "nginx.conf")
	if err := os.WriteFile(file, []byte(changed), 0o600); err != nil {
		return "", err
	}
	return address, s.run(ctx, filepath.Join(dir, "nginx.log"), nil, func() error { return checkListening(address) },
		"/usr/sbin/nginx", "-g", "daemon off;", "-c", file)
}

func (s *Site) run(ctx context.Context, log string, env []string, up func() error, program string, args ...string) error {
	p, err := process.Start(ctx, log, env, program, args...)
	if err != nil {
		return err
	}
	s.parts = append(s.parts, p)
	return p.Until(ctx, up)
}

// newest returns the last process that was started successfully, or nil if there is none.
func (s *Site) lastProcess() *process.Process {
	if len(s.parts) == 0 {
		return nil
	}
	return s.parts[len(s.parts)-1]
}

// ReadCPUTimes returns the CPU time that versitygw has used, if it is the server, and that of the route's proxy.
func (s *Site) ReadCPUTimes(way Route) (server, proxy time.Duration, err error) {
	if s.server != nil {
		if server, err = s.server.ReadCPUTime(); err != nil {
			return 0, 0, err
		}
	}
	proxy, err = way.ReadCPUTime()
	return server, proxy, err
}

// serve responds to GET /BUCKET/SIZE/WORKER with SIZE bytes, and accepts any PUT. Its Server header names a server that verifies
// payload hashes, so that the gateway leaves the verification to the server, as all other proxies do.
func (s *Site) serve(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Server", "MinIO")
	if r.Method == http.MethodPut {
		_, _ = io.Copy(io.Discard, r.Body) // the client reports a truncated upload
		return
	}
	var size int
	_, key, _ := strings.Cut(r.URL.Path[1:], "/")
	if _, err := fmt.Sscanf(key, "%d/", &size); err != nil || size > len(s.content) {
		http.NotFound(w, r)
		return
	}
	w.Header().Set("Content-Length", fmt.Sprint(size))
	_, _ = w.Write(s.content[:size]) // the client reports a truncated download
}

// Ask returns a [bench.Door] whose workers each read or write an object of the given size. Each worker's request is signed once,
// because a signature is valid for longer than a benchmark takes.
func (s *Site) NewClient(way Route, method string, size, workers int) (bench.Door, error) {
	return s.NewClientContext(context.Background(), way, method, size, workers)
}

// AskUntil is [Site.Ask] for clients that stop and close their connections when ctx is done.
func (s *Site) NewClientContext(ctx context.Context, way Route, method string, size, workers int) (bench.Door, error) {
	body := s.content[:size]
	if method == http.MethodGet {
		body = nil
	}
	return way.Send(ctx, method, size, workers, EncodeSHA256(body))
}

// signRequest returns a worker's request for an object of a size, without the body.
func (w Route) signRequest(method string, size, worker int, payload Payload) (*http.Request, error) {
	r, err := http.NewRequest(method, fmt.Sprintf("%s/%s/%d/%d", w.url, w.bucket, size, worker), nil)
	if err != nil {
		return nil, err
	}
	maps.Copy(r.Header, payload.header)
	return r, sigv4.Sign(r, w.as, "us-east-1", sigv4.S3, payload.hash, iam.At(time.Now()))
}

// Send is [Site.AskUntil] with a given payload.
func (w Route) Send(ctx context.Context, method string, size, workers int, payload Payload) (bench.Door, error) {
	body, signed := payload.body, make([]*http.Request, workers)
	for i := range signed {
		r, err := w.signRequest(method, size, i, payload)
		if err != nil {
			return bench.Door{}, err
		}
		signed[i] = r
	}
	client := &http.Client{Transport: &http.Transport{
		MaxIdleConnsPerHost: workers, DisableCompression: true, ReadBufferSize: 64 << 10, WriteBufferSize: 64 << 10, TLSClientConfig: w.tls,
	}}
	context.AfterFunc(ctx, client.CloseIdleConnections)
	return bench.Door{Name: w.Name, Workers: workers, Each: 1, Ask: func(worker int, _ uint64) error {
		r := signed[worker].Clone(ctx)
		if body != nil {
			r.Body, r.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
		}
		answer, err := client.Do(r)
		if err != nil {
			return err
		}
		defer answer.Body.Close()
		n, err := io.Copy(io.Discard, answer.Body)
		if err == nil && (answer.StatusCode != http.StatusOK || method == http.MethodGet && n != int64(size)) {
			err = fmt.Errorf("%s: %s with %d bytes", w.Name, answer.Status, n)
		}
		return err
	}}, nil
}
