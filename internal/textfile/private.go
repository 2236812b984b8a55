package textfile

import (
	"io/fs"
	"os"
	"syscall"
)

// Private reports whether other users cannot access a file with a secret. If root owns the file, the group may read it too,
// because Kubernetes mounts secrets that way for non-root users.
func Private(info fs.FileInfo) bool {
	forbidden := fs.FileMode(0o077)
	if owner, ok := info.Sys().(*syscall.Stat_t); ok && owner.Uid == 0 && os.Getuid() != 0 {
		forbidden = 0o037
	}
	return info.Mode().Perm()&forbidden == 0
}
