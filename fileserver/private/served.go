package private

import (
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// One metadata directory can have served several directories of objects, as after a start without --s3-root, and each can name its
// large values. So each has an ID, which moves with it, and [layout.served] has a file with the last path of each ID.

// servedPrefix starts an ID, which is the name of an empty file in [lockDir]. A copy that is merged into a directory adds its own.
const servedPrefix = "directory-"

func (l layout) listOwnIDs() (ids []string, _ error) {
	entries, err := os.ReadDir(filepath.Join(l.objects, lockDir))
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), servedPrefix) {
			ids = append(ids, e.Name())
		}
	}
	return ids, ignoreMissing(err)
}

// recordServed runs at the start. It only logs a failure, because the disk may be read-only or full.
func (b *Backend) recordServed() {
	isNew, err := b.writeServed()
	if err != nil {
		b.log.Warn("cannot record the directory of the objects", "directory", b.dirs.objects, "reason", err)
	} else if others := b.dirs.checkSoleDirectory(); isNew && others != nil {
		b.log.Warn("the directory of the objects differs from that of an earlier start", "directory", b.dirs.objects, "reason", others)
	}
}

func (b *Backend) writeServed() (isNew bool, _ error) {
	ids, err := b.dirs.listOwnIDs()
	if err != nil {
		return false, err
	}
	if ids == nil {
		ids = []string{servedPrefix + rand.Text()}
		if err := b.disk.WriteFile(filepath.Join(b.dirs.objects, lockDir, ids[0]), nil); err != nil {
			return false, err
		}
	}
	if err := b.disk.MakeFolders(b.dirs.served()); err != nil {
		return false, err
	}
	for _, id := range ids {
		file := filepath.Join(b.dirs.served(), id)
		path, err := os.ReadFile(file)
		isNew = isNew || err != nil
		if string(path) == b.dirs.objects {
			continue
		}
		if err := b.disk.WriteFile(file, []byte(b.dirs.objects)); err != nil {
			return isNew, err
		}
	}
	return isNew, nil
}

// checkSoleDirectory fails unless these objects are the only ones that starts have recorded.
func (l layout) checkSoleDirectory() error {
	own, err1 := l.listOwnIDs()
	entries, err2 := os.ReadDir(l.served())
	if err := errors.Join(err1, ignoreMissing(err2)); err != nil {
		return err
	}
	var others error
	var paths string
	isRecorded := false
	for _, e := range entries {
		file := filepath.Join(l.served(), e.Name())
		if slices.Contains(own, e.Name()) {
			isRecorded = true
		} else if strings.HasPrefix(e.Name(), servedPrefix) {
			path, _ := os.ReadFile(file) // only for the message
			paths += fmt.Sprintf(", but has recorded %s", path)
			others = errors.Join(others, fmt.Errorf("%s has also served another directory, last at %s. If your objects are there, name it with --s3-root to the server, "+
				"and with --objects to --verify and --prune-values. Only if it has no objects that you need, delete %s", l.metadata, path, file))
		}
	}
	if isRecorded {
		return others
	}
	return fmt.Errorf("no start has recorded that %s has the objects%s: name their directory with --objects, or start the server once with its usual --s3-root, and all disks mounted and writable", l.objects, paths)
}
