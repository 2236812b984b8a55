package main

import (
	"os/exec"
	"runtime"
	"testing"

	"github.com/doorward/doorward/internal/releases"
)

// TestADirectoryOfTheReleaseOpensWhole reads every attribute that 0.22 stores, and finishes its multipart uploads.
func TestADirectoryOfTheReleaseOpensWhole(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("NOT TESTED: the archive has the extended attributes of Linux")
	}
	dir := newShortDir(t)
	output, err := exec.Command("tar", "--xattrs", "--no-same-owner", "-C", dir, "-xzf", "testdata/f8a1b658.tar.gz").CombinedOutput()
	if err != nil {
		t.Skipf("NOT TESTED: tar cannot restore extended attributes: %v: %s", err, output)
	}
	compareResponses(t, startProgram(t, *program, dir, false), "testdata/stored-reads.txt", "testdata/stored.txt")
}

// TestTheReleaseServesADirectoryOfThisBuild compares with a directory that the release has written itself.
func TestTheReleaseServesADirectoryOfThisBuild(t *testing.T) {
	release := releases.FileServer(t)
	readWithRelease := func(writer string) []string {
		dir := newShortDir(t)
		s := startProgram(t, writer, dir, false)
		s.run("testdata/stored-writes.txt")
		s.stop()
		return startProgram(t, release, dir, false).run("testdata/stored-reads.txt")
	}
	got, want := readWithRelease(""), readWithRelease(release)
	for i := range want {
		if got[i] != want[i] {
			t.Errorf("got\n%s\nwant\n%s", got[i], want[i])
		}
	}
}
