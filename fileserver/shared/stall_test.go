//go:build linux

package shared

import (
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/internal/fileprotocol"
	"github.com/doorward/doorward/internal/wait"
)

// openImpatiently returns a server that rejects requests as soon as one access has stalled.
func openImpatiently(t *testing.T, config Config) *server {
	files := openWithoutRoot(t, config)
	files.stalls.timeout = time.Millisecond
	files.stalls.limit = 1
	return files
}

func TestHungWritesAreReportedAndAffectOnlyTheWritesOfTheirBucket(t *testing.T) {
	root := newTree(t, "projects/scans")
	must(t, os.WriteFile(root+"/projects/scans/old", []byte("x"), 0o644))
	frozen, thawed := make(chan struct{}), make(chan struct{})
	freeze := sync.OnceFunc(func() { close(frozen) })
	s := startMapped(t, root, "", func(t *testing.T, config Config) *server {
		config.Disk = func(f *os.File) error {
			if name, _ := os.Readlink(fmt.Sprint(descriptors, f.Fd())); strings.Contains(name, "/projects/scans") {
				freeze()
				<-thawed
			}
			return nil
		}
		return openImpatiently(t, config)
	})
	var stuck sync.WaitGroup
	thaw := sync.OnceFunc(func() { close(thawed) })
	defer stuck.Wait()
	defer thaw()
	stuck.Go(func() {
		if err := s.In("scans").Put("a", "x"); err != nil {
			t.Error(err)
		}
	})
	<-frozen
	s.awaitFinding(fileprotocol.FileAccessStalled, "a write at \""+root+"/projects/scans/a\" in the bucket scans")
	s.WantCode(s.In("scans").Put("b", "x"), "ServiceUnavailable")
	s.In("scans").Want("old", "x")
	must(t, s.Put("a", "x"))
	thaw()
	stuck.Wait()
	s.awaitFinding(fileprotocol.FileAccessStalled, "")
	must(t, s.In("scans").Put("b", "x"))
}

func TestAHungMountDeepInABucketIsReportedAndAffectsNoOtherBucket(t *testing.T) {
	root := newTree(t, "projects/a-scans/2026/raw")
	before := startMapped(t, root, "", openWithoutRoot)
	before.In("a-scans").Begin("2026/raw/a").SendAll("part")
	before.Begin("idle").SendAll("part")
	before.stop()
	restore := hang(t, root+"/projects/a-scans/2026/raw")
	s := startMapped(t, root, "", openImpatiently)
	awaitExpiry := func(bucket string) {
		wait.Until(t, "the expiry has ended", func() bool {
			_, isRunning := s.server.expiring.Load(bucket)
			return !isRunning
		})
	}
	defer awaitExpiry("a-scans")
	defer restore()
	wait.Until(t, "the expiry is stuck, and the upload of another bucket has expired", func() bool {
		s.server.ExpireUploads(t.Context(), time.Now().Add(time.Hour)) // it skips a bucket while an earlier expiry is there
		return strings.Contains(fmt.Sprint(s.server.describeStalls()), "a-scans") && len(s.Uploads()) == 0
	})
	awaitExpiry("bucket")
	s.awaitFinding(fileprotocol.FileAccessStalled, "in the bucket a-scans")
	s.WantCode(s.In("a-scans").Put("2026/raw/b", "x"), "ServiceUnavailable")
	must(t, s.Put("a", "x"))
	s.wantBuckets("a-scans bucket")
	restore()
	s.awaitFinding(fileprotocol.FileAccessStalled, "")
}

func TestALockExcludesOnlyItsName(t *testing.T) {
	s := startSite(t, t.TempDir(), openWithoutRoot)
	own := s.server.defaultState.current.Load()
	other := openWithoutRoot(t, s.server.Config).defaultState.current.Load()
	file, err := other.openLockFile()
	must(t, err)
	defer file.Close()
	isLocked := func(start, length int64) bool {
		lock := unix.Flock_t{Type: unix.F_WRLCK, Start: start, Len: length}
		must(t, setLock(file.File, unix.F_OFD_GETLK, &lock))
		return lock.Type != unix.F_UNLCK
	}
	must(t, (&request{state: own}).withLock("scans/stuck", func() error {
		must(t, (&request{state: other}).withLock("bucket/a", func() error { return nil }))
		must(t, s.Put("a", "x"))
		if !isLocked(1<<62, 0) {
			t.Error("another server could change the object")
		}
		return nil
	}))
	if isLocked(0, 0) || len(own.locks.names) > 0 {
		t.Error("a lock remains")
	}
}

// A mount cannot be placed below an open directory, so the probe itself hangs here.
func TestAHungStateDirectoryIsReportedAndStopsNoRead(t *testing.T) {
	root := newTree(t, "projects", "far")
	before := startMapped(t, root, "scans ROOT/far", openWithoutRoot)
	must(t, before.In("scans").Put("a", "x"))
	open := before.In("scans").Begin("b")
	before.stop()
	thawed := make(chan struct{})
	thaw := sync.OnceFunc(func() { close(thawed) })
	defer thaw()
	s := startMapped(t, root, "scans ROOT/far", func(t *testing.T, config Config) *server {
		files := openWithoutRoot(t, config)
		stat := files.defaultState.stat
		files.defaultState.probe.Timeout = time.Millisecond
		files.defaultState.stat = func() (time.Time, error) {
			<-thawed
			return stat()
		}
		return files
	})
	scans := s.In("scans")
	s.awaitFinding(fileprotocol.DirectoryUnavailable, "the state directory")
	scans.Want("a", "x")
	if got := scans.List(""); got != "a" {
		t.Errorf("the bucket lists %q", got)
	}
	_, uploads := scans.ListMultipartUploads(t.Context(), &s3.ListMultipartUploadsInput{Bucket: new("scans")})
	_, parts := scans.ListParts(t.Context(), &s3.ListPartsInput{Bucket: new("scans"), Key: new("b"), UploadId: &open.ID})
	_, rules := scans.GetBucketCors(t.Context(), &s3.GetBucketCorsInput{Bucket: new("scans")})
	for _, err := range []error{scans.Put("a", "y"), scans.Delete("a"), uploads, parts, rules} {
		s.WantCode(err, "ServiceUnavailable")
	}
	thaw()
	s.awaitFinding(fileprotocol.DirectoryUnavailable, "")
	wait.For(t, func() error { return scans.Put("a", "y") })
}
