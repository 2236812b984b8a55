package main

import (
	"os/exec"
	"runtime"
	"strings"
	"testing"
)

// TestStoredLifecycleRulesOpenWhole reads a directory that 0.23 has written.
func TestStoredLifecycleRulesOpenWhole(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("NOT TESTED: the archive has the extended attributes of Linux")
	}
	dir := newShortDir(t)
	output, err := exec.Command("tar", "--xattrs", "--no-same-owner", "-C", dir, "-xzf", "testdata/89ab8c4f.tar.gz").CombinedOutput()
	if err != nil {
		t.Skipf("NOT TESTED: tar cannot restore extended attributes: %v: %s", err, output)
	}
	got := startProgram(t, *program, dir, false).send("GET /bucket?lifecycle")
	for _, want := range []string{
		"X-Amz-Transition-Default-Minimum-Object-Size: varies_by_storage_class",
		"Expiration(Days(7)) Filter(Prefix(tmp/)) ID(scratch) Status(Enabled)",
		"NoncurrentVersionExpiration(NoncurrentDays(30)) Prefix(logs/) Status(Disabled)",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("got\n%s\nwant %s", got, want)
		}
	}
}
