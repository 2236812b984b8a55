package server

import (
	"errors"
	"io/fs"
	"os"
	"syscall"
)

// restoreOwner transfers root's files in a data directory to the directory's owner. Otherwise the service, which runs
// as that user, could not open them.
func restoreOwner(dir string) error {
	if os.Getuid() != 0 {
		return nil
	}
	root, err := os.OpenRoot(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer root.Close()
	info, err := root.Stat(".")
	if err != nil {
		return err
	}
	owner, ok := info.Sys().(*syscall.Stat_t)
	if !ok || owner.Uid == 0 {
		return nil
	}
	return fs.WalkDir(root.FS(), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := entry.Info()
		if err != nil {
			return err
		}
		has, ok := info.Sys().(*syscall.Stat_t)
		// Skip hard links: the owner may have linked one of root's files here.
		if !ok || has.Uid != 0 || !entry.IsDir() && (!entry.Type().IsRegular() || has.Nlink != 1) {
			return nil
		}
		return root.Lchown(name, int(owner.Uid), int(owner.Gid))
	})
}
