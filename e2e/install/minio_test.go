package install

import (
	"testing"

	"github.com/doorward/doorward/internal/tier"
)

// TestTheGuideReplacesMinIO follows docs/replace-minio.md on a host with systemd: testdata/minio.sh.
func TestTheGuideReplacesMinIO(t *testing.T) {
	tier.Long(t, tier.Servers)
	t.Parallel()
	runOnSystemd(t, []string{"dpkg-deb", "aws", "curl", "openssl", "rclone", "restic"}, "testdata/minio.sh", "../../docs/replace-minio.md", "../../bin/minio", "../../bin/mc")
}

func TestASecondGatewayPreventsAddingTheBuiltInServer(t *testing.T) {
	tier.Long(t, tier.Deploy)
	t.Parallel()
	runOnSystemd(t, []string{"dpkg-deb", "curl"}, "testdata/twogateways.sh")
}
