package install

import (
	"testing"

	"github.com/doorward/doorward/internal/tier"
)

// TestALostHostIsRebuilt follows docs/certificates.md and backups.md on a host with systemd: testdata/rebuild.sh.
func TestALostHostIsRebuilt(t *testing.T) {
	tier.Long(t, tier.Site)
	runOnSystemd(t, []string{"dpkg", "curl", "openssl", "script"}, "testdata/rebuild.sh", "../../docs/backups.md", "../../docs/certificates.md")
}
