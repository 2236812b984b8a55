package private

import (
	"os"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/doorward/doorward/internal/fileprotocol"
)

func (s *server) wantUnmounted(want bool) {
	s.t.Helper()
	once := func(o *s3.Options) { o.RetryMaxAttempts = 1 }
	_, listed := s.ListObjectsV2(s.ctx, &s3.ListObjectsV2Input{Bucket: s.bucket}, once)
	_, read := s.GetBucketLifecycleConfiguration(s.ctx, &s3.GetBucketLifecycleConfigurationInput{Bucket: s.bucket}, once)
	for _, err := range []error{listed, read} {
		if (errorCode(err) == "ServiceUnavailable") != want {
			s.t.Errorf("a request returns %v", err)
		}
	}
	finding := ""
	if want {
		finding = "delete " + s.files.dirs.mountMarker("bucket")
	}
	wantFinding(s.t, s.files, fileprotocol.DirectoryUnavailable, finding)
}

func TestABucketCanGiveUpItsMount(t *testing.T) {
	for name, giveUp := range map[string]func(*server){
		"the marker is deleted": func(s *server) { must(s.t, os.Remove(s.files.dirs.mountMarker("bucket"))) },
		"the objects are moved, and later deleted": func(s *server) {
			must(s.t, os.WriteFile("bucket/moved", nil, 0o600))
			s.wantUnmounted(false)
			s.files.Sweep(s.ctx)
			s.remove("moved", "")
		},
		"the name is used again": func(s *server) {
			must(s.t, os.RemoveAll("bucket"))
			wantFinding(s.t, s.files, fileprotocol.DirectoryUnavailable, "")
			must(s.t, s.simple.MakeBucket())
		},
	} {
		t.Run(name, func(t *testing.T) {
			dirs := newLayout(t, withoutXattrs)
			s := startWithBucket(t, dirs)
			must(t, s.files.writeMountMarker("bucket"))
			s.files.Sweep(s.ctx)
			s.wantUnmounted(true)
			giveUp(s)
			s.wantUnmounted(false)
			s.stop()
			startServer(t, dirs).wantUnmounted(false)
		})
	}
}
