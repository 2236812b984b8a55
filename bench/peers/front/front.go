// Package front sends requests to a stub S3 server through the gateway and through its peers. The stub exposes the full cost of each
// proxy. Start with [StartDataPath].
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
}

// Way is a route that requests take to the server.
type Route struct {
	Name, url, bucket string
	as                sigv4.Credentials
	proxy             *process.Process
	tls               *tls.Config                   // nil for plain HTTP
	sidecarCPUTime    func() (time.Duration, error) // nil unless the proxy queries another process
}

// ReadCPUTime returns the CPU time that the route's proxy and its sidecar have used.
func (w Route) ReadCPUTime() (time.Duration, error) {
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

// writeBackendKey writes the server's access key to a file in dir, and returns its path.
func writeBackendKey(dir string) (string, error) {
	file := filepath.Join(dir, "backend.key")
	return file, os.WriteFile(file, fmt.Appendf(nil, "%s:%s\n", backend.AccessKeyID, backend.Secret), 0o600)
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

// serve responds to GET /BUCKET/SIZE/WORKER with SIZE bytes, and accepts any PUT. Its Server header names a server that verifies
// payload hashes, so that the gateway leaves the verification to the server, as all other proxies do.
func (s *Site) serve(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Server", "MinIO")
	if r.Method == http.MethodPut {
		w.Header().Set("ETag", `"stub"`)   // versitygw needs one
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

// NewClientContext returns a [bench.Door] whose workers each read or write an object of the given size, until ctx is done. Each
// worker's request is signed once, because a signature is valid for longer than a benchmark takes.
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

// Send is [Site.NewClientContext] with a given payload.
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
