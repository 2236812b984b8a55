package backends

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/bench/process"
	"github.com/doorward/doorward/e2e/stage"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/freeport"
	"github.com/doorward/doorward/internal/wait"
)

// node is a store of one node, as an operator runs it. Its gateways have their own sidecars.
type node struct {
	*site
	process *process.Process
	api     string
	peer    string
	flags   []string
	data    string
	members int
}

func startNode(t *testing.T, flags ...string) *node {
	dir := shortTempDir(t)
	at, err := freeport.Addresses(2)
	must(t, err)
	n := &node{api: at[0], peer: at[1], data: filepath.Join(dir, "data")}
	n.flags = append(flags, "--data", n.data, "--encryption-key-file", filepath.Join(dir, "key"), "--listen", n.api, "--peer-listen", n.peer)
	var root struct {
		ID     iam.AccessKeyID `json:"access_key_id"`
		Secret string          `json:"secret_access_key"`
	}
	must(t, json.Unmarshal(n.runOffline(t, "init", "--output", "json"), &root))
	n.site = &site{dev: &stage.BuiltIn{Endpoint: "http://" + n.api, Data: dir, AccessKey: string(root.ID), SecretKey: root.Secret}, gateway: endpoint{key: sigv4.Credentials{AccessKeyID: root.ID, Secret: root.Secret}}}
	n.start(t)
	return n
}

// runOffline runs a command with the node's settings.
func (n *node) runOffline(t *testing.T, args ...string) []byte {
	command := exec.CommandContext(t.Context(), program(t, "doorward"), append(args, n.flags...)...)
	command.Stderr = t.Output()
	out, err := command.Output()
	must(t, err)
	return out
}

func (n *node) start(t *testing.T) {
	n.process = startListener(t, n.api, program(t, "doorward"), append([]string{"server"}, n.flags...)...)
	n.command(t, "cluster wait")
}

// backUp saves a backup, and returns the function that replaces the store by it.
func (n *node) backUp(t *testing.T) (restore func()) {
	dir := t.TempDir()
	backup, passphrase := filepath.Join(dir, "store.age"), filepath.Join(dir, "passphrase")
	must(t, os.WriteFile(passphrase, []byte("a-long-passphrase-1"), 0o600))
	n.command(t, "backup save %s --passphrase-file %s", backup, passphrase)
	return func() {
		must(t, n.process.Stop())
		must(t, os.Rename(n.data, n.data+".old"))
		n.runOffline(t, "backup", "restore", backup, "--passphrase-file", passphrase)
		n.start(t)
	}
}

// newMember returns the flags with which a gateway or a sidecar joins the store.
func (n *node) newMember(t *testing.T) []string {
	var created struct{ Token string }
	must(t, json.NewDecoder(strings.NewReader(n.command(t, "cluster token create --kind sidecar --output json"))).Decode(&created))
	token := filepath.Join(t.TempDir(), "token")
	must(t, os.WriteFile(token, []byte(created.Token), 0o600))
	n.members++
	return []string{"--nodes", n.peer, "--name", fmt.Sprint("s3-", n.members), "--token-file", token, "--state", shortTempDir(t)}
}

// startSidecar starts the sidecar of a named server, and returns the URL for MinIO's audit log.
func (n *node) startSidecar(t *testing.T, backend string) string {
	address, dir := freeAddress(t), shortTempDir(t)
	must(t, os.WriteFile(filepath.Join(dir, "token"), []byte("Bearer a-long-webhook-token"), 0o600))
	startListener(t, address, program(t, "doorward"), append([]string{"sidecar", "--http", address, "--socket", filepath.Join(dir, "sidecar.sock"),
		"--backend-name", backend, "--minio-token-file", filepath.Join(dir, "token")}, n.newMember(t)...)...)
	frontend{health: "http://" + address}.awaitReady(t)
	return "http://" + address + "/minio/audit"
}

// join starts a gateway of some build, which may never become ready.
func (n *node) join(t *testing.T, build string, flags ...string) (frontend, *process.Process) {
	return n.joinAt(t, freeAddress(t), build, flags...)
}

func (n *node) joinAt(t *testing.T, address, build string, flags ...string) (frontend, *process.Process) {
	health := freeAddress(t)
	started := startListener(t, address, build, slices.Concat([]string{"gateway", "--listen", address, "--http", health}, n.newMember(t), flags)...)
	return frontend{endpoint{"http://" + address, n.gateway.key}, "http://" + health}, started
}

func freeAddress(t *testing.T) string {
	address, err := freeport.Address()
	must(t, err)
	return address
}

// startGateway starts a gateway that records buckets in the store, and waits until it is ready.
func (n *node) startGateway(t *testing.T, flags ...string) frontend {
	return n.startGatewayAt(t, freeAddress(t), flags...)
}

func (n *node) startGatewayAt(t *testing.T, address string, flags ...string) frontend {
	f, _ := n.joinAt(t, address, program(t, "doorward"), append(flags, "--store", n.dev.Endpoint)...)
	f.awaitReady(t)
	return f
}

func (f frontend) awaitReady(t *testing.T) {
	t.Helper()
	wait.Until(t, "the gateway is ready", func() bool {
		got, err := http.Get(f.health + "/readyz")
		return err == nil && got.Body.Close() == nil && got.StatusCode == http.StatusOK
	})
}
