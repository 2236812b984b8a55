//go:build linux

package shared

import (
	"crypto/md5"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/fileserver/internal/call"
	"github.com/doorward/doorward/fileserver/internal/checksum"
	"github.com/doorward/doorward/fileserver/internal/multipart"
	"github.com/doorward/doorward/fileserver/internal/payload"
	"github.com/doorward/doorward/fileserver/internal/servertest"
	"github.com/doorward/doorward/internal/wait"
)

var firstPart, secondPart = servertest.Random(1, servertest.PartSize), servertest.Random(2, servertest.PartSize)

func (s *site) stagingOf(u *servertest.Upload) string {
	return s.path(filepath.Dir(u.Key), tempPrefix+u.ID)
}

// slotsOf returns the only file in an upload's staging folder.
func (s *site) slotsOf(u *servertest.Upload) string {
	s.T.Helper()
	names, _ := filepath.Glob(s.stagingOf(u) + "/*")
	if len(names) != 1 {
		s.T.Fatalf("the staging folder has %v, want one file", names)
	}
	return names[0]
}

func (s *site) expireAll() { s.server.ExpireUploads(s.T.Context(), time.Now().Add(time.Hour)) }

func wantFile(t *testing.T, name, want string) {
	t.Helper()
	if got, err := os.ReadFile(name); err != nil || string(got) != want {
		t.Errorf("%s has %.20q, %v; want %.20q", name, got, err, want)
	}
}

func TestAnUploadIsHiddenFromOtherUsers(t *testing.T) {
	s := startSite(t, t.TempDir(), openWithoutRoot)
	u := s.Begin("dir/a").SendAll("private")
	stolen := s.As(bob, users).Resume(u.Key, u.ID)
	stolen.ETags = u.ETags
	_, listed := stolen.ListParts(t.Context(), &s3.ListPartsInput{Bucket: s.Bucket, Key: &u.Key, UploadId: &u.ID})
	for _, err := range []error{listed, stolen.Send(2, "x"), stolen.Complete(1), stolen.Abort()} {
		s.WantCode(err, "NoSuchUpload")
	}
	if theirs, hers := len(stolen.Uploads()), len(s.Uploads()); theirs != 0 || hers != 1 {
		t.Errorf("bob lists %d uploads, and alice %d", theirs, hers)
	}
	key, err := filepath.Rel(s.folder, s.slotsOf(u))
	must(t, err)
	stolen.Want(key, "InvalidArgument")
	s.WantCode(stolen.Copy("copy", key), "InvalidArgument")
	if info, err := os.Stat(s.stagingOf(u)); err != nil || info.Mode().Perm() != 0o700 || s.List("") != "" {
		t.Errorf("the staging folder is %v, %v, and the bucket lists %q", info, err, s.List(""))
	}
	must(t, u.Complete(1))
}

func TestPartsOfOneSizeBecomeTheObjectInPlace(t *testing.T) {
	s := startSite(t, t.TempDir(), openWithoutRoot)
	u := s.Begin("a")
	for _, n := range []int32{2, 3, 1} {
		must(t, u.Send(n, []string{firstPart, secondPart, "end"}[n-1]))
	}
	slots, err := os.Stat(s.slotsOf(u))
	must(t, err)
	must(t, os.Chmod(s.slotsOf(u), slots.Mode()|os.ModeSetuid))
	must(t, u.Complete(1, 2, 3))
	s.Want("a", firstPart+secondPart+"end")
	if object, err := os.Stat(s.path("a")); err != nil || !os.SameFile(slots, object) || object.Mode()&os.ModeSetuid != 0 {
		t.Errorf("the object is %v, %v; want the slot file without set-ID bits", object, err)
	}
}

func TestAnUploadGetsTheDefaultACLOfItsCompletion(t *testing.T) {
	s := startSite(t, t.TempDir(), openWithoutRoot)
	const defaultACL = "system.posix_acl_default"
	withReader := acl{fileOwner: 7, {namedUser, bob}: 5, fileGroup: 0, aclMask: 5, others: 0}
	if err := unix.Setxattr(s.folder, defaultACL, withReader.encode(), 0); err != nil {
		t.Skipf("NOT TESTED: TMPDIR has no ACLs: %v", err)
	}
	kept, revoked := s.Begin("kept").SendAll(firstPart, "end"), s.Begin("revoked").SendAll(firstPart, "end")
	must(t, kept.Complete(1, 2))
	must(t, unix.Removexattr(s.folder, defaultACL))
	must(t, revoked.Complete(1, 2))
	for key, wantsEntry := range map[string]bool{"kept": true, "revoked": false} {
		if a, _ := s.accessOf(key); (a.acl[grantee{namedUser, bob}] != 0) != wantsEntry {
			t.Errorf("%s has %+v", key, a)
		}
	}
}

