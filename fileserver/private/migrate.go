package private

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"syscall"
	"time"
)

// Release 1bbb8c3f stored each attribute of PATH in the file attributes/PATH/meta/NAME. PATH is
// BUCKET/KEY for a current object, and the absolute path at that time for a noncurrent version.

// legacyVersionPath matches the PATH of a noncurrent version, wherever the data directory was.
var legacyVersionPath = regexp.MustCompile(`/versions/([^/]+(?:/[0-9a-f]{2}){3}/[0-9a-f]{64}/[^/]+)$`)

// copyLegacyAttributes copies the attributes of every existing bucket, object, version and
// multipart upload into store. It leaves the source unchanged, so it can be repeated after a crash.
func copyLegacyAttributes(dirs layout, store attributeStore) error {
	root := dirs.legacyAttributes()
	if taken, err := isTaken(root); !taken {
		return err
	}
	err := filepath.WalkDir(root, func(dir string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.IsDir() || entry.Name() != "meta" {
			return err
		}
		owner := filepath.Dir(dir)[len(root):]
		path := filepath.Join(dirs.objects, owner)
		taken, err := isTaken(path)
		if err != nil {
			return err
		}
		if match := legacyVersionPath.FindStringSubmatch(owner); match != nil && !taken {
			path = filepath.Join(dirs.versions(), match[1])
		}
		return copyLegacyDirectory(dir, path, store)
	})
	if err != nil {
		return fmt.Errorf("migrate the metadata in %s: %w", root, err)
	}
	return nil
}

// copyLegacyDirectory copies the attribute files in dir to the file or directory at path.
func copyLegacyDirectory(dir, path string, store attributeStore) error {
	data, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) {
		return nil // left over from a deleted object
	}
	if err != nil {
		return err
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	written, err := contentTime(dir, data)
	if err != nil {
		return err
	}
	for _, entry := range entries {
		info, err := entry.Info()
		if err != nil {
			return err
		}
		// A directory belongs to a key that contains "meta". An attribute that is older than the
		// content belongs to the object that this one replaced.
		if info.IsDir() || info.ModTime().Before(written) {
			continue
		}
		value, err := os.ReadFile(filepath.Join(dir, entry.Name()))
		if err != nil {
			return err
		}
		if err := store.set(location{bucket: path}, entry.Name(), value); err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
	}
	return nil
}

// contentTime returns when the upload whose ETag is in dir wrote the file. If the file is more recent than its ETag,
// it was copied or edited, its time does not indicate the order of uploads, and contentTime returns the zero time.
func contentTime(dir string, data fs.FileInfo) (time.Time, error) {
	etag, err := os.Stat(filepath.Join(dir, etagAttribute))
	if err != nil || data.IsDir() || etag.ModTime().Before(data.ModTime()) {
		return time.Time{}, ignoreMissing(err)
	}
	return data.ModTime(), nil
}

// retireLegacyAttributes renames the legacy directory, which ends the migration.
func retireLegacyAttributes(dirs layout, log *slog.Logger) error {
	if taken, err := isTaken(dirs.legacyAttributes()); !taken {
		return err
	}
	backup := dirs.legacyAttributes() + "-migrated-" + time.Now().UTC().Format("20060102T150405")
	// Not observable: the crash test starts with no data of that release. The copies become durable first, and all at once.
	syscall.Sync()
	if err := os.Rename(dirs.legacyAttributes(), backup); err != nil {
		return err
	}
	// Not observable, for the same reason. A second migration would revert later changes.
	syscall.Sync()
	log.Info("migrated the object metadata of an earlier release; its folder is no longer used and can be removed", "folder", backup)
	return nil
}
