package setup

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

// ensureSharedDirs creates private directories of the file server in the directory that it serves.
func ensureSharedDirs(dir, owner string, names []string) error {
	uid, gid, err := lookupOwner(owner)
	if err != nil {
		return err
	}
	for _, name := range names {
		path := filepath.Join(dir, name)
		// NFS can let root create a directory, but not change its owner.
		err := os.Mkdir(path, 0o700)
		if err == nil {
			err = os.Lchown(path, uid, gid)
			if err != nil {
				_ = os.Remove(path)
			}
		} else if errors.Is(err, fs.ErrExist) {
			err = ensurePrivateDir(path, owner)
		}
		if errors.Is(err, fs.ErrPermission) {
			return fmt.Errorf("%w. If NFS exports %s with root_squash, run this command in that directory on the NFS server, and then run setup again: install -d -o %d -g %d -m 700 %s",
				err, dir, uid, gid, strings.Join(names, " "))
		}
		if err != nil && !errors.Is(err, syscall.EROFS) { // the server reports its own remedy for a read-only directory
			return err
		}
	}
	return nil
}