// TestAnUploadIsWrittenOnce counts the bytes at the device of a project that is a mount of its own.
func TestAnUploadIsWrittenOnce(t *testing.T) {
	servertest.RequireRoot(t)
	dir := t.TempDir()
	must(t, unix.Mount("tmpfs", dir, "tmpfs", 0, "size=1m"))
	t.Cleanup(func() { must(t, unix.Unmount(dir, unix.MNT_DETACH)) })
	disk := servertest.NewDisk(t, "ext4", filepath.Join(dir, "bucket"))
	s := startSite(t, dir, openAsRoot)
	parts := append(slices.Repeat([]string{servertest.Random(1, 8<<20)}, 4), servertest.Random(2, 6<<20+1))
	size := len(strings.Join(parts, ""))

	before := disk.Written()
	u := s.Begin("deep/a").SendAll(parts...)
	var stat unix.Stat_t
	must(t, unix.Stat(s.slotsOf(u), &stat))
	must(t, u.Complete(1, 2, 3, 4, 5))
	ratio := float64(disk.Written()-before) / float64(size)
	t.Logf("the device has received %.3f times the size", ratio)
	if ratio < 1 || ratio > 1.1 || stat.Uid != alice {
		t.Errorf("the device has received %.2f times the size, and the parts belonged to uid %d", ratio, stat.Uid)
	}
	s.Want("deep/a", strings.Join(parts, ""))
}

// alternating sends parts and completions to two servers in turn. One process can serve HTTP only once.
type alternating struct {
	*server
	other *server
	count atomic.Int32
}

func (a *alternating) next() *server { return []*server{a.server, a.other}[a.count.Add(1)%2] }

func (a *alternating) PutPart(r *call.Request, number int32, body payload.Body) (multipart.Content, error) {
	return a.next().PutPart(r, number, body)
}

func (a *alternating) CompleteUpload(r *call.Request, c *multipart.Completion) (*call.Object, error) {
	return a.next().CompleteUpload(r, c)
}

// TestTwoServersShareAnUpload sends each part and the completion twice, all at once.
func TestTwoServersShareAnUpload(t *testing.T) {
	config := Config{Dir: t.TempDir(), Log: servertest.NewLogger(t.Output())}
	both := &alternating{server: openWithoutRoot(t, config), other: openWithoutRoot(t, config)}
	c, _ := servertest.Serve(t, both, servertest.NewConfig(servertest.NewSocket(t)))
	must(t, c.MakeBucket())
	contents := []string{firstPart, secondPart, "end"}
	for seed := range uint64(4) {
		u := c.Begin("a")
		var senders sync.WaitGroup
		for _, i := range rand.New(rand.NewPCG(seed, 0)).Perm(2 * len(contents)) {
			number, content := int32(i/2+1), contents[i/2]
			u.ETags[number] = fmt.Sprintf(`"%x"`, md5.Sum([]byte(content)))
			senders.Go(func() { c.WantCode(c.Resume(u.Key, u.ID).Send(number, content), "") })
		}
		senders.Wait()
		for range 2 {
			senders.Go(func() { c.WantCode(u.Complete(1, 2, 3), "") })
		}
		senders.Wait()
		c.Want("a", strings.Join(contents, ""))
		if entries, _ := os.ReadDir(filepath.Join(config.Dir, "bucket")); len(entries) != 1 {
			t.Errorf("seed %d: the bucket has %v", seed, entries)
		}
	}
}

func TestAShortenedPartIsInvalid(t *testing.T) {
	s := startSite(t, t.TempDir(), openWithoutRoot)
	u := s.Begin("a").SendAll(firstPart, secondPart)
	must(t, os.Truncate(s.slotsOf(u), servertest.PartSize+10))
	s.WantCode(u.Complete(1, 2), "InvalidPart")
	s.WantCode(u.Complete(2), "InvalidPart")
}

func TestPurgedPartsNeverBecomeZeros(t *testing.T) {
	for name, purge := range map[string]func(slots string) error{
		"the file":   os.Remove,
		"the folder": func(slots string) error { return os.RemoveAll(filepath.Dir(slots)) },
	} {
		t.Run(name, func(t *testing.T) {
			s := startSite(t, t.TempDir(), openWithoutRoot)
			u := s.Begin("a").SendAll(firstPart)
			must(t, purge(s.slotsOf(u)))
			s.WantCode(u.Complete(1), "InvalidPart")
			must(t, u.Send(2, secondPart))
			s.WantCode(u.Complete(1, 2), "InvalidPart")
			s.Want("a", "NoSuchKey")
			must(t, u.Send(1, firstPart))
			must(t, u.Complete(1, 2))
			s.Want("a", firstPart+secondPart)
		})
	}
}

