package install

import (
	"context"
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/doorward/doorward/internal/tier"
)

// TestASitesFirstYear sets up the last release, and then upgrades, grows, loses and restores the site.
func TestASitesFirstYear(t *testing.T) {
	tier.Long(t, tier.Site)
	if _, err := os.Stat("/lib/systemd/systemd"); err != nil || os.Getuid() != 0 {
		t.Fatal("this needs root and systemd")
	}
	released := packRelease(t)
	t.Run("external", func(t *testing.T) { runYear(t, released, "firstyear.sh") })
	t.Run("builtin", func(t *testing.T) { runYear(t, released, "builtinyear.sh") })
}

func runYear(t *testing.T, released, script string) {
	dir := stageFiles(t, released+".deb", "testdata/"+script, "testdata/year.sh", "testdata/hosts.sh", "testdata/objects.py",
		"../../docs/upgrade.md", "../../docs/backups.md", "../../docs/object-backups.md", "../../docs/replace-node.md", "../../docs/reference/settings.md")
	ctx, cancel := context.WithTimeout(t.Context(), 25*time.Minute)
	defer cancel()
	run := exec.CommandContext(ctx, "unshare", "--mount", "--mount-proc", "--pid", "--fork", "--net", "--kill-child", "bash", script, t.TempDir(), cgroup(t))
	run.Dir = dir
	run.Stdout = t.Output()
	run.Stderr = run.Stdout
	if err := run.Run(); err != nil {
		t.Error(err)
	}
}
