package install

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/doorward/doorward/internal/tier"
)

// TestAProductionDeployment follows docs/install.md, s3-servers.md, cluster.md and load-balancer.md
// on hosts that each run their own systemd and install the .deb. The hosts share a private
// network. testdata/production.sh has the steps, and testdata/hosts.sh the hosts.
func TestAProductionDeployment(t *testing.T) {
	tier.Long(t, tier.Deploy)
	t.Parallel()
	runOnHosts(t, []string{"aws", "nginx", "script"}, "testdata/production.sh", nil,
		"../../docs/install.md", "../../docs/cluster.md", "../../docs/load-balancer.md", "../../docs/s3-servers.md", "../../docs/sidecars.md")
}

// runOnHosts runs a script that loads testdata/hosts.sh, and that needs the programs, variables and files.
func runOnHosts(t *testing.T, programs []string, script string, variables []string, files ...string) {
	if _, err := os.Stat("/lib/systemd/systemd"); err != nil || os.Getuid() != 0 {
		skip(t, "this needs root and systemd")
	}
	for _, program := range append(programs, "dpkg", "curl", "python3", "ip", "nsenter") {
		if _, err := exec.LookPath(program); err != nil {
			skip(t, err.Error())
		}
	}
	dir := stageFiles(t, append(files, script, "testdata/hosts.sh")...)
	ctx, cancel := context.WithTimeout(t.Context(), 9*time.Minute)
	defer cancel()
	run := exec.CommandContext(ctx, "unshare", "--mount", "--mount-proc", "--pid", "--fork", "--net", "--kill-child", "bash", filepath.Base(script), t.TempDir(), cgroup(t))
	run.Dir = dir
	run.Env = append(run.Environ(), variables...)
	if output, err := run.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, output)
	}
}
