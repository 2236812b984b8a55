package install

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/internal/tier"
)

// TestThePackageWorksOnDebian has a systemd, in namespaces of its own and over a copy of this
// machine's files, run testdata/package.sh: an administrator installs, uses, upgrades and
// removes the .deb of `make package`. It needs root, and what the script uses.
func TestThePackageWorksOnDebian(t *testing.T) {
	runOnSystemd(t, []string{"dpkg-deb", "aws", "curl", "python3", "nginx", "caddy", "haproxy", "script"}, "testdata/package.sh", "../../docs/reference/manual-setup.md", "../../docs/backups.md",
		"../../docs/sidecars.md")
}

// runOnSystemd runs a script, which needs the programs and files, under a new systemd.
func runOnSystemd(t *testing.T, programs []string, script string, files ...string) {
	if _, err := os.Stat("/lib/systemd/systemd"); err != nil || os.Getuid() != 0 {
		skip(t, "this needs root and systemd")
	}
	for _, program := range programs {
		if _, err := exec.LookPath(program); err != nil {
			skip(t, err.Error())
		}
	}
	dir, machine, group := stageFiles(t, append(files, script)...), t.TempDir(), cgroup(t)
	ctx, cancel := context.WithTimeout(t.Context(), 9*time.Minute)
	defer cancel()
	run := exec.CommandContext(ctx, "sh", "-c",
		`echo $$ >"$3/cgroup.procs" && exec unshare --mount --pid --fork --cgroup --uts --ipc --net --kill-child sh "$1/boot.sh" "$2" "$1" "$4"`,
		"sh", dir, machine, group, filepath.Base(script))
	said, err := run.CombinedOutput()
	log, began := os.ReadFile(filepath.Join(dir, "log"))
	switch {
	case began != nil:
		skip(t, fmt.Sprintf("systemd does not start here: %v %s", err, said))
	case err != nil || !strings.HasSuffix(strings.TrimSpace(string(log)), "exit 0"):
		t.Errorf("%v\n%s\n%s", err, said, log)
	}
}

// stageFiles copies the package, versitygw, boot.sh and the given files into a new directory.
func stageFiles(t *testing.T, files ...string) string {
	t.Helper()
	packages, err := filepath.Glob("../../dist/*.deb")
	if err != nil || len(packages) != 1 {
		t.Fatalf("%d packages in dist, %v: `make package` builds it", len(packages), err)
	}
	sources := map[string]string{"doorward.deb": packages[0]}
	for _, file := range append(files, "../../bin/versitygw", "testdata/boot.sh") {
		sources[filepath.Base(file)] = file
	}
	dir := t.TempDir()
	for name, from := range sources {
		text, err := os.ReadFile(from)
		if err == nil {
			err = os.WriteFile(filepath.Join(dir, name), text, 0o755)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// skip says loudly that a test did not run, and fails where it has to.
func skip(t *testing.T, why string) {
	t.Helper()
	if os.Getenv("DOORWARD_REQUIRE_CLIENTS") != "" {
		t.Fatal(why)
	}
	t.Skip("NOT TESTED: " + why)
}

// cgroup makes one for a systemd, and removes it with those below when the test is over.
func cgroup(t *testing.T) string {
	t.Helper()
	mounts, err := os.ReadFile("/proc/self/mounts")
	if err != nil {
		t.Fatal(err)
	}
	own, err := os.ReadFile("/proc/self/cgroup")
	if err != nil {
		t.Fatal(err)
	}
	_, inside, _ := strings.Cut("\n"+string(own), "\n0::")
	inside, _, _ = strings.Cut(inside, "\n")
	for line := range strings.Lines(string(mounts)) {
		if fields := strings.Fields(line); fields[2] == "cgroup2" {
			path := filepath.Join(fields[1], inside, fmt.Sprint("doorward-test-", os.Getpid(), "-", filepath.Base(t.Name())))
			if err := os.Mkdir(path, 0o755); err != nil {
				skip(t, err.Error())
			}
			t.Cleanup(func() { exec.Command("find", path, "-depth", "-type", "d", "-exec", "rmdir", "{}", ";").Run() })
			return path
		}
	}
	skip(t, "there are no control groups of version 2")
	return ""
}

// TestTheRPMHoldsWhatTheDebHolds installs both into empty folders: testdata/rpm.sh.
func TestTheRPMHoldsWhatTheDebHolds(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("rpm"); err != nil {
		skip(t, err.Error())
	}
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	debs, err := filepath.Glob(filepath.Join(root, "dist/*.deb"))
	if err != nil || len(debs) == 0 {
		t.Fatalf("no package in dist, %v: `make package` builds it", err)
	}
	for _, deb := range debs {
		run := exec.CommandContext(t.Context(), "bash", filepath.Join(root, "e2e/install/testdata/rpm.sh"), deb, strings.TrimSuffix(deb, "deb")+"rpm", root)
		run.Dir = t.TempDir()
		if said, err := run.CombinedOutput(); err != nil {
			t.Errorf("%s: %v\n%s", filepath.Base(deb), err, said)
		}
	}
}

// TestTheSameCommitGivesTheSameBytes builds the packages again from a copy of the checkout, whose
// path and times are others.
func TestTheSameCommitGivesTheSameBytes(t *testing.T) {
	tier.Long(t, tier.Deploy)
	t.Parallel()
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	run := exec.CommandContext(t.Context(), "bash", "-euo", "pipefail", "-c", `git clone -q --shared "$1" .
git -C "$1" diff HEAD --binary | git apply --allow-empty
make package >make.log 2>&1 || { cat make.log; exit 1; }
diff "$1/dist/SHA256SUMS" dist/SHA256SUMS`, "bash", root)
	run.Dir = t.TempDir()
	if said, err := run.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, said)
	}
}
