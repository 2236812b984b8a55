package backends

import (
	"errors"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/e2e/stage"
)

// TestSharedFileSystemConfinesRequests is the confinement test with a user whom the file system allows everything.
// The server reads links, and she owns both her links and their targets in other buckets.
func TestSharedFileSystemConfinesRequests(t *testing.T) {
	t.Parallel()
	stage.Require(t, "setfacl")
	s := serveShared(t, newSharedDir(t, ""), "--s3-read-links")
	s.shell(0, "setfacl -dm u:1001:rwx,u:65534:rwx . && setfacl -m u:1001:rwx .")
	testPreflights(t, s.site)
	s.shellUser = &shellUser{site: s}
	testConfinement(t, s.site)
	if s.shellUser.uploads < 4 {
		t.Errorf("the shell user has seen the parts of only %d uploads", s.shellUser.uploads)
	}
}

// shellUser changes the user's own folders during each request. A nil shellUser does nothing.
type shellUser struct {
	site    *sharedSite
	dirs    []string
	busy    sync.WaitGroup
	uploads int
}

// names returns the names in an area that lead to what the shell user swaps.
func (u *shellUser) names() []string {
	if u == nil {
		return nil
	}
	return []string{"swapped", "swapped/", "swapped/notes", "swapped/new", "link/", "link/notes", "file", "alias", "pipe", "pipe/x", "near", "through"}
}

// prepare gives the user ids, and puts links to protected files into her areas.
func (u *shellUser) prepare(t *testing.T) {
	if u == nil {
		return
	}
	u.site.doorward(t, u.site.gateway, "user", "update", "ann", "--posix-uid", "1001", "--posix-gid", "100")
	for _, a := range areas {
		dir, other := filepath.Join(u.site.objects, a.bucket, a.folder), filepath.Join(u.site.objects, "other")
		u.site.shell(aliceUID, "cd "+dir+"; cat "+other+"/notes; mkdir swapped; touch file; mkfifo pipe; ln -s "+other+" link; ln -s "+other+"/notes alias; "+
			"ln -s file near; ln -s swapped/notes through")
		u.site.shell(0, "chown 1001 "+other+"/notes")
		u.dirs = append(u.dirs, dir)
	}
}

// redirectParts makes the staging folder of three in four uploads lead to protected files.
func (u *shellUser) redirectParts(t *testing.T, staging string) {
	if u == nil {
		return
	}
	staging, other := filepath.Join(u.site.objects, staging), filepath.Join(u.site.objects, "other")
	parts, _ := filepath.Glob(staging + "/*")
	if len(parts) == 0 {
		return
	}
	u.uploads++
	switch u.uploads % 4 {
	case 1:
		must(t, errors.Join(os.Remove(parts[0]), os.Symlink(other+"/notes", parts[0])))
	case 2:
		must(t, errors.Join(os.Remove(parts[0]), os.Link(other+"/notes", parts[0])))
	case 3:
		must(t, errors.Join(os.RemoveAll(staging), os.Symlink(other, staging)))
	}
}

// during swaps the links and the FIFO with ordinary names while f runs.
func (u *shellUser) during(t *testing.T, f func()) {
	if u != nil {
		defer u.busy.Wait()
		u.busy.Go(func() {
			for range 5 {
				for _, dir := range u.dirs {
					swap(t, dir, "swapped", "link")
					swap(t, dir, "file", "alias")
					swap(t, dir, "file", "pipe")
				}
			}
		})
	}
	f()
}

// swap exchanges two names. If a request has deleted the first or second, it becomes an empty folder.
func swap(t *testing.T, dir, a, b string) {
	a, b = filepath.Join(dir, a), filepath.Join(dir, b)
	if err := unix.Renameat2(unix.AT_FDCWD, a, unix.AT_FDCWD, b, unix.RENAME_EXCHANGE); err == unix.ENOENT {
		_, _ = os.Mkdir(a, 0o777), os.Mkdir(b, 0o777)
	} else if err != nil {
		t.Error(err)
	}
}
