package backends

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/bench/process"
	"github.com/doorward/doorward/internal/wait"
)

const versioningEnabled = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"

// moveSite is a store with two S3 servers, and the shell of an operator who moves buckets between them.
type moveSite struct {
	*node
	first, second   endpoint
	firstOnly, both []string // the flags of a gateway
	dir             string
	variables       []string
}

func startMove(t *testing.T, first endpoint) *moveSite {
	second, _ := startServer(t)
	return startMoveBetween(t, first, second)
}

func startMoveBetween(t *testing.T, first, second endpoint) *moveSite {
	m := &moveSite{node: startNode(t), first: first, second: second, dir: t.TempDir()}
	m.firstOnly = []string{"--backend", first.url, "--backend-key-file", writeKey(t, first.key)}
	m.both = slices.Concat(m.firstOnly, withCeph(t, second, ""))
	m.variables = m.environment(t, m.gateway.key)
	for name, e := range map[string]endpoint{"MINIO": first, "CEPH": second} {
		for setting, value := range pairs("TYPE", "s3", "PROVIDER", "Other", "ENDPOINT", e.url, "ACCESS_KEY_ID", string(e.key.AccessKeyID), "SECRET_ACCESS_KEY", e.key.Secret) {
			m.variables = append(m.variables, "RCLONE_CONFIG_"+name+"_"+setting+"="+value)
		}
	}
	return m
}

// readCommands returns the shell blocks of a page of the manual.
func readCommands(t *testing.T, name string) (blocks []string) {
	page, err := os.ReadFile(filepath.Join("../../docs", name))
	must(t, err)
	for _, found := range regexp.MustCompile("(?s)```sh\n(.*?)```").FindAllStringSubmatch(string(page), -1) {
		blocks = append(blocks, found[1])
	}
	return blocks
}

// runShell runs commands until one fails.
func (m *moveSite) runShell(t *testing.T, commands string) (string, error) {
	shell := exec.CommandContext(t.Context(), "sh", "-ec", strings.ReplaceAll(commands, "rclone ", "/usr/bin/rclone --retries 1 --low-level-retries 1 "))
	shell.Dir, shell.Env = m.dir, m.variables
	out, err := shell.CombinedOutput()
	return string(out), err
}

// restartableGateway keeps its addresses and its membership.
type restartableGateway struct {
	frontend
	process *process.Process
	flags   []string
}

func (n *node) startRestartable(t *testing.T, servers ...string) *restartableGateway {
	address, health := freeAddress(t), freeAddress(t)
	g := &restartableGateway{
		frontend: frontend{endpoint{"http://" + address, n.gateway.key}, "http://" + health},
		flags:    append([]string{"gateway", "--listen", address, "--http", health, "--store", n.dev.Endpoint}, n.newMember(t)...),
	}
	g.start(t, servers...)
	return g
}

func (g *restartableGateway) start(t *testing.T, servers ...string) {
	g.process = startListener(t, strings.TrimPrefix(g.url, "http://"), program(t, "doorward"), slices.Concat(g.flags, servers)...)
	g.awaitReady(t)
}

func (g *restartableGateway) restart(t *testing.T, servers ...string) {
	must(t, g.process.Stop())
	g.start(t, servers...)
}

// awaitReports waits until the store has the reports of all gateways, which together name a number of S3 servers.
func (m *moveSite) awaitReports(t *testing.T, servers int) {
	c := newClient(t, m.dev.Endpoint, m.gateway.key)
	wait.Until(t, "the gateways have reported", func() bool {
		l, err := client.Get(t.Context(), c, v1.LocateBucket, v1.BucketName.Is("photos"))
		must(t, err)
		reported := 0
		for _, g := range l.Gateways {
			reported += len(g.Backends)
		}
		return reported == servers && len(l.Unknown)+len(l.Sidecars) == 0
	})
}
