package install

import (
	"os"
	"testing"
)

// TestALostHostIsRebuilt follows docs/certificates.md and backups.md on a host with systemd: testdata/rebuild.sh.
func TestALostHostIsRebuilt(t *testing.T) {
	if os.Getenv("DOORWARD_REBUILD") == "" {
		t.Skip("`make test-rebuild` runs this test")
	}
	runOnSystemd(t, []string{"dpkg", "curl", "openssl", "script"}, "testdata/rebuild.sh", "../../docs/backups.md", "../../docs/certificates.md")
}
