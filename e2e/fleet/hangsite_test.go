package fleet

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/doorward/doorward/bench/process"
	"github.com/doorward/doorward/internal/freeport"
)

// hangSite is three nodes and two gateways before versitygw. They reach the nodes' peer ports by name, and use plain HTTP only
// with IP addresses. Each has its own disk and log.
type hangSite struct {
	dir, program string
	dns          *nameServer
	stores       []string // the URLs of the nodes
	namedBackend string   // the URL of versitygw, with a host name
	nodes        []*hangHost
	gateways     []*hangHost
	isElecting   atomic.Bool // the load pauses, because a transfer that fails under load blocks the next one for 30 seconds
	root         struct {
		ID     string `json:"access_key_id"`
		Secret string `json:"secret_access_key"`
	}
}

type hangHost struct {
	name           string // in the status
	url            string
	disk           volume
	audit, history volume // only the first node has these
	log            *logPipe
	args           []string
	cmd            *exec.Cmd
}

// reserve returns a free address on loopback, and the same with a host name.
func reserve(t *testing.T, host string) (address, named string) {
	address, err := freeport.Address()
	must(t, err)
	return address, strings.Replace(address, "127.0.0.1", host+".test", 1)
}

func newHangSite(t *testing.T) *hangSite {
	if _, err := os.Stat("/dev/loop-control"); err != nil || os.Getuid() != 0 {
		t.Skip("NOT TESTED: this needs root and loop devices, for disks of its own")
	}
	t.Setenv("PATH", os.Getenv("PATH")+":/usr/sbin:/sbin")
	s := &hangSite{dir: t.TempDir(), program: binary(t, "doorward"), dns: startNameServer(t)}
	t.Cleanup(func() {
		if t.Failed() {
			showLogs(t, s.dir)
		}
	})
	for i := range 3 {
		s.stores = append(s.stores, s.addNode(t, fmt.Sprint("node", i)))
	}
	s.administer(t, "cluster", "wait", "--voters", "3", "--wait-timeout", "2m")
	address, backend := reserve(t, "s3")
	server, err := process.Start(context.Background(), s.path("s3.log"), []string{"ROOT_ACCESS_KEY=server", "ROOT_SECRET_KEY=server-secret-1"},
		binary(t, "versitygw"), "--quiet", "--port", address, "posix", t.TempDir())
	must(t, err)
	t.Cleanup(func() { must(t, server.Kill()) })
	awaitListening(t, "http://"+address)
	must(t, os.WriteFile(s.path("backend.key"), []byte("server:server-secret-1"), 0o600))
	for i := range 2 {
		s.addGateway(t, fmt.Sprint("gateway", i), "http://"+address)
	}
	s.namedBackend = "http://" + backend
	return s
}

func (s *hangSite) path(name string) string { return filepath.Join(s.dir, name) }

func (s *hangSite) newHost(t *testing.T, name, address string) *hangHost {
	return &hangHost{name: name, url: "http://" + address, disk: mountVolume(t, s.path(name)), log: newLogPipe(t, s.path(name+".log"))}
}

// addNode returns the URL of the node's API.
func (s *hangSite) addNode(t *testing.T, name string) string {
	api, _ := reserve(t, name)
	peer, namedPeer := reserve(t, name)
	h := s.newHost(t, name, api)
	h.name = namedPeer
	h.args = []string{"server", "--data", string(h.disk), "--encryption-key-file", s.path("encryption.key"), "--listen", api,
		"--peer-listen", peer, "--peer-advertise", namedPeer, "--peer-gossip", "off"}
	if len(s.nodes) == 0 {
		h.audit = mountVolume(t, s.path(name+"/audit"))
		h.history = mountVolume(t, s.path(name+"/history"))
		h.args = append(h.args, "--init", s.path("root.json"))
	} else {
		h.args = append(h.args, "--join", s.nodes[0].name, "--token-file", s.createToken(t, "node", name))
	}
	s.nodes = append(s.nodes, h)
	s.start(t, h)
	t.Cleanup(h.kill)
	until(t, func() error {
		text, _ := os.ReadFile(s.path("root.json"))
		return json.Unmarshal(text, &s.root)
	})
	return "http://" + api
}

