package install

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/doorward/doorward/internal/releases"
	"github.com/doorward/doorward/internal/tier"
)

// TestAnUpgradeTakesEffectInEveryUnit upgrades the package of release c7902439 under traffic, and then follows docs/upgrade.md
// and docs/backups.md: testdata/upgrade.sh.
func TestAnUpgradeTakesEffectInEveryUnit(t *testing.T) {
	tier.Long(t, tier.Deploy)
	programs := []string{releases.Doorward(t, "c7902439"), releases.FileServer(t, "c7902439")}
	deploy := filepath.Join(t.TempDir(), "released.tar")
	if output, err := exec.Command("git", "-C", "../..", "archive", "--output", deploy, "c7902439", "deploy").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, output)
	}
	runOnSystemd(t, []string{"dpkg-deb", "curl"}, "testdata/upgrade.sh", append(programs, deploy, "../../docs/upgrade.md", "../../docs/backups.md")...)
}

// TestAnUpgradeKeepsEditedSettings starts from release c620e331, whose settings are conffiles: testdata/settings.sh.
func TestAnUpgradeKeepsEditedSettings(t *testing.T) {
	tier.Long(t, tier.Deploy)
	t.Parallel()
	if err := exec.Command("git", "cat-file", "-e", "c620e331").Run(); err != nil {
		skip(t, "this clone lacks release c620e331")
	}
	released := packRelease(t, "c620e331", os.DevNull, os.DevNull)
	runOnSystemd(t, []string{"dpkg-deb", "rpm"}, "testdata/settings.sh", released+".deb", released+".rpm", findFile(t, "../../dist/*.rpm"))
}

// packRelease builds the packages of a commit with the given programs, and returns their path without .deb or .rpm.
func packRelease(t *testing.T, commit, doorward, fileServer string) string {
	t.Helper()
	pack := exec.CommandContext(t.Context(), "bash", findFile(t, "testdata/pack.sh"), findFile(t, "../.."), commit, doorward, fileServer)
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
