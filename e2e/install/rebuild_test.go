package install

import "testing"

// TestALostHostIsRebuilt follows docs/certificates.md and backups.md on a host with systemd: testdata/rebuild.sh.
func TestALostHostIsRebuilt(t *testing.T) {
	t.Parallel()
	runOnSystemd(t, []string{"dpkg", "curl", "openssl", "script"}, "testdata/rebuild.sh", "../../docs/backups.md", "../../docs/certificates.md")
}
