package install

import (
	"os"
	"testing"
)

// TestTheGuideReplacesMinIO follows docs/replace-minio.md on a host with systemd: testdata/minio.sh.
func TestTheGuideReplacesMinIO(t *testing.T) {
	t.Parallel()
	minio := os.Getenv("DOORWARD_MINIO")
	if minio == "" {
		t.Skip("make test-servers runs this test, because MinIO takes minutes to build")
	}
	runOnSystemd(t, []string{"dpkg-deb", "aws", "curl", "openssl", "rclone", "restic"}, "testdata/minio.sh", "../../docs/replace-minio.md", minio, "../../bin/mc")
}

func TestASecondGatewayPreventsAddingTheBuiltInServer(t *testing.T) {
	t.Parallel()
	runOnSystemd(t, []string{"dpkg-deb", "curl"}, "testdata/twogateways.sh")
}
