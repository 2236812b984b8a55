// Package files runs Doorward's file server beside stock versitygw and MinIO, each on its own file system.
package files

import (
	"bytes"
	"context"
	"crypto/md5"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/bench/process"
	"github.com/doorward/doorward/iam"
)

// FirstUID is the uid of user 0. All users have the gid 1000.
const FirstUID, gid = 20000, 1000

// MaxClients is the number of connections that a [Server] keeps open.
const MaxClients = 32

// idleTimeout is below MinIO's 30 seconds. An upload fails if the server closes its connection at the same moment.
const idleTimeout = 20 * time.Second

var key = sigv4.Credentials{AccessKeyID: "bench", Secret: "only-for-a-private-socket"}

var (
	minioEnv     = []string{"MINIO_ROOT_USER=" + string(key.AccessKeyID), "MINIO_ROOT_PASSWORD=" + key.Secret, "MINIO_UPDATE=off", "MINIO_BROWSER=off", "MINIO_CALLHOME_ENABLE=off", "_MINIO_SCANNER=off"}
	versitygwEnv = []string{"ROOT_ACCESS_KEY=" + string(key.AccessKeyID), "ROOT_SECRET_KEY=" + key.Secret}
)

// Server is a running S3 server with one bucket.
type Server struct {
	*process.Process
	behind  *Server // the file server of a gateway, or nil
	client  *http.Client
	address string // of a server without TLS
	url     string
	key     sigv4.Credentials
	bucket  string
	dir     string // has a folder for each bucket; only [Stacks] sets it
}

// ReadCPUTime includes the file server behind a gateway.
func (s *Server) ReadCPUTime() (time.Duration, error) {
	own, err := s.Process.ReadCPUTime()
	if err != nil || s.behind == nil {
		return own, err
	}
	behind, err := s.behind.ReadCPUTime()
	return own + behind, err
}

// StartShared runs `doorward-s3 --shared` in a new directory. It needs root.
func StartShared(ctx context.Context, program, dir string, options ...string) (*Server, error) {
	if os.Geteuid() != 0 {
		return nil, errors.New("the file server needs root")
	}
	keyFile := dir + ".key"
	if err := writeKey(keyFile); err != nil {
		return nil, err
	}
	return start(ctx, dir, nil, program, slices.Concat([]string{"--shared", "--key-file", keyFile}, options, []string{dir + ".sock", dir})...)
}

func writeKey(name string) error {
	return os.WriteFile(name, []byte(string(key.AccessKeyID)+":"+key.Secret), 0o600)
}

// startPrivate runs `doorward-s3 --service` at a loopback address.
func startPrivate(ctx context.Context, program, dir, address string, options ...string) (*Server, error) {
	env := []string{"KEY=" + string(key.AccessKeyID) + ":" + key.Secret}
	const script = `exec "$@" <<END` + "\n$KEY\nEND" // the server reads its key from standard input
	return startAt(ctx, dir, address, env, "sh", slices.Concat([]string{"-c", script, "sh", program, "--service"}, options, []string{address, dir})...)
}

// startAt starts a server that listens on TCP, and creates its bucket.
func startAt(ctx context.Context, dir, address string, env []string, program string, args ...string) (*Server, error) {
	p, err := process.Start(ctx, dir+".log", env, program, args...)
	if err != nil {
		return nil, err
	}
	return connect(ctx, p, "tcp", address, http.MethodPut)
}

func start(ctx context.Context, dir string, env []string, program string, args ...string) (*Server, error) {
	bucket := filepath.Join(dir, "bench")
	if err := errors.Join(os.MkdirAll(bucket, 0o755), os.Chmod(dir, 0o755), os.Chmod(bucket, 0o777)); err != nil {
		return nil, err
	}
	p, err := process.Start(ctx, dir+".log", env, program, args...)
	if err != nil {
		return nil, err
	}
	return connect(ctx, p, "unix", dir+".sock", http.MethodHead)
}

func connect(ctx context.Context, p *process.Process, network, address, method string) (*Server, error) {
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, address)
	}
	s := &Server{Process: p, address: address, url: "http://s3", key: key, bucket: "bench"}
	s.client = &http.Client{Transport: &http.Transport{DialContext: dial, DisableCompression: true, MaxIdleConnsPerHost: MaxClients, IdleConnTimeout: idleTimeout}}
	if err := s.await(ctx, method); err != nil {
		return nil, errors.Join(err, p.Kill())
	}
	return s, nil
}

// await returns when a request for the bucket with that method has succeeded.
func (s *Server) await(ctx context.Context, method string) error {
	return s.Until(ctx, func() error { return s.Send(ctx, 0, method, "", nil) })
}

// Send sends a request for a path below the bucket. Only the shared mode without a gateway applies the number of the user.
func (s *Server) Send(ctx context.Context, user int, method, path string, body []byte) error {
	return s.Do(ctx, Request{User: user, Method: method, Path: path, Body: body}, io.Discard)
}

// Request has the arguments of [Server.Send], and optionally a range of bytes.
type Request struct {
	User                int
	Method, Path, Range string
	CopyOf              string // the path of a copy's source
	Body                []byte
	HasMD5              bool // it sends Content-MD5, as rclone does
}

// Do sends a request, and writes the body of the response to w.
func (s *Server) Do(ctx context.Context, request Request, w io.Writer) error {
	r, err := http.NewRequestWithContext(ctx, request.Method, s.url+"/"+s.bucket+request.Path, bytes.NewReader(request.Body))
	if err != nil {
		return err
	}
	if request.Range != "" {
		r.Header.Set("Range", request.Range)
	}
	if request.CopyOf != "" {
		r.Header.Set("X-Amz-Copy-Source", s.bucket+request.CopyOf)
	}
	if request.HasMD5 {
		sum := md5.Sum(request.Body)
		r.Header.Set("Content-MD5", base64.StdEncoding.EncodeToString(sum[:]))
	}
	if s.key == key {
		r.Header.Set("X-Amz-Doorward-Owner", fmt.Sprint(FirstUID+request.User, ":", gid))
	}
	if err := sigv4.Sign(r, s.key, "us-east-1", sigv4.S3, sigv4.UnsignedPayload, iam.At(time.Now())); err != nil {
		return err
	}
	return s.do(r, w)
}

func (s *Server) do(r *http.Request, w io.Writer) error {
	response, err := s.client.Do(r)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	_, err = io.Copy(w, response.Body)
	if response.StatusCode >= http.StatusMultipleChoices || (response.StatusCode == http.StatusPartialContent) != (r.Header.Get("Range") != "") {
		return fmt.Errorf("%s %s: %s", r.Method, r.URL.Path, response.Status)
	}
	return err
}

// Endpoint returns the URL of a server that listens on TCP without TLS.
func (s *Server) Endpoint() string { return "http://" + s.address }
