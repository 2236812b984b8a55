package private

import (
	"fmt"
	"os"
	"runtime"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"golang.org/x/sys/unix"
)

func TestOnlyLostAndFoundIsOmittedWhenItCannotBeRead(t *testing.T) {
	s := startWithBucket(t, newLayout(t, withXattrs))
	s.put("lost+found/mine", "x", "")
	s.put("other/a", "x", "")
	runtime.LockOSThread() // the thread ends with the test
	header := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}
	must(t, unix.Capset(&header, &new([2]unix.CapUserData)[0])) // so that modes also apply to root
	for _, step := range []struct{ closed, want string }{{"", "2 false"}, {"lost+found", "1 false"}, {"other", "0 true"}} {
		if step.closed != "" {
			must(t, os.Chmod("bucket/"+step.closed, 0))
			defer os.Chmod("bucket/"+step.closed, 0o700)
		}
		page, err := s.files.ListObjectsV2(s.ctx, &s3.ListObjectsV2Input{Bucket: s.bucket, MaxKeys: new(int32(10))})
		if got := fmt.Sprint(len(page.Contents), err != nil); got != step.want {
			t.Errorf("with %q closed, the listing has %d keys: %v", step.closed, len(page.Contents), err)
		}
	}
}