// TestAShellCannotRedirectParts replaces the slot file or the staging folder, so that they lead to another file of the caller.
func TestAShellCannotRedirectParts(t *testing.T) {
	for name, replace := range map[string]func(slots, victim string) error{
		"a symbolic link": func(slots, victim string) error { return os.Symlink(victim, slots) },
		"a hard link":     func(slots, victim string) error { return os.Link(victim, slots) },
		"a FIFO":          func(slots, _ string) error { return syscall.Mkfifo(slots, 0o666) },
		"a link as the folder": func(slots, victim string) error {
			_ = os.Remove(filepath.Dir(slots)) // otherwise the next call fails
			return os.Symlink(filepath.Dir(victim), filepath.Dir(slots))
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := startSite(t, t.TempDir(), openWithoutRoot)
			for _, end := range []func(*servertest.Upload){func(u *servertest.Upload) { must(t, u.Abort()) }, func(*servertest.Upload) { s.expireAll() }} {
				u := s.Begin("a").SendAll(firstPart)
				slots, outside := s.slotsOf(u), t.TempDir()
				victim := filepath.Join(outside, filepath.Base(slots))
				must(t, os.Chmod(outside, 0o700))
				must(t, os.WriteFile(victim, []byte(secondPart), 0o600))
				must(t, os.Remove(slots))
				must(t, replace(slots, victim))
				if u.Complete(1) == nil || u.Send(2, "end") == nil && u.Complete(1, 2) == nil {
					t.Error("the upload was completed")
				}
				end(u)
				s.Want("a", "NoSuchKey")
				wantFile(t, victim, secondPart)
				if entries, _ := os.ReadDir(outside); len(entries) != 1 || len(s.Uploads()) > 0 {
					t.Errorf("outside the bucket are %v, and %d uploads remain", entries, len(s.Uploads()))
				}
			}
		})
	}
}

func TestExchangedStagingFoldersPublishNoOtherUpload(t *testing.T) {
	s := startSite(t, t.TempDir(), openWithoutRoot)
	public, secret := s.Begin("public").SendAll(firstPart), s.Begin("secret").SendAll(secondPart)
	must(t, unix.Renameat2(unix.AT_FDCWD, s.stagingOf(public), unix.AT_FDCWD, s.stagingOf(secret), unix.RENAME_EXCHANGE))
	s.WantCode(public.Complete(1), "InvalidPart")
}

func TestAStagingFolderThatOthersCanWriteGetsNoParts(t *testing.T) {
	s := startSite(t, t.TempDir(), openWithoutRoot)
	u := s.Begin("a").SendAll(firstPart)
	must(t, os.Chmod(s.stagingOf(u), 0o770))
	s.WantCode(u.Send(2, "end"), "AccessDenied")
	s.WantCode(u.Complete(1), "AccessDenied")
	must(t, u.Abort())
	must(t, s.RemoveBucket())
}

func TestTheStagingFolderOfAColleagueIsOnlyReported(t *testing.T) {
	s := startSite(t, t.TempDir(), openAsRoot)
	u := s.Begin("a").SendAll(firstPart)
	slots := s.slotsOf(u)
	must(t, os.Chown(s.stagingOf(u), bob, -1))
	must(t, os.Chmod(s.stagingOf(u), 0o755))
	s.WantCode(u.Send(2, "end"), "AccessDenied")
	s.WantCode(u.Complete(1), "AccessDenied")
	must(t, u.Abort())
	wantFile(t, slots, firstPart)
	s.wantReport(u)
}

// wantReport checks that the log names a staging folder that the server has left.
func (s *site) wantReport(u *servertest.Upload) {
	s.T.Helper()
	if want := fmt.Sprintf(`as root, remove the folder \"%s\"`, s.stagingOf(u)); !strings.Contains(s.log.String(), want) {
		s.T.Errorf("the log lacks %s: %s", want, s.log)
	}
}

