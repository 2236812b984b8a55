//go:build linux

package shared

import (
	"fmt"
	"math/rand/v2"
	"os"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/fileserver/internal/servertest"
)

func copyInParts(c *servertest.Client, key, source string) error {
	u := c.Begin(key)
	out, err := c.UploadPartCopy(c.T.Context(), &s3.UploadPartCopyInput{
		Bucket: c.Bucket, Key: &key, UploadId: &u.ID, PartNumber: new(int32(1)), CopySource: new("bucket/" + source),
	})
	if err != nil {
		return err
	}
	u.ETags[1] = *out.CopyPartResult.ETag
	return u.Complete(1)
}

var copiers = []func(c *servertest.Client, key, source string) error{(*servertest.Client).Copy, copyInParts}

func (s *site) makeFolder(name string, gid int, mode uint32) {
	must(s.T, os.Mkdir(s.path(name), 0o700))
	must(s.T, os.Chown(s.path(name), alice, gid))
	must(s.T, unix.Chmod(s.path(name), mode))
}

func TestACopyGivesNoOneMoreThanItsSource(t *testing.T) {
	defer unix.Umask(unix.Umask(0))
	s := startSite(t, t.TempDir(), openAsRoot)
	s.makeFolder("other", users, 0o777)
	random := rand.New(rand.NewPCG(1, 0))
	for n := range 200 {
		source, target := fmt.Sprint("old", n), fmt.Sprint(pick(random, []string{"", "other/"}), "new", n)
		s.createFile(source, randomAccess(random, random.IntN(2) == 0), 0)
		old, _ := s.accessOf(source)
		caller := identity{uid: alice, gid: int(pick(random, testGIDs))}
		if s.kernelBits(caller, source)&4 == 0 {
			continue
		}
		must(t, copiers[n%2](s.As(caller.uid, caller.gid), target, source))
		for _, id := range everyone() {
			checkGain(t, old, alice, id, s.kernelBits(id, source), s.kernelBits(id, target))
		}
	}
}

func TestACopyKeepsTheAccessOfItsProject(t *testing.T) {
	s := startSite(t, t.TempDir(), openAsRoot)
	s.makeFolder("project", users, 0o771)
	inherited := acl{fileOwner: 7, fileGroup: 0, {namedGroup, project}: 7, aclMask: 7, others: 0}
	must(t, unix.Setxattr(s.path("project"), defaultACLAttribute, inherited.encode(), 0))
	must(t, s.Put("project/a/file", "x"))
	s.createFile("private", &access{uid: alice, gid: users, acl: aclOfMode(0o600)}, 0)
	s.createFile("readable", &access{uid: alice, gid: users, acl: aclOfMode(0o640)}, 0)
	for n, copyObject := range copiers {
		for source, want := range map[string]uint16{"project/a/file": 6, "readable": 4, "private": 0} {
			target := fmt.Sprint("project/", n, want, "/file")
			must(t, copyObject(s.Client, target, source))
			if got := s.kernelBits(identity{uid: colleague, gid: project}, target); got != want {
				t.Errorf("a member has the bits %o at copy %d of %s, want %o", got, n, source, want)
			}
		}
	}
}

func TestTheFoldersOfACopyAreAsPrivateAsThoseOfItsSource(t *testing.T) {
	defer unix.Umask(unix.Umask(0o027))
	s := startSite(t, t.TempDir(), openAsRoot)
	s.makeFolder("private", users, 0o700)
	s.makeFolder("private/open", users, 0o755)
	s.makeFolder("open", users, 0o755)
	s.makeFolder("open/private", users, 0o700)
	s.makeFolder("team", project, 0o2777)
	s.makeFolder("team/open", project, 0o2777)
	s.makeFolder("team/open/private", project, 0o2700)
	for n, copyObject := range copiers {
		for i, test := range []struct {
			source, below string
			top, deeper   uint32
		}{
			{"private/open", "", 0o700, 0o700},
			{"open/private", "", 0o750, 0o700},
			{"private", "", 0o700, 0o700},
			{"open/private", "team/", 0o2750, 0o2750},
			{"team/open/private", "team/", 0o2750, 0o2700},
		} {
			s.createFile(test.source+"/file", &access{uid: alice, gid: users, acl: aclOfMode(0o640)}, 0)
			top := fmt.Sprint(test.below, "copy", n, i)
			must(t, copyObject(s.Client, top+"/deeper/file", test.source+"/file"))
			for name, want := range map[string]uint32{top: test.top, top + "/deeper": test.deeper, top + "/deeper/file": 0o640} {
				if _, got := s.accessOf(name); got != want {
					t.Errorf("%s, a copy of %s, has the mode %o, want %o", name, test.source, got, want)
				}
			}
		}
	}
}
