package install

import "testing"

// TestTheGuideServesASharedFileSystem follows docs/shared-files.md on a host with systemd: testdata/shared.sh.
func TestTheGuideServesASharedFileSystem(t *testing.T) {
	t.Parallel()
	runOnSystemd(t, []string{"dpkg-deb", "aws", "curl", "setfacl", "bindfs"}, "testdata/shared.sh", "../../docs/shared-files.md")
}
