package main

import (
	"os/exec"
	"runtime"
	"strings"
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

func TestLifecycleRulesSurviveADowngrade(t *testing.T) {
	const put = "PUT /bucket?lifecycle | X-Amz-Doorward-Lifecycle-Authorized: true | =<LifecycleConfiguration><Rule><Status>Enabled</Status>" +
		"<Expiration><Days>7</Days></Expiration></Rule></LifecycleConfiguration>"
	release, dir := releases.FileServer(t), newShortDir(t)
	for _, step := range []struct {
		program  string
		requests []string
		want     string // of the last
	}{
		{"", []string{"PUT /bucket", "PUT /bucket/a | =abc", put}, "200"},
		{release, []string{"GET /bucket?list-type=2"}, "KeyCount(1)"},
		{release, []string{"PUT /bucket/.sgwtmp/lifecycle.xml | =other"}, "400"},
		{"", []string{"GET /bucket?lifecycle"}, "Days(7)"},
		{release, []string{"DELETE /bucket/a", "DELETE /bucket", "PUT /bucket"}, "200"},
		{"", []string{"GET /bucket?lifecycle"}, "NoSuchLifecycleConfiguration"},
	} {
		s := startProgram(t, step.program, dir, false)
		var got string
		for _, request := range step.requests {
			got = s.send(request)
		}
		s.stop()
		if !strings.Contains(got, step.want) {
			t.Errorf("%q: got\n%s\nwant %s", step.requests, got, step.want)
		}
	}
}
