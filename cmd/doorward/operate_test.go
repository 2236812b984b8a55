package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/doorward/doorward/internal/freeport"
	"github.com/doorward/doorward/internal/tier"
)

// TestOperatePageIsRun runs testdata/operate.sh at other ports. The script follows the guides to replacing a node, recovery, the
// audit log, certificates and a lost root key, without the package and without root.
func TestOperatePageIsRun(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	docs, err := filepath.Abs("../../docs")
	if err != nil {
		t.Fatal(err)
	}
	script := "set -eu\n" + tenantFunction + read(t, "testdata/operate.sh")
	script = strings.ReplaceAll(script, "127.0.0.1:84", "127.0.0.1:"+freeHundred(t))
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "page.sh"), []byte(script), 0o600); err != nil {
		t.Fatal(err)
	}
	run := exec.Command("bash", "-x", "page.sh")
	run.Dir, run.Env = dir, []string{"PATH=" + os.Getenv("PATH"), "HOME=" + dir, "DOCS=" + docs}
	run.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	t.Cleanup(func() { // whatever the page left running
		if run.Process != nil {
			syscall.Kill(-run.Process.Pid, syscall.SIGKILL)
		}
	})
	out, commands, err := runWithTenant(t, run)
	if err != nil {
		logs, _ := exec.Command("bash", "-c", "tail -n 5 "+dir+"/n*.log").CombinedOutput()
		t.Fatalf("%v\n%s\n%s", err, out, logs)
	}
	if commands < 3 {
		t.Errorf("%d tenant commands ran, want a start, and checks after the restore and the recovery", commands)
	}
}

// freeHundred reserves a block of ports and returns their digits except the last two, which the
// page supplies.
func freeHundred(t *testing.T) string {
	t.Helper()
	first, err := freeport.Block()
	if err != nil {
		t.Fatal(err)
	}
	return fmt.Sprint(first / 100)
}
