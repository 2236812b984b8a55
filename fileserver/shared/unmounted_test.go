//go:build linux

package shared

import (
	"os"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/fileserver/internal/servertest"
	"github.com/doorward/doorward/internal/fileprotocol"
)

func TestAnUnmountedBucketDoesNotLookEmpty(t *testing.T) {
	servertest.RequireRoot(t)
	for bucket, dir := range map[string]string{"near": "/projects/near", "far": "/far"} {
		root := newTree(t, "projects/near", "far")
		var s *site
		list := func() error {
			_, err := s.ListObjectsV2(t.Context(), &s3.ListObjectsV2Input{Bucket: &bucket})
			return err
		}
		must(t, unix.Mount("tmpfs", root+dir, "tmpfs", 0, ""))
		s = startMapped(t, root, "far ROOT/far", openWithoutRoot)
		must(t, list())
		must(t, unix.Unmount(root+dir, unix.MNT_DETACH))
		s.WantCode(list(), "ServiceUnavailable")
		s.stop()

		s = startMapped(t, root, "far ROOT/far", openWithoutRoot)
		marker := root + "/projects/.doorward/mounted/" + bucket
		if err := s.In(bucket).Put("a", "x"); servertest.Code(err) != "ServiceUnavailable" || !strings.Contains(err.Error(), marker) {
			t.Errorf("after a restart, an upload to %s returns %v", bucket, err)
		}
		s.awaitFinding(fileprotocol.DirectoryUnavailable, "no longer mounted")
		must(t, os.WriteFile(root+dir+"/moved", nil, 0o644))
		must(t, list())
		must(t, os.Remove(root+dir+"/moved"))
		s.WantCode(list(), "ServiceUnavailable")
		must(t, os.Remove(marker))
		must(t, list())
		s.awaitFinding(fileprotocol.DirectoryUnavailable, "")
		s.stop()
	}
}
