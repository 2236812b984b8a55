//go:build linux

package shared

import (
	"path"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/fileserver/internal/fault"
)

var errSnapshots = fault.AccessDenied("The path contains a folder with the name under which a file system shows its snapshots, which the file server does not serve. " +
	"Rename the folder in a shell, or have an administrator change the server's option --snapshot-folders.")

func (s *server) isSnapshotName(name string) bool { return slices.Contains(s.SnapshotFolders, name) }

// rejectSnapshots returns [errSnapshots] for a folder that may hold snapshots. They show each file under further keys, which a Deny does
// not match. A folder that a request has created holds none.
func (r *request) rejectSnapshots(parent folder, name string) error {
	if !r.isSnapshotName(name) {
		return nil
	}
	e, err := r.openEntry(parent, name, true)
	if isMissing(err) {
		return nil
	}
	if err != nil {
		return err
	}
	defer e.file.Close()
	if e.record.Implied != "" && !e.isCephSnapshots(parent) {
		return nil
	}
	if _, isLogged := r.withSnapshots.LoadOrStore(r.bucket, true); !isLogged {
		r.Log.Info("a bucket omits a folder, and any further one with a name in the option --snapshot-folders", "bucket", r.bucket, "folder", r.locate(e.path))
	}
	return errSnapshots
}

// isCephSnapshots reports whether an open folder has the snapshots of its parent on CephFS. That folder derives its attributes from
// the parent, so a record would prove nothing.
func (e *entry) isCephSnapshots(parent folder) bool {
	if stat, err := parent.describe("."); err != nil || stat.Ino == e.stat.Ino {
		return true
	}
	_, err := unix.Getxattr(parent.procPath("."), "ceph.dir.entries", nil) // with FUSE, the inodes differ
	return path.Base(e.path) == ".snap" && err != unix.ENOTSUP && err != unix.ENODATA
}
