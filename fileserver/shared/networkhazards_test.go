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
	smithyhttp "github.com/aws/smithy-go/transport/http"
	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/fileserver/internal/servertest"
	"github.com/doorward/doorward/internal/wait"
)

func (s *site) wantKeys(delimiter, want string) {
	s.T.Helper()
	if got := s.List(delimiter); got != want {
		s.T.Errorf("the bucket lists %q, want %q", got, want)
	}
}

func testChangedNames(t *testing.T, a, _ *site) {
	must(t, a.Put("runs/latest/x", "monday"))
	a.Want("runs/latest/x", "monday")
	a.Want("runs/done", "NoSuchKey")
	must(t, os.Rename(a.path("runs/latest"), a.path("runs/archive")))
	must(t, a.Put("runs/latest/x", "tuesday"))
	wantFile(t, a.path("runs/archive/x"), "monday")

	a.Want("runs/done", "NoSuchKey")
	must(t, os.WriteFile(a.path("runs/done"), nil, 0o644))
	must(t, a.Delete("runs/done"))
	a.wantKeys("", "runs/archive/x runs/latest/x")
	must(t, os.WriteFile(a.path("runs/archive/y"), nil, 0o644))
	a.wantKeys("", "runs/archive/x runs/archive/y runs/latest/x")

	must(t, os.Rename(a.folder, a.folder+"-old"))
	a.WantCode(a.Put("runs/archive/x", "wednesday"), "NoSuchBucket")
}

func testForeignWrites(t *testing.T, a, b *site) {
	for _, write := range []func() error{
		func() error { return b.Put("head", "foreign") },
		func() error { return os.WriteFile(a.path("head"), []byte("foreign"), 0) },
	} {
		must(t, a.Put("head", "old"))
		old, _, err := a.Read("head", nil)
		must(t, err)
		conditional := a.With(func(o *s3.Options) {
			o.APIOptions = append(o.APIOptions, smithyhttp.SetHeaderValue("If-Match", *old.ETag))
		})
		finish := conditional.StallPut("head", servertest.Random(1, 2<<20))
		a.wantKeys("", "head") // which fills the caches
		must(t, write())
		a.WantCode(finish(), "PreconditionFailed")
		wantFile(t, a.path("head"), "foreign")
	}
}

func testForeignRenewal(t *testing.T, a, b *site) {
	must(t, a.Put("a", "x"))
	old := time.Unix(1e9, 0)
	must(t, os.Chtimes(a.path("a"), old, old))
	b.wantKeys("", "a")
	_, err := a.CopyObject(t.Context(), &s3.CopyObjectInput{Bucket: a.Bucket, Key: new("a"), CopySource: new("bucket/a"), MetadataDirective: "REPLACE"})
	must(t, err)
	page, err := b.ListObjectsV2(t.Context(), &s3.ListObjectsV2Input{Bucket: b.Bucket})
	must(t, err)
	if page.Contents[0].LastModified.Equal(old) {
		t.Error("the listing has the old date")
	}
}

func testCopiedParts(t *testing.T, a, _ *site) {
	must(t, a.Begin("a").SendAll("unlisted", "copied").Complete(2))
	wantFile(t, a.path("a"), "copied")
}

func testOpenDeletedFile(t *testing.T, a, b *site) {
	must(t, a.Put("salaries", "secret"))
	must(t, a.server.during(identity{uid: alice, gid: users}, identity{}, func() error {
		f, err := os.Open(a.server.locate("bucket/salaries"))
		t.Cleanup(func() { f.Close() })
		return err
	}))
	must(t, a.Delete("salaries"))
	b.wantKeys("", "")
	entries, err := os.ReadDir(a.folder)
	must(t, err)
	for _, e := range entries {
		b.Want(e.Name(), "InvalidArgument")
	}
}

func testPurgedLocks(t *testing.T, a, b *site) {
	for _, s := range []*site{a, b} {
		must(t, os.Remove(a.path("..", stateDir, lockFile)))
		must(t, s.Begin("a").SendAll("part").Complete(1))
		must(t, os.Remove(a.path("..", stateDir, lockFile)))
		must(t, s.Put("a", "new"))
	}
}

