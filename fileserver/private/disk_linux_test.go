package private

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/fileserver/internal/servertest"
	"github.com/doorward/doorward/internal/fileprotocol"
	"github.com/doorward/doorward/internal/wait"
)

const testReserve = 32 << 20

// diskSite is a server with a versioned bucket, on an ext4 of its own.
type diskSite struct {
	*server
	disk *servertest.Disk
	dirs layout
}

func startOnDisk(t *testing.T) *diskSite {
	dir := t.TempDir()
	s := &diskSite{disk: servertest.NewDisk(t, "ext4", dir), dirs: layout{dir + "/s3", dir + "/backend"}}
	s.start(t)
	must(t, s.simple.MakeBucket())
	s.setVersioning(types.BucketVersioningStatusEnabled)
	return s
}

func (s *diskSite) start(t *testing.T) {
	files, err := Open(Config{Objects: s.dirs.objects, Metadata: s.dirs.metadata, Log: servertest.NewLogger(t.Output()), Reserve: testReserve})
	must(t, err)
	t.Chdir(s.dirs.objects)
	s.server = serve(t, files)
}

func (s *diskSite) free() int64 {
	s.disk.Sync()
	usage, err := readUsage(s.disk.Dir)
	must(s.t, err)
	return usage.Free
}

// leave fills the disk until that much is free.
func (s *diskSite) leave(bytes int64) {
	f, err := os.CreateTemp(s.disk.Dir, "filler")
	must(s.t, err)
	defer f.Close()
	must(s.t, unix.Fallocate(int(f.Fd()), 0, 0, s.free()-bytes))
}

// awaitFinding returns when a condition is the only one, or with "" when none holds.
func (s *diskSite) awaitFinding(code, cause string) {
	s.t.Helper()
	wait.For(s.t, func() error {
		found := s.files.Findings()
		maps.DeleteFunc(found, func(_ string, causes []string) bool { return len(causes) == 0 })
		if strings.Join(slices.Collect(maps.Keys(found)), " ") != code || !strings.Contains(fmt.Sprint(found), cause) {
			return fmt.Errorf("the findings are %v, want %s with %q", found, code, cause)
		}
		return nil
	})
}

func TestAFullDiskStopsOnlyUploads(t *testing.T) {
	s := startOnDisk(t)
	large := servertest.Random(1, 8<<20)
	id, upload := s.put("large", large, ""), s.simple.Begin("parts").SendAll("part")
	s.awaitFinding("", "")
	s.leave(testReserve + 6<<20)
	s.awaitFinding(fileprotocol.DiskSpaceLow, "must leave 32 MiB")
	if space := s.files.Space(); space == nil || space.Free < testReserve || space.Free > testReserve+7<<20 || space.Used < 800<<20 {
		t.Errorf("the space is %+v", space)
	}
	s.put("small", "x", "")
	s.simple.WantCode(s.simple.Put("second", large), "InsufficientStorage")
	s.leave(4 << 20)
	s.awaitFinding(fileprotocol.DiskFull, "MiB free")
	_, begun := s.CreateMultipartUpload(s.ctx, &s3.CreateMultipartUploadInput{Bucket: s.bucket, Key: new("b")})
	_, copied := s.UploadPartCopy(s.ctx, &s3.UploadPartCopyInput{Bucket: s.bucket, Key: &upload.Key, UploadId: &upload.ID, PartNumber: new(int32(2)), CopySource: new("bucket/small")})
	for _, err := range []error{s.simple.Put("small", "y"), s.simple.Put("dir/", ""), s.copy("b", "small"), begun, copied, upload.Send(2, "x"), upload.Complete(1)} {
		s.simple.WantCode(err, "InsufficientStorage")
	}
	s.remove("large", s.remove("large", "")) // a copy would not fit
	s.simple.Want("large", large)
	s.simple.Want("small", "x")
	must(t, upload.Abort())
	s.remove("large", id)
	if free := s.free(); free < 11<<20 {
		t.Errorf("%d bytes are free after the deletion", free)
	}
}

func TestRunningUploadsStopAtTheReserve(t *testing.T) {
	s := startOnDisk(t)
	content := servertest.Random(1, 8<<20)
	upload := s.simple.Begin("parts").SendAll(content)
	running := []func() error{s.simple.StallPut("a", content), s.simple.Begin("b").Stall(1, content)}
	s.leave(testReserve + 2<<20)
	s.simple.WantCode(upload.Complete(1), "InsufficientStorage")
	for _, finish := range running {
		s.leave(testReserve)
		s.simple.WantCode(finish(), "InsufficientStorage")
	}
	s.wantHistory("", nil)
	fillers, _ := filepath.Glob(s.disk.Dir + "/filler*")
	for _, name := range fillers {
		must(t, os.Remove(name))
	}
	s.disk.Sync()
	must(t, upload.Complete(1))
}

func TestAServerStartsOnAReadOnlyDisk(t *testing.T) {
	s := startOnDisk(t)
	s.put("a", "one", "")
	s.put("a", "two", "")
	s.stop()
	wait.For(t, func() error { return unix.Mount("", s.disk.Dir, "", unix.MS_REMOUNT|unix.MS_RDONLY, "") })
	s.start(t)
	s.wantHistory("two one", nil)
	s.simple.ExpectFaults()
	if err := s.simple.Put("a", "three"); !strings.Contains(fmt.Sprint(err), "read-only") {
		t.Errorf("an upload: %v", err)
	}
	s.awaitFinding(fileprotocol.DiskFailing, "read-only")
	must(t, unix.Mount("", s.disk.Dir, "", unix.MS_REMOUNT, ""))
	s.awaitFinding("", "")
	s.put("a", "three", "")
}

func TestAFailedDiskIsReportedWithoutRequests(t *testing.T) {
	s := startOnDisk(t)
	s.files.probe.Timeout = time.Second
	thaw := s.disk.Freeze()
	s.awaitFinding(fileprotocol.DiskFailing, "does not respond")
	thaw()
	s.awaitFinding("", "")
	s.disk.CutPower(false)
	s.awaitFinding(fileprotocol.DiskFailing, "input/output error")
}

func TestDeletionsThatCopyLeaveHalfOfTheReserve(t *testing.T) {
	s := startOnDisk(t)
	content := servertest.Random(1, 8<<20)
	for _, key := range []string{"a", "b"} {
		s.put(key, content, "")
		must(t, os.Link("bucket/"+key, filepath.Join(s.disk.Dir, key))) // as cp -al does
	}
	s.leave(testReserve/2 + 12<<20)
	s.remove("a", "")
	s.simple.WantCode(s.simple.Delete("b"), "InsufficientStorage")
	s.simple.Want("b", content)
}

func TestAFailedDiskIsNotTakenForACopyWithoutAttributes(t *testing.T) {
	s := startOnDisk(t)
	s.put("a", "content", "")
	s.stop()
	s.disk.CutPower(true)
	_, _, verified := verify(t, s.dirs)
	for name, err := range map[string]error{"the check": checkMarkers(s.dirs, stores{hasXattrs: true}), "the start": tryStart(s.dirs), "the verification": verified} {
		if !errors.Is(err, unix.EIO) || errors.Is(err, ErrLostAttributes) {
			t.Errorf("%s returns %v", name, err)
		}
	}
}
