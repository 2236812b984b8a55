package shutdown

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/api/client"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/bench/process"
	"github.com/doorward/doorward/e2e/stage"
	"github.com/doorward/doorward/internal/freeport"
)

const (
	doorward = "../../bin/doorward"
	secret   = "Correct-Horse-1"
)

// site is a store of one node with an S3 endpoint. Each service has only its own disk to restart from.
type site struct {
	*testing.T
	dir           string
	api, peer, s3 string
	admin         client.Credentials
	program       string // for commands and new services
}

// service is one process of a site.
type service struct {
	*site
	binary    string
	env, args []string
	readyURL  string
	running   *process.Process
}

func newSite(t *testing.T) *site {
	s := &site{T: t, program: doorward}
	s.api = s.reserveAddress()
	s.peer = s.reserveAddress()
	s.s3 = s.reserveAddress()
	var err error
	s.dir, err = os.MkdirTemp("", "stop") // short, for the sockets in it
	s.must(err)
	t.Cleanup(func() { s.must(os.RemoveAll(s.dir)) })
	return s
}

func (s *site) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s *site) reserveAddress() string {
	address, err := freeport.Address()
	s.must(err)
	return address
}

func (s *site) path(name string) string { return filepath.Join(s.dir, name) }

func (s *site) newClient() *client.Client {
	c, err := client.New(client.Config{Endpoint: "http://" + s.api, Credentials: s.admin, Timeout: time.Minute})
	s.must(err)
	return c
}

// run decodes the JSON output of a command.
func (s *site) run(result any, args ...string) {
	command := exec.CommandContext(s.Context(), s.program, append(args, "--output", "json")...)
	command.Env = []string{"HOME=" + s.dir, "DOORWARD_ENDPOINT=http://" + s.api,
		"AWS_ACCESS_KEY_ID=" + s.admin.AccessKeyID, "AWS_SECRET_ACCESS_KEY=" + s.admin.SecretAccessKey}
	var messages strings.Builder
	command.Stderr = &messages
	output, err := command.Output()
	if err != nil {
		s.Fatalf("doorward %s: %v: %s", args[0], err, &messages)
	}
	s.must(json.Unmarshal(output, result))
}

func (s *site) startNode() *service {
	flags := []string{"--data", s.path("node"), "--encryption-key-file", s.path("encryption.key"), "--listen", s.api, "--peer-listen", s.peer}
	var root struct {
		ID     string `json:"access_key_id"`
		Secret string `json:"secret_access_key"`
	}
	s.run(&root, append([]string{"init"}, flags...)...)
	s.admin = client.Credentials{AccessKeyID: root.ID, SecretAccessKey: root.Secret}
	return s.startService(s.api, nil, append([]string{"server"}, flags...)...)
}

// startFollower starts a sidecar, or a gateway that replicates the store itself.
func (s *site) startFollower(command string, flags ...string) *service {
	var join struct{ Token string }
	s.run(&join, "cluster", "token", "create", "--kind", "sidecar")
	address := s.reserveAddress()
	args := append([]string{command, "--nodes", s.peer, "--state", s.path(command), "--http", address}, flags...)
	return s.startService(address, []string{"DOORWARD_JOIN_TOKEN=" + join.Token}, args...)
}

// startBackend starts an S3 server, and returns the flags of a gateway in front of it.
func (s *site) startBackend() []string {
	server, err := stage.StartVersitygw(context.Background(), "../../bin/versitygw", s.dir, sigv4.Credentials{AccessKeyID: "gateway", Secret: secret})
	s.must(err)
	s.Cleanup(func() { s.must(server.Kill()) })
	s.must(os.WriteFile(s.path("backend.key"), []byte("gateway:"+secret), 0o600))
	return []string{"--listen", s.s3, "--store", "http://" + s.api, "--backend", server.URL, "--backend-key-file", s.path("backend.key")}
}

func (s *site) startStandalone() *service {
	s.admin = client.Credentials{AccessKeyID: "admin", SecretAccessKey: secret}
	env := []string{"DOORWARD_ADMIN_USER=admin", "DOORWARD_ADMIN_SECRET=" + secret}
	return s.startService(s.api, env, "standalone", "--data", s.path("volume"), "--listen", s.api, "--gateway", s.s3)
}

func (s *site) startService(healthAddress string, env []string, args ...string) *service {
	v := &service{site: s, binary: s.program, env: env, args: args, readyURL: "http://" + healthAddress + "/readyz"}
	s.Cleanup(func() {
		if err := v.running.Stop(); err != nil {
			s.Errorf("%s: %v", args[0], err)
		}
		if s.Failed() && v.running != nil {
			s.Logf("%s:\n%s", args[0], v.running.Tail())
		}
	})
	v.start()
	return v
}

func (v *service) start() {
	var err error
	v.running, err = process.Start(context.Background(), v.path("doorward-"+v.args[0]+".log"), v.env, v.binary, v.args...)
	v.must(err)
	v.must(v.running.Until(v.Context(), v.checkReady))
}

func (v *service) checkReady() error {
	response, err := http.Get(v.readyURL)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s", v.readyURL, response.Status)
	}
	return nil
}

// stop sends SIGTERM to a running service, and expects status 0.
func (v *service) stop() {
	v.Helper()
	v.must(v.running.Ended())
	v.must(v.running.Stop())
	if exit, failed := errors.AsType[*exec.ExitError](v.running.Ended()); failed {
		v.Fatalf("doorward %s has stopped with %v", v.args[0], exit)
	}
}
