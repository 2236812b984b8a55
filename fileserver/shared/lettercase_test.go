//go:build linux

package shared

import (
	"os"
	"testing"

	"github.com/doorward/doorward/fileserver"
	"github.com/doorward/doorward/fileserver/internal/servertest"
)

func TestABucketThatIgnoresLetterCaseIsReportedAndServed(t *testing.T) {
	servertest.RequireRoot(t)
	root := newTree(t, "projects/share")
	servertest.MountIgnoringCase(t, root+"/projects/share")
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
