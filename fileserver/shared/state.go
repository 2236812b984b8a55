//go:build linux

package shared

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"strings"
	"syscall"

	"github.com/doorward/doorward/fileserver/durable"
)

// bucketsDir has a folder in a [state] for each bucket.
const bucketsDir = "buckets"

// state is an open state directory. It holds locks, the descriptions of unfinished uploads, the settings of buckets and the records
// that do not fit into extended attributes. It is private to the server's account, and all servers of its buckets share it.
type state struct {
	*os.Root
	opened syscall.Stat_t
	locks  locks
	disk   durable.Syncer
}

// openState opens a directory that only the server's account can access. It does not follow a link at the end of the path.
func (s *server) openState(dir string) (*state, error) {
	named, err := os.Lstat(dir)
	if err != nil {
		return nil, err
	}
	st := &state{opened: *named.Sys().(*syscall.Stat_t), disk: s.Disk}
	if owner := int(st.opened.Uid); !named.IsDir() || owner != s.own.uid || named.Mode().Perm() != 0o700 {
		return nil, fmt.Errorf("it has the owner %d and the mode %v", owner, named.Mode())
	}
	st.Root, err = os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	if info, err := st.Stat("."); err != nil || !os.SameFile(named, info) {
		st.Close()
		return nil, cmp.Or(err, errStateReplaced)
	}
	return st, nil
}

var errStateReplaced = errors.New("another directory has replaced it")

// prepare tries a lock and a hard link. It creates [bucketsDir], whose absence an NFS client would cache.
func (st *state) prepare() error {
	file, err := st.openLockFile()
	if err != nil {
		return fmt.Errorf("cannot write to %s: %w: add it to the unit's ReadWritePaths, give everything in it to uid %d, or choose a writable directory", st.Name(), err, st.opened.Uid)
	}
	defer file.Close()
	if err := file.lockByte(0, syscall.F_RDLCK); err != nil {
		return fmt.Errorf("%s does not support locks: %w: mount Lustre with the option flock, and run rpc.statd for NFSv3", st.Name(), err)
	}
	probe := newTempName()
	if err := cmp.Or(st.Link(lockFile, probe), st.Remove(probe)); err != nil {
		return fmt.Errorf("%s does not support hard links, which conditional uploads need: %w: serve another file system", st.Name(), err)
	}
	_ = st.makeFolder(bucketsDir) // a full disk must not prevent the start
	return nil
}

// locate returns the path for a shell of a name.
func (st *state) locate(name string) string { return path.Join(st.Name(), name) }

// bucketState returns the folder in a [state] for the bucket with which a path begins.
func bucketState(name string) string {
	bucket, _, _ := strings.Cut(name, "/")
	return bucketsDir + "/" + bucket
}

// replace atomically replaces a file in an existing folder.
func (st *state) replace(name string, data []byte) error {
	return st.disk.Replace(st.Root, name, newTempName(), data)
}

// makeFolder creates a folder, and the missing folders above it.
func (st *state) makeFolder(dir string) error {
	err := st.Mkdir(dir, 0o700)
	if errors.Is(err, fs.ErrNotExist) && dir != "." {
		if err := st.makeFolder(path.Dir(dir)); err != nil {
			return err
		}
		err = st.Mkdir(dir, 0o700)
	}
	if errors.Is(err, fs.ErrExist) {
		return nil
	}
	if err != nil {
		return err
	}
	// Not observable: ext4 and XFS commit a new folder together with the first file that is synced in it.
	return st.syncFolder(path.Dir(dir))
}

// writeState replaces a file in the request's state, and creates its folder.
func (r *request) writeState(name string, data []byte) error {
	return r.asServer(func() error {
		if err := r.state.makeFolder(path.Dir(name)); err != nil {
			return err
		}
		return r.state.replace(name, data)
	})
}

// removeDurably removes a file or folder, if it exists.
func (st *state) removeDurably(name string) error {
	if err := st.RemoveAll(name); err != nil {
		return err
	}
	return st.syncFolder(path.Dir(name))
}
