package clients_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/doorward/doorward/internal/tier"
)

// TestAServerWithoutAuthenticationIsGoverned sends every client through nginx, as it ships, to
// `rclone serve s3` without keys. minio-go signs chunks, whose framing such a server has to take
// off by itself. boto3 deletes a list of which one object is kept, and nginx lets no part of it
// pass.
func TestAServerWithoutAuthenticationIsGoverned(t *testing.T) {
	tier.Long(t, tier.Clients)
	rclone := filepath.Join(filepath.Dir(inside.Doorward), "rclone")
	require(t, rclone)
	where := inside
	where.name, where.Dir = "open", t.TempDir()
	address, dir := freeAddress(t), filepath.Join(where.Dir, "objects")
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	run(t, rclone, []string{"serve", "s3", "--addr", address, dir}, where.Dir, address)
	where.S3 = nginx.startBefore(t, address)
	travel(t, where, server{files: true, only: []string{"awscli", "s3cmd", "rclone", "restic", "curl", "sdk", "minio"}})
}
