package activity

import (
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/bench/process"
	"github.com/doorward/doorward/e2e/clients"
	"github.com/doorward/doorward/internal/freeport"
)

// site is a store with its sidecar, and an S3 server with a single access key.
type site struct {
	testing.TB
	dir, api, backend string
	root              clients.Credential
	server            *process.Process
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func program(name string) string { return must(filepath.Abs("../../bin/" + name)) }

func newSite(t testing.TB) *site {
	s := &site{TB: t, dir: must(os.MkdirTemp("", "log"))} // t.TempDir is too long for the path of a socket
	t.Cleanup(func() { os.RemoveAll(s.dir) })
	if err := errors.Join(os.Mkdir(s.path("objects"), 0o700), os.Mkdir(s.path("metadata"), 0o700), os.WriteFile(s.path("key"), []byte("backend:backend-secret"), 0o600)); err != nil {
		t.Fatal(err)
	}
	at := must(freeport.Addresses(3))
	s.api, s.backend = "http://"+at[0], "http://"+at[2]
	s.server = s.start(s.backend+"/healthz", []string{"ROOT_ACCESS_KEY=backend", "ROOT_SECRET_KEY=backend-secret"}, "versitygw",
		"--quiet", "--health", "/healthz", "--port", at[2], "posix", "--sidecar", s.path("metadata"), s.path("objects"))
	ready := process.StartDevFor(t, program("doorward"), s.dir, "--listen", at[0], "--http", at[1])
	s.root = clients.Credential{AccessKey: ready.AccessKeyID, Secret: ready.SecretAccessKey}
	return s
}

func (s *site) path(name string) string { return filepath.Join(s.dir, name) }

// start runs a program, and waits until a URL responds with 200.
func (s *site) start(ready string, env []string, name string, args ...string) *process.Process {
	s.Helper()
	p, err := process.Start(s.Context(), filepath.Join(s.TempDir(), "log"), env, program(name), args...)
	if err != nil {
		s.Fatalf("%v (make test-all builds the programs)", err)
	}
	s.Cleanup(func() { p.Stop() })
	if err := p.Until(s.Context(), func() error {
		response, err := http.Get(ready)
		if err != nil {
			return err
		}
		response.Body.Close()
		if response.StatusCode != http.StatusOK {
			return errors.New(response.Status)
		}
		return nil
	}); err != nil {
		s.Fatal(err)
	}
	return p
}

// startGateway returns when the gateway at an address serves.
func (s *site) startGateway(name, address string, flags ...string) *process.Process {
	s.Helper()
	health := must(freeport.Address())
	return s.start("http://"+health+"/readyz", nil, "doorward", append([]string{"gateway", "--name", name, "--listen", address, "--http", health,
		"--backend", s.backend, "--backend-key-file", s.path("key"), "--store", s.api, "--sidecar-socket", s.path("data/sidecar.sock"), "--state", s.path(name)}, flags...)...)
}

func (s *site) ok(o clients.Outcome) string {
	s.Helper()
	if !o.OK {
		s.Fatal(o.Output)
	}
	return o.Output
}

// doorward runs a command as the root user, and returns its output followed by its messages.
func (s *site) doorward(args ...string) string {
	s.Helper()
	return s.ok(clients.Run(s.Context(), clients.Site{Dir: s.dir}, s.root, program("doorward"), append(args, "--endpoint", s.api)...))
}

// result is the JSON output of doorward activity.
type result struct {
	Events []v1.AccessEvent
	Gaps   []v1.AccessLogGap
}
