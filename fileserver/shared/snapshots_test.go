//go:build linux

package shared

import (
	"fmt"
	"os"
	"runtime"
	"strings"
	"sync"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/fileserver/internal/servertest"
)

func withSnapshots(open func(*testing.T, Config) *server) func(*testing.T, Config) *server {
	return func(t *testing.T, config Config) *server {
		config.SnapshotFolders = snapshotFolders
		config.ReadLinks = true
		return open(t, config)
	}
}

func TestNoRequestEntersASnapshotFolder(t *testing.T) {
	s := startSite(t, t.TempDir(), withSnapshots(openWithoutRoot))
	for _, dir := range []string{".snap/", ".snapshot/", ".snapshots/", "deep/.zfs/"} {
		must(t, os.MkdirAll(s.path(dir, "empty"), 0o777))
		must(t, os.WriteFile(s.path(dir, "a"), []byte("old"), 0o666))
		_, _, read := s.Read(dir+"a", nil)
		_, list := s.ListObjectsV2(t.Context(), &s3.ListObjectsV2Input{Bucket: s.Bucket, Prefix: &dir})
		_, upload := s.CreateMultipartUpload(t.Context(), &s3.CreateMultipartUploadInput{Bucket: s.Bucket, Key: new(dir + "a")})
		for i, err := range []error{read, list, upload, s.Put(dir, ""), s.Put(dir+"a", "new"), s.Copy("copy", dir+"a"), s.Delete(dir + "a"), s.Delete(dir + "empty/"), s.Delete(dir)} {
			if !strings.Contains(fmt.Sprint(err), "--snapshot-folders") {
				t.Errorf("%s, request %d: %v", dir, i, err)
			}
		}
		wantFile(t, s.path(dir, "a"), "old")
	}
	s.wantKeys("/", "deep/")
	s.wantPage("", "", false)
	s.wantPage("", "", false, measuring)
	must(t, os.Symlink(".snap/a", s.path("link")))
	s.Want("link", "NoSuchKey")
	if log := s.log.String(); strings.Count(log, "omits") != 1 || !strings.Contains(log, s.path(".snap")) {
		t.Errorf("the log is %q", log)
	}
}

func TestAFolderThatARequestCreatedIsNoSnapshot(t *testing.T) {
	dir := t.TempDir()
	before := startSite(t, dir, openWithoutRoot)
	must(t, before.Put(".snap/a", "stored"))
	must(t, os.Mkdir(before.path(".snapshots"), 0o777))
	must(t, before.Put(".snapshots/", "")) // this record does not show that a request has created the folder
	before.stop()
	s := startSite(t, dir, withSnapshots(openWithoutRoot))
	s.Want(".snap/a", "stored")
	must(t, s.Put(".zfs", "a file"))
	s.wantKeys("", ".snap/a .zfs")
	s.wantKeys("/", ".zfs .snap/")
	var writers sync.WaitGroup
	for n := range 40 {
		writers.Go(func() { s.WantCode(s.Put(fmt.Sprint(n/8, "/.snapshot/", n), "x"), "") })
	}
	writers.Wait()
}

func TestASnapshotNameHidesNoUploadFromAQuota(t *testing.T) {
	s := startSite(t, t.TempDir(), withSnapshots(openAsRoot))
	must(t, s.Put(".snap/a", "x"))
	must(t, os.Chmod(s.path(".snap"), 0o700))
	s.Client = s.As(bob, users)
	s.wantPage("", "", true)
	s.wantPage("", ".snap/a", false, measuring)
}

func TestOnlyTheTemporaryNamesOfNFSAreNoObjects(t *testing.T) {
	const silly = ".nfs00000000000000a100000001"
	s := startSite(t, t.TempDir(), openWithoutRoot)
	must(t, os.WriteFile(s.path(silly), nil, 0o666))
	s.Want(silly, "InvalidArgument")
	must(t, s.Put(".nfsrc", "x"))
	s.wantPage("", ".nfsrc", false)
}

func TestAnUploadStartsWhileAnotherRequestCreatesItsFolder(t *testing.T) {
	s := startSite(t, t.TempDir(), withSnapshots(openWithoutRoot))
	r := &request{server: s.server, bucket: *s.Bucket, state: s.server.defaultState.current.Load()}
	must(t, s.Put("recorded/a", "x"))
	must(t, os.Mkdir(s.path(".snap"), 0o777))
	result := make(chan error, 1)
	must(t, r.withLock("bucket/.snap", func() error {
		go func() {
			_, err := s.CreateMultipartUpload(t.Context(), &s3.CreateMultipartUploadInput{Bucket: s.Bucket, Key: new(".snap/b")})
			result <- err
		}()
		for len(result) == 0 && !r.state.locks.hasWaiter() {
			runtime.Gosched()
		}
		return unix.Rename(s.path("recorded"), s.path(".snap")) // the folder gets its record
	}))
	must(t, <-result)
}

func (l *locks) hasWaiter() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, lock := range l.names {
		if lock.users > 1 {
			return true
		}
	}
	return false
}

func TestStatusDoesNotSuggestMappingSnapshots(t *testing.T) {
	dir := t.TempDir()
	must(t, os.Mkdir(dir+"/~snapshot", 0o755))
	must(t, os.Mkdir(dir+"/pi_smith", 0o755))
	causes, err := openWithoutRoot(t, Config{Dir: dir, Log: servertest.NewLogger(t.Output()), SnapshotFolders: []string{"~snapshot"}}).describeUnserved()
	if err != nil || len(causes) != 1 || !strings.Contains(causes[0], "pi_smith") {
		t.Errorf("got %q, %v", causes, err)
	}
}
