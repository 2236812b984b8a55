package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/tier"
)

func TestSystemdDoesNotRestartANodeThatHasLeft(t *testing.T) {
	if unit := read(t, "../../deploy/systemd/doorward.service"); !strings.Contains(unit, "\nRestartPreventExitStatus=5\n") { // as in testdata/cluster.txt
		t.Errorf("the unit is\n%s", unit)
	}
}

// TestUnitsAreCleanForSystemd has systemd read the units of deploy/systemd, with this
// program in the place of the installed one.
func TestUnitsAreCleanForSystemd(t *testing.T) {
	tier.CI(t)
	analyze, err := exec.LookPath("systemd-analyze")
	if err != nil {
		if os.Getenv("DOORWARD_REQUIRE_CLIENTS") != "" {
			t.Fatal(err)
		}
		t.Skipf("NOT TESTED: %v", err)
	}
	program, err := exec.LookPath("doorward")
	if err != nil {
		t.Fatal(err)
	}
	units, err := filepath.Glob("../../deploy/systemd/doorward*.[st][eoi]*")
	if err != nil || len(units) != 9 {
		t.Fatalf("units %v, %v", units, err)
	}
	dir := t.TempDir()
	verify := exec.Command(analyze, "verify")
	for _, unit := range units {
		text, err := os.ReadFile(unit)
		if err != nil {
			t.Fatal(err)
		}
		path := filepath.Join(dir, filepath.Base(unit))
		if err := os.WriteFile(path, []byte(strings.NewReplacer("/usr/bin/doorward-s3", program, "/usr/bin/doorward", program).Replace(string(text))), 0o600); err != nil {
			t.Fatal(err)
		}
		verify.Args = append(verify.Args, path)
	}
	if said, err := verify.CombinedOutput(); err != nil || len(said) > 0 {
		t.Errorf("%v\n%s", err, said)
	}
}