func TestWritesContinueAfterAPurgeOfTheLockFile(t *testing.T) {
	s := startSite(t, t.TempDir(), openWithoutRoot)
	testPurgedLocks(t, s, s)
	name := s.path("..", stateDir, lockFile)
	must(t, os.Chtimes(name, time.Unix(1, 0), time.Unix(1, 0)))
	s.server.ExpireUploads(t.Context(), time.Time{})
	if info, err := os.Stat(name); err != nil || info.ModTime().Unix() == 1 {
		t.Errorf("a purge job would take the lock file for unused: %v", err)
	}
}

func testReadBetweenRenames(t *testing.T, a, b *site) {
	must(t, a.Put("a", "content"))
	must(t, os.Chtimes(a.path(""), time.Time{}, time.Now().Add(-time.Hour)))
	var reader sync.WaitGroup
	defer reader.Wait()
	writer := &request{server: a.server, state: a.server.defaultState.current.Load(), assumed: new(identity)}
	must(t, writer.withLock("bucket/missing", func() error { // a read that took this lock would never return
		_, _, err := b.Read("missing", nil)
		b.WantCode(err, "NoSuchKey")
		return nil
	}))
	must(t, writer.withLock("bucket/a", func() error {
		must(t, os.Rename(a.path("a"), a.path("away")))
		reader.Go(func() { b.Want("a", "content") })
		locks := &b.server.defaultState.current.Load().locks
		wait.Until(t, "the reader waits", func() bool {
			locks.mu.Lock()
			defer locks.mu.Unlock()
			return len(locks.names) > 0 || t.Failed()
		})
		return os.Rename(a.path("away"), a.path("a"))
	}))
}

func testSquashedRoot(t *testing.T, a, _ *site) {
	must(t, os.Chmod(a.folder, 0o755))
	for uid, want := range map[int]string{0: "root_squash, the server cannot run as root", serviceID: "on the NFS server"} {
		s := &server{Config: Config{Dir: a.server.locate("bucket")}, own: identity{uid: uid}}
		if err := s.openFiles(); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("uid %d: %v", uid, err)
		}
	}
}

// testNFS4ACLs sets and reads POSIX ACLs at the NFS server, which translates them.
func testNFS4ACLs(t *testing.T, a, _ *site) {
	withBob := acl{fileOwner: 6, {namedUser, bob}: 6, fileGroup: 0, aclMask: 6, others: 0}
	inherited := acl{fileOwner: 7, {namedUser, colleague}: 7, fileGroup: 7, aclMask: 7, others: 0}
	must(t, unix.Setxattr(a.folder, "system.posix_acl_default", inherited.encode(), 0))
	for key, row := range map[string]struct {
		gid, wantGID uint32
		old, want    acl
		code         string
	}{
		"an ACL":                  {users, users, withBob, withBob, ""},
		"a mode":                  {users, users, aclOfMode(0o640), aclOfMode(0o640), ""},
		"an ACL of another group": {project, project, withBob, withBob, "AccessDenied"},
		"a mode of another group": {project, users, aclOfMode(0o664), aclOfMode(0o644), ""},
	} {
		for _, write := range []func() error{
			func() error { return a.Put(key, "new") },
			func() error { return a.Begin(key).SendAll("new").Complete(1) },
		} {
			a.createFile(key, &access{uid: alice, gid: row.gid, acl: row.old}, 0)
			err := write()
			a.WantCode(err, row.code)
			if err != nil && !strings.Contains(err.Error(), "NFSv4 ACL") {
				t.Errorf("%s: the error lacks the reason: %v", key, err)
			}
			if got, _ := a.accessOf(key); !got.equals(&access{uid: alice, gid: row.wantGID, acl: row.want}) {
				t.Errorf("%s has become %+v", key, got)
			}
		}
	}
}

func testCephSnapshots(t *testing.T, a, _ *site) {
	must(t, a.Put("dir/a", "secret")) // so the folder has a record
	must(t, os.Mkdir(a.path("dir/.snap/nightly"), 0o755))
	a.Want("dir/.snap/nightly/a", "AccessDenied")
	a.WantCode(a.Delete("dir/.snap/nightly/"), "AccessDenied")
	a.WantCode(a.Put("dir/.snap/new/", ""), "AccessDenied")
	wantFile(t, a.path("dir/.snap/nightly/a"), "secret")
	must(t, a.Put("dir/.snapshots/a", "ordinary"))
	a.wantKeys("", "dir/.snapshots/a dir/a")
}
