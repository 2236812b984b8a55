package install

import (
	"testing"

	"github.com/doorward/doorward/internal/tier"
)

// TestTheGuideServesASharedFileSystem follows docs/shared-files.md on a host with systemd: testdata/shared.sh.
func TestTheGuideServesASharedFileSystem(t *testing.T) {
	tier.Long(t, tier.Deploy)
	t.Parallel()
	runOnSystemd(t, []string{"dpkg-deb", "aws", "curl", "setfacl", "bindfs"}, "testdata/shared.sh", "../../docs/shared-files.md")
}
