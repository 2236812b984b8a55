//go:build linux

package shared

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/doorward/doorward/fileserver"
	"github.com/doorward/doorward/fileserver/internal/servertest"
)

func TestABucketThatIgnoresLetterCaseIsReportedAndServed(t *testing.T) {
	servertest.RequireRoot(t)
	if _, err := exec.LookPath("mount.exfat-fuse"); err != nil && os.Getenv("DOORWARD_REQUIRE_CLIENTS") == "" {
		t.Skip("NOT TESTED: exfat-fuse is not installed")
	}
	run := func(program string, args ...string) string {
		out, err := exec.Command(program, args...).CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v: %s", program, err, out)
		}
		return strings.TrimSpace(string(out))
	}
	root := newTree(t, "projects/share")
	run("truncate", "--size", "16M", root+"/image")
	run("mkfs.exfat", root+"/image")
	device := run("losetup", "--find", "--show", root+"/image")
	defer run("losetup", "--detach", device)
	run("mount.exfat-fuse", device, root+"/projects/share")
	defer run("umount", "--lazy", root+"/projects/share")
	must(t, os.WriteFile(root+"/projects/share/embargo", []byte("x"), 0o644))
	s := startMapped(t, root, "", openWithoutRoot)
	s.awaitFinding(fileserver.LetterCaseIgnored, "of the bucket share ignores letter case")
	s.In("share").Want("Embargo", "x")
}

func TestNamesThatDifferInCaseAreNoFinding(t *testing.T) {
	root := newTree(t, "projects", "far/a", "far/A", "far/2026")
	s := startMapped(t, root, "scans ROOT/far", openWithoutRoot)
	must(t, s.server.volumeOf("scans").caseProbe.Test())
	must(t, s.server.topVolume.caseProbe.Test())
	s.awaitFinding(fileserver.LetterCaseIgnored, "")
}
