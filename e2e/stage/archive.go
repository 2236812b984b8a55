package stage

import (
	"os/exec"
	"testing"
)

// Pack saves some entries of a directory in a compressed archive, with their extended attributes.
func Pack(t testing.TB, archive, dir string, entries ...string) {
	t.Helper()
	runTar(t, append([]string{"-czf", archive, "--sparse", "--sort=name", "-C", dir}, entries...)...)
}

// Unpack extracts an archive into a directory. The files belong to the current user, and have the current time.
func Unpack(t testing.TB, archive, dir string) {
	t.Helper()
	runTar(t, "-xzf", archive, "--no-same-owner", "--touch", "-C", dir)
}

func runTar(t testing.TB, args ...string) {
	t.Helper()
	tar := exec.CommandContext(t.Context(), "tar", append([]string{"--xattrs", "--xattrs-include=user.*"}, args...)...)
	if out, err := tar.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
}