func (s *hangSite) addGateway(t *testing.T, name, backend string) {
	address, _ := reserve(t, name)
	h := s.newHost(t, name, address)
	h.args = []string{"gateway", "--name", name, "--state", string(h.disk), "--listen", address, "--http", "", "--request-log", "-",
		"--backend", backend, "--backend-key-file", s.path("backend.key"), "--store", strings.Join(s.stores, ","),
		"--nodes", s.nodes[0].name, "--token-file", s.createToken(t, "gateway", name)}
	s.gateways = append(s.gateways, h)
	s.start(t, h)
	t.Cleanup(h.kill)
}

func (s *hangSite) createToken(t *testing.T, kind, name string) (file string) {
	file = s.path(name + ".token")
	must(t, os.WriteFile(file, s.administer(t, "cluster", "token", "create", "--kind", kind), 0o600))
	return file
}

func (s *hangSite) start(t *testing.T, h *hangHost) {
	h.cmd = s.dns.command(append([]string{s.program}, h.args...)...)
	h.cmd.Stdout, h.cmd.Stderr = h.log.input, h.log.input
	must(t, h.cmd.Start())
	awaitListening(t, h.url)
}

func (h *hangHost) kill() {
	_ = h.cmd.Process.Kill() // it may have exited
	_ = h.cmd.Wait()
}

// stop fails unless SIGTERM ends the process without an error.
func (h *hangHost) stop(t *testing.T) {
	running := h.cmd.Process
	must(t, running.Signal(syscall.SIGTERM))
	defer time.AfterFunc(time.Minute, func() { _ = running.Kill() }).Stop()
	must(t, h.cmd.Wait())
}

func fetch(url string) (string, error) {
	response, err := (&http.Client{Timeout: 10 * time.Second}).Get(url)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	return string(body), err
}

func awaitListening(t *testing.T, url string) {
	t.Helper()
	until(t, func() error {
		_, err := fetch(url + "/livez")
		return err
	})
}

// run runs a command as the root user, and returns its output and its messages.
func (s *hangSite) run(at *hangHost, args ...string) (out []byte, messages string, err error) {
	cmd := exec.Command(s.program, args...)
	cmd.Env = []string{"HOME=" + s.dir, "DOORWARD_ENDPOINT=" + at.url, "AWS_ACCESS_KEY_ID=" + s.root.ID, "AWS_SECRET_ACCESS_KEY=" + s.root.Secret}
	var said strings.Builder
	cmd.Stderr = &said
	if out, err = cmd.Output(); err != nil {
		err = fmt.Errorf("doorward %v: %w: %s", args, err, &said)
	}
	return out, said.String(), err
}

// administer repeats a command at the first node until it succeeds.
func (s *hangSite) administer(t *testing.T, args ...string) (out []byte) {
	t.Helper()
	until(t, func() (err error) {
		out, _, err = s.run(s.nodes[0], args...)
		return err
	})
	return out
}

func (h *hangHost) isLeader() bool {
	metrics, _ := fetch(h.url + "/metrics")
	return strings.Contains(metrics, "\ndoorward_node_leader 1")
}

func (s *hangSite) elect(t *testing.T, h *hangHost) {
	t.Helper()
	s.isElecting.Store(true)
	defer s.isElecting.Store(false)
	until(t, func() error {
		if h.isLeader() {
			return nil
		}
		_, _, err := s.run(h, "cluster", "transfer", h.name)
		return errors.Join(fmt.Errorf("%s does not lead", h.name), err)
	})
}

// restartNodes ends all connections of the gateways to the store.
func (s *hangSite) restartNodes(t *testing.T) {
	for _, h := range s.nodes {
		h.kill()
	}
	for _, h := range s.nodes {
		s.start(t, h)
	}
}