// TestALastPartThatArrivesFirstGetsItsSlot sends part 1 when the server has begun the last part.
func TestALastPartThatArrivesFirstGetsItsSlot(t *testing.T) {
	s := startSite(t, t.TempDir(), openWithoutRoot)
	s.server.firstPartTimeout = time.Minute
	u, last := s.Begin("a"), secondPart[1:]
	u.ETags[2] = fmt.Sprintf(`"%x"`, md5.Sum([]byte(last)))
	var sender sync.WaitGroup
	sender.Go(func() { s.WantCode(s.Resume(u.Key, u.ID).Send(2, last), "") })
	wait.For(t, func() error {
		locks, err := (&upload{request: &request{server: s.server, state: s.server.defaultState.current.Load()}, id: u.ID}).openLocks()
		must(t, err)
		defer locks.Close()
		probe := &unix.Flock_t{Type: unix.F_WRLCK, Start: locks.start + transferByte, Len: 1}
		if err := setLock(locks.File, unix.F_OFD_GETLK, probe); err != nil || probe.Type == unix.F_UNLCK {
			return fmt.Errorf("no part is arriving: %v", err)
		}
		return nil
	})
	u.SendAll(firstPart)
	sender.Wait()
	s.slotsOf(u)
	must(t, u.Complete(1, 2))
	s.Want("a", firstPart+last)
}

func TestALongBodyStaysOutOfTheNextSlot(t *testing.T) {
	var file strings.Builder
	body := payload.Body{Reader: strings.NewReader("12345"), Size: 4}
	if _, _, err := body.Store(&boundedWriter{&file, body.Size}); err == nil || file.Len() > 4 {
		t.Errorf("wrote %q, with the result %v", &file, err)
	}
}

func TestExpiryRemovesOnlyTheFilesOfItsUpload(t *testing.T) {
	s := startSite(t, t.TempDir(), openWithoutRoot)
	u := s.Begin("dir/a").SendAll(firstPart)
	slots := s.slotsOf(u)
	kept := []string{s.stagingOf(u) + "/notes", s.stagingOf(u) + "/" + newTempName(), s.path("dir", newTempName())}
	for _, name := range kept {
		must(t, os.WriteFile(name, []byte("kept"), 0o600))
	}
	s.expireAll()
	for _, name := range kept {
		wantFile(t, name, "kept")
	}
	if _, err := os.Lstat(slots); err == nil || len(s.Uploads()) > 0 {
		t.Errorf("the upload or its parts remain; the log has: %s", s.log)
	}
	s.wantReport(u)
}

func TestExpiryForgetsTheUploadsOfABucketThatAShellHasRemoved(t *testing.T) {
	s := startSite(t, t.TempDir(), openWithoutRoot)
	s.Begin("dir/a").SendAll("x")
	must(t, os.RemoveAll(s.folder))
	s.expireAll()
	if left, _ := filepath.Glob(filepath.Join(s.server.Dir, stateDir, bucketState("bucket"), "uploads", "*")); len(left) > 0 {
		t.Errorf("%v remains: %s", left, s.log)
	}
}

func TestExpiryHasOnlyThePermissionsOfItsUser(t *testing.T) {
	s := startSite(t, t.TempDir(), openAsRoot)
	u := s.Begin("dir/a").SendAll(firstPart)
	slots := s.slotsOf(u)
	must(t, os.Chown(s.path("dir"), bob, users))
	must(t, os.Chmod(s.path("dir"), 0o700))
	s.expireAll()
	wantFile(t, slots, firstPart)
	s.wantReport(u)

	must(t, os.Chown(s.path("dir"), alice, users))
	s.server.ExpireUploads(t.Context(), time.Time{})
	left, _ := filepath.Glob(filepath.Join(s.server.Dir, stateDir, bucketState("bucket"), "uploads", "*"))
	if _, err := os.Lstat(s.stagingOf(u)); err == nil || len(left) > 0 {
		t.Errorf("the parts or %v remain after the next pass: %s", left, s.log)
	}
}

// Release c7902439 would take a longer description for a part with content.
func TestADescriptionIsShorterThanAPartOfTheRelease(t *testing.T) {
	u := &upload{id: "00000000-0000-0000-0000-000000000000"}
	sum := checksum.Sum{Algorithm: "XXHASH128", Type: "FULL_OBJECT", Value: strings.Repeat("A", 88)}
	longest := part{Content: multipart.Content{ETag: `"` + strings.Repeat("0", 32) + `"`, Checksum: sum, Size: 5 << 30},
		Modified: time.Now(), File: u.filePrefix() + newTempName(), Offset: maxSlotFile}
	if data, err := json.Marshal(longest); err != nil || len(data) >= partTrailer {
		t.Errorf("the description has %d bytes, %v", len(data), err)
	}
}
