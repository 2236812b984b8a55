package kubernetes

import (
	"encoding/json"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/freeport"
	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/internal/wait"
)

// TestPagesAreFollowed runs the commands of the pages in their order, on a cluster that Docker plays, and
// then a script of testdata. The resources of docs/kubernetes-access.md need a real API server, so package controller tests them.
func TestPagesAreFollowed(t *testing.T) {
	tier.Long(t, tier.Deploy)
	if _, err := docker("info"); err != nil {
		t.Skip("NOT TESTED: THERE IS NO DOCKER ENGINE HERE")
	}
	for page, row := range map[string]struct{ folder, script string }{
		"docs/kubernetes.md":          {"", "chart.sh"},
		"deploy/kubernetes/README.md": {"deploy/kubernetes", "update.sh"},
	} {
		t.Run(page, func(t *testing.T) { follow(t, page, row.folder, row.script) })
	}
}

// follow runs a page in a folder of a checkout.
func follow(t *testing.T, page, folder, then string) {
	work := t.TempDir()
	if err := os.CopyFS(filepath.Join(work, "deploy"), os.DirFS("../../deploy")); err != nil {
		t.Fatal(err)
	}
	c := &Cluster{Dir: filepath.Join(work, "cluster"), Name: fmt.Sprint("doorward-kubernetes-", os.Getpid())}
	programs := build(t, c, work)
	port, s3 := freePort(t), freePort(t)
	text, err := os.ReadFile(filepath.Join("../..", page))
	if err != nil {
		t.Fatal(err)
	}
	last, err := os.ReadFile(filepath.Join("testdata", then))
	if err != nil {
		t.Fatal(err)
	}
	script := "set -euo pipefail\ntrap 'kill $(jobs -p) 2>/dev/null' EXIT\nPS4='+ $SECONDS s: '\nset -x\n"
	for _, block := range strings.Split(string(text), "```sh\n")[1:] {
		commands, _, _ := strings.Cut(block, "```")
		if !strings.HasPrefix(commands, "kubectl -n doorward scale ") { // the cluster that Docker plays does not restore backups
			script += commands
		}
	}
	script += string(last)
	for from, to := range map[string]string{"8470": port, "7070": s3} {
		script = strings.ReplaceAll(script, from+":"+from, to+":"+from)
		script = strings.ReplaceAll(script, "localhost:"+from, "localhost:"+to)
	}

	play, err := json.Marshal(c)
	if err != nil {
		t.Fatal(err)
	}
	run := exec.CommandContext(t.Context(), "bash", "-c", script)
	run.Dir = filepath.Join(work, folder)
	run.Env = append(os.Environ(), "PATH="+programs+":"+os.Getenv("PATH"), "PLAY="+string(play), "S3_PORT="+s3)
	said, err := run.CombinedOutput()
	if t.Logf("%s", said); err != nil {
		t.Error(err)
	}
}

func freePort(t *testing.T) string {
	t.Helper()
	address, err := freeport.Address()
	if err != nil {
		t.Fatal(err)
	}
	_, port, _ := net.SplitHostPort(address)
	return port
}

// TestAnApplicationNeedsNoSecret runs testdata/credentials.sh. It needs root, for a network of its own.
func TestAnApplicationNeedsNoSecret(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("NOT TESTED: this needs root")
	}
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	run := exec.CommandContext(t.Context(), "unshare", "--mount", "--net", "--pid", "--fork", "--kill-child", "bash", filepath.Join(root, "e2e/kubernetes/testdata/credentials.sh"), root, tools(t, t.TempDir()))
	run.Dir = t.TempDir()
	if said, err := run.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, said)
	}
}

// tools builds the programs that the tests of this package need.
func tools(t *testing.T, work string) (folder string) {
	t.Helper()
	folder = filepath.Join(work, "bin")
	for name, from := range map[string][2]string{"kubectl": {".", "./kubectl"}, "uploader": {"..", "./cmd/uploader"}} {
		run := exec.Command("go", "build", "-o", filepath.Join(folder, name), from[1])
		run.Dir, run.Env = from[0], append(os.Environ(), "CGO_ENABLED=0")
		if said, err := run.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, said)
		}
	}
	return folder
}

// build makes the images and the network of a cluster, its API server, and the programs of the
// one who administers it.
func build(t *testing.T, c *Cluster, work string) (programs string) {
	t.Helper()
	must := func(said string, err error) string {
		if err != nil {
			t.Fatal(err)
		}
		return said
	}
	programs = tools(t, work)
	c.Images = map[string]string{}
	for name, from := range map[string]string{"doorward": "../../bin/doorward", "versitygw": "../../bin/versitygw", "uploader": filepath.Join(programs, "uploader"), "kubectl": filepath.Join(programs, "kubectl")} {
		context := filepath.Join(work, "images", name)
		text, err := os.ReadFile(from)
		if err == nil {
			err = os.MkdirAll(context, 0o755)
		}
		if err == nil {
			err = os.WriteFile(filepath.Join(context, name), text, 0o755)
		}
		if err != nil {
			t.Fatalf("%v: `make build versitygw` makes it", err)
		}
		recipe := fmt.Sprintf("FROM scratch\nCOPY %[1]s /%[1]s\nENTRYPOINT [\"/%[1]s\"]\n", name)
		if name == "doorward" {
			own, err := os.ReadFile("../../Dockerfile")
			recipe = strings.ReplaceAll(must(string(own), err), "bin/", "")
			for _, program := range []string{"doorward-kubernetes", "doorward-s3"} {
				text, err := os.ReadFile("../../bin/" + program)
				must("`make controller builtin-s3` makes it", err)
				must("", os.WriteFile(filepath.Join(context, program), text, 0o755))
			}
			must("", os.Mkdir(filepath.Join(context, "image-root"), 0o755))
			must("", os.Mkdir(filepath.Join(context, "doorward-licenses"), 0o755))
		}
		must("", os.WriteFile(filepath.Join(context, "Dockerfile"), []byte(recipe), 0o644))
		c.Images[name] = c.Name + "-" + name
		must(docker("build", "-q", "-t", c.Images[name], context))
		t.Cleanup(func() { docker("rmi", "-f", c.Images[name]) })
	}
	must("", os.Symlink(must(filepath.Abs("../../bin/doorward")), filepath.Join(programs, "doorward")))
	must("", os.Symlink("kubectl", filepath.Join(programs, "helm")))
	must(docker("network", "create", c.Name))
	t.Cleanup(func() {
		all, _ := docker("ps", "-aq", "--filter", "network="+c.Name)
		docker(append([]string{"rm", "-f"}, strings.Fields(all)...)...)
		own, _ := docker("ps", "-aq", "--filter", "name=^"+c.Name)
		docker(append([]string{"rm", "-f"}, strings.Fields(own)...)...)
		docker("network", "rm", c.Name)
	})
	play, err := json.Marshal(c)
	must(string(play), err)
	must("", os.MkdirAll(c.Dir, 0o755))
	must(docker("run", "-d", "--name", c.Name+".api", "--network", c.Name, "--network-alias", issuerHost, "-e", "PLAY="+string(play), "-v", c.Dir+":"+c.Dir, c.Images["kubectl"], "serve-api"))
	wait.Until(t, "the API server has written its certificate", func() bool {
		info, err := os.Stat(filepath.Join(c.Dir, accountFolder, "ca.crt"))
		return err == nil && info.Size() > 0
	})
	return programs
}
