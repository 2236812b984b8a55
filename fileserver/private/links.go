package private

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"strings"
	"syscall"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/fileserver/durable"
	"github.com/doorward/doorward/fileserver/internal/call"
	"github.com/doorward/doorward/fileserver/internal/fault"
)

// checkPath rejects a path in a bucket that contains a symbolic link, which can lead out of the bucket, or a special file such as a
// FIFO, which blocks. The request opens the path later, so this does not stop a user who swaps a folder during the request.
// Package shared does.
func checkPath(at location) error {
	prefix := at.bucket
	for segment := range strings.FieldsFuncSeq(path.Clean("/"+at.key), func(c rune) bool { return c == '/' }) {
		prefix += "/" + segment
		info, err := os.Lstat(prefix)
		if durable.IsMissing(err) || isUnusableName(err) || errors.Is(err, fs.ErrPermission) {
			return nil // the request reports it, or creates the rest
		}
		if err != nil {
			return err
		}
		if err := checkKind(info); err != nil {
			return err
		}
	}
	return nil
}

func checkKind(info fs.FileInfo) error {
	if !isFileOrFolder(info.Mode()) {
		return fault.AccessDenied("The path contains a symbolic link or a special file, which the S3 server does not use.")
	}
	if isZFSControl(info) {
		return fault.AccessDenied("The folder .zfs has the snapshots of the file system, which the S3 server does not serve. Choose another key.")
	}
	return nil
}

// zfsControlInode is ZFSCTL_INO_ROOT of OpenZFS on Linux. It is a variable for tests.
var zfsControlInode uint64 = 1<<48 - 1

// isZFSControl reports whether a folder is the one in which ZFS shows snapshots, and not an ordinary one of that name.
func isZFSControl(info fs.FileInfo) bool {
	return info.Name() == ".zfs" && info.Sys().(*syscall.Stat_t).Ino == zfsControlInode
}

func isFileOrFolder(mode fs.FileMode) bool { return mode.IsRegular() || mode.IsDir() }

// CheckRequest applies the rules of [checkPath] to the bucket, to the object, and for a write to the folder for temporary files.
func (b *Backend) CheckRequest(r *call.Request) error {
	object := b.dirs.locate(r.Name)
	info, err := os.Lstat(object.bucket)
	if durable.IsMissing(err) || err == nil && info.Mode().IsRegular() {
		return b.reportMissing(object)
	}
	if err != nil {
		return err
	}
	if err := checkKind(info); err != nil {
		return err
	}
	if b.lacksMount(r.Bucket) {
		return errUnmounted
	}
	if err := checkPath(object); err != nil || r.Operation.Has(s3.Reads) {
		return err
	}
	return checkPath(object.with(uploadsDir))
}
