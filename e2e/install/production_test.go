package install

import (
	"context"
	"os"
	"os/exec"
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
	if _, err := os.Stat("/lib/systemd/systemd"); err != nil || os.Getuid() != 0 {
		skip(t, "this needs root and systemd")
	}
	for _, program := range []string{"dpkg", "aws", "curl", "python3", "nginx", "ip", "nsenter", "script"} {
		if _, err := exec.LookPath(program); err != nil {
			skip(t, err.Error())
		}
	}
	dir := stageFiles(t, "testdata/production.sh", "testdata/hosts.sh", "../../docs/install.md", "../../docs/cluster.md", "../../docs/load-balancer.md",
		"../../docs/s3-servers.md", "../../docs/sidecars.md")
	ctx, cancel := context.WithTimeout(t.Context(), 9*time.Minute)
	defer cancel()
	run := exec.CommandContext(ctx, "unshare", "--mount", "--mount-proc", "--pid", "--fork", "--net", "--kill-child", "bash", "production.sh", t.TempDir(), cgroup(t))
	run.Dir = dir
	if output, err := run.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, output)
	}
}
