package install

import (
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/doorward/doorward/internal/releases"
	"github.com/doorward/doorward/internal/tier"
)

// TestAnUpgradeTakesEffectInEveryUnit upgrades the package of the previous release under traffic, and then follows docs/upgrade.md
// and docs/backups.md: testdata/upgrade.sh.
func TestAnUpgradeTakesEffectInEveryUnit(t *testing.T) {
	tier.Long(t, tier.Deploy)
	runOnSystemd(t, []string{"curl"}, "testdata/upgrade.sh", packRelease(t)+".deb", "../../docs/upgrade.md",
		"../../docs/change-settings.md", "../../docs/backups.md")
}

// TestAnUpgradeKeepsEditedSettings starts from the previous release: testdata/settings.sh.
func TestAnUpgradeKeepsEditedSettings(t *testing.T) {
	tier.Long(t, tier.Deploy)
	t.Parallel()
	released := packRelease(t)
	runOnSystemd(t, []string{"dpkg-deb", "rpm"}, "testdata/settings.sh", released+".deb", released+".rpm", findFile(t, "../../dist/*.rpm"))
}

// packRelease builds the packages of the previous release, and returns their path without .deb or .rpm.
func packRelease(t *testing.T) string {
	t.Helper()
	pack := exec.CommandContext(t.Context(), "bash", findFile(t, "testdata/pack.sh"), findFile(t, "../.."), releases.Commit(t), releases.Doorward(t), releases.FileServer(t))
	pack.Dir = t.TempDir()
	if output, err := pack.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, output)
	}
	return filepath.Join(pack.Dir, "released")
}

// findFile returns the absolute path of the only file that matches a pattern.
func findFile(t *testing.T, pattern string) string {
	t.Helper()
	found, err := filepath.Glob(pattern)
	if err != nil || len(found) != 1 {
		t.Fatalf("%d files match %s: %v", len(found), pattern, err)
	}
	path, err := filepath.Abs(found[0])
	if err != nil {
		t.Fatal(err)
	}
	return path
}
