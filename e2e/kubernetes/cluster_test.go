package kubernetes

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// cluster is a disposable Kubernetes cluster. No command reads the user's kubeconfig.
type cluster struct {
	t           *testing.T
	kind        string   // the name of a kind cluster; empty: the confined one
	environment []string // of each command
}

func absolute(t *testing.T, path string) string {
	full, err := filepath.Abs(path)
	requireNoError(t, err)
	return full
}

func startCluster(t *testing.T) *cluster {
	dir, err := os.MkdirTemp("", "kube") // short enough for sockets
	requireNoError(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	c := &cluster{t: t, kind: os.Getenv("DOORWARD_KIND"), environment: []string{
		"PATH=" + absolute(t, "../../bin") + ":" + os.Getenv("PATH"), "HOME=" + dir, "KUBECONFIG=" + dir + "/config",
		"KUBE=" + dir + "/cluster", "KUBE_PROGRAMS=" + absolute(t, "../../bin/kubernetes"), "AWS_EC2_METADATA_DISABLED=true",
	}}
	if c.kind != "" {
		c.mustRun("kind", "export", "kubeconfig", "--name", c.kind)
		return c
	}
	if _, err := os.Stat("/sys/fs/cgroup/cpuset"); err != nil || os.Getuid() != 0 {
		t.Fatal("the confined cluster needs root and cgroup v1: set DOORWARD_KIND to the name of a disposable kind cluster")
	}
	t.Cleanup(func() { c.mustRun("cluster/cluster.sh", "down") })
	c.mustRun("cluster/cluster.sh", "up")
	return c
}

func (c *cluster) mustRun(program string, args ...string) {
	c.t.Helper()
	command := exec.Command(program, args...)
	command.Env = c.environment
	if output, err := command.CombinedOutput(); err != nil {
		c.t.Fatalf("%s %s: %v\n%s", program, args, err, output)
	}
}

// loadImage gives the node an image of programs from bin, each as NAME or NAME=FILE. The first is the entry point.
func (c *cluster) loadImage(image string, programs ...string) {
	root := c.t.TempDir()
	requireNoError(c.t, os.Chmod(root, 0o755))
	for _, program := range programs {
		name, _, _ := strings.Cut(program, "=")
		c.mustRun("cp", "../../bin/"+program[strings.IndexByte(program, '=')+1:], filepath.Join(root, name))
	}
	entry, _, _ := strings.Cut(programs[0], "=")
	if c.kind == "" {
		c.mustRun("cluster/cluster.sh", "image", image, root, "/"+entry)
		return
	}
	requireNoError(c.t, os.WriteFile(filepath.Join(root, "Dockerfile"), []byte("FROM scratch\nCOPY . /\nENTRYPOINT [\"/"+entry+"\"]\n"), 0o644))
	c.mustRun("docker", "build", "-q", "-t", image, root)
	c.mustRun("kind", "load", "docker-image", "--name", c.kind, image)
}

// command returns a script that runs where the cluster's API is reachable.
func (c *cluster) command(t *testing.T, script string) *exec.Cmd {
	words := []string{"bash", "-c", script}
	if c.kind == "" {
		words = append([]string{absolute(t, "cluster/cluster.sh"), "run"}, words...)
	}
	command := exec.CommandContext(t.Context(), words[0], words[1:]...)
	command.Env = c.environment
	return command
}
