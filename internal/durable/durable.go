// Package durable changes files so that the change survives a crash once a function has returned.
//
// The files that it creates have mode 0600, unless the caller sets another.
package durable

import (
	"crypto/rand"
	"errors"
	"os"
	"path/filepath"
	"syscall"

	"github.com/doorward/doorward/internal/platform"
)

// Fill writes the content of a new file, and can set its owner and mode. It does not close the file.
type Fill func(*os.File) error

// Content returns a [Fill] that writes content.
func Content(content []byte) Fill {
	return func(f *os.File) error {
		_, err := f.Write(content)
		return err
	}
}

// Write replaces a file. After a crash it has all of the old content or all of the new.
//
// Only one caller at a time may write a path. The temporary file has a fixed name, so that the next
// Write removes what a crash has left.
func Write(path string, content []byte) error { return WriteWith(path, Content(content)) }

// WriteWith is [Write] with a [Fill].
func WriteWith(path string, fill Fill) error { return new(Progress).writeWith(path, fill) }

// Replace is [Write] for a path or directory that others may write at the same time. The temporary file has a random, hidden name.
func Replace(path string, content []byte, mode os.FileMode) error {
	return Publish(path, os.Rename, func(f *os.File) error { return errors.Join(Content(content)(f), f.Chmod(mode)) })
}

// Publish is [Replace] with a [Fill]. place names the complete file: [os.Rename], or [os.Link], which overwrites nothing.
func Publish(path string, place func(from, to string) error, fill Fill) error {
	temporary := filepath.Join(filepath.Dir(path), ".doorward-"+rand.Text())
	if err := write(temporary, os.O_EXCL, fill); err != nil {
		return err
	}
	defer os.Remove(temporary)
	if err := place(temporary, path); err != nil {
		return err
	}
	err := SyncDir(filepath.Dir(path))
	if errors.Is(err, os.ErrPermission) || errors.Is(err, syscall.EINVAL) || errors.Is(err, errors.ErrUnsupported) {
		return nil // a user's directory may be write-only, or on a file system that cannot sync directories
	}
	return err
}

// Create writes a new file. It never overwrites one: errors.Is(err, fs.ErrExist).
func Create(path string, content []byte) error {
	if err := write(path, os.O_EXCL, Content(content)); err != nil {
		return err
	}
	return SyncDir(filepath.Dir(path))
}

// write removes a file that it cannot complete, because the file would block the next attempt.
func write(path string, flag int, fill Fill) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|flag, 0o600)
	if err != nil {
		return err
	}
	if err := errors.Join(fill(f), f.Sync(), f.Close()); err != nil {
		return errors.Join(err, os.Remove(path))
	}
	return nil
}

// Rename renames a file whose content is already synced.
func Rename(from, to string) error {
	if err := os.Rename(from, to); err != nil {
		return err
	}
	return SyncDir(filepath.Dir(to))
}

// Remove removes a file.
func Remove(path string) error {
	if err := os.Remove(path); err != nil {
		return err
	}
	return SyncDir(filepath.Dir(path))
}

// SyncDir flushes the entries of a directory to disk.
func SyncDir(path string) error { return platform.SyncDir(path) }
