package private

import (
	"errors"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"path"
	"strings"
	"syscall"

	"github.com/gofiber/fiber/v3"
	"github.com/versity/versitygw/backend"
	"github.com/versity/versitygw/backend/posix"
	"github.com/versity/versitygw/s3err"

	"github.com/doorward/doorward/fileserver/durable"
)

// checkPath rejects a path below the served directory that contains a symbolic link, which can lead out of the bucket, or
// a special file such as a FIFO, which blocks. The request opens the path later, so this does not stop a user who swaps a
// folder during the request. Package shared does.
func checkPath(name string) error {
	var prefix string
	for segment := range strings.SplitSeq(path.Clean("/" + name)[1:], "/") {
		prefix = path.Join(prefix, segment)
		info, err := os.Lstat(prefix)
		if durable.IsMissing(err) || isUnusableName(err) || errors.Is(err, fs.ErrPermission) {
			return nil // the request reports it, or creates the rest
		}
		if err != nil {
			return err
		}
		if !isFileOrFolder(info.Mode()) {
			return s3err.APIError{Code: "AccessDenied", HTTPStatusCode: http.StatusForbidden,
				Description: "The path contains a symbolic link or a special file, which the S3 server does not use."}
		}
		if isZFSControl(info) {
			return s3err.APIError{Code: "AccessDenied", HTTPStatusCode: http.StatusForbidden,
				Description: "The folder .zfs has the snapshots of the file system, which the S3 server does not serve. Choose another key."}
		}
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

// CheckRequest applies [checkPath] to the object, the source of a copy, the folder of a listing
// and the folder for temporary files.
func (b *Backend) CheckRequest(c fiber.Ctx) error {
	object, _ := url.PathUnescape(string(c.Request().URI().PathOriginal())) // versitygw rejects an invalid path
	bucket, _, _ := strings.Cut(strings.TrimPrefix(object, "/"), "/")
	names := []string{object}
	if c.Method() != http.MethodGet && c.Method() != http.MethodHead {
		names = append(names, path.Join(bucket, posix.MetaTmpMultipartDir))
	}
	if folder, _ := path.Split(c.Query("prefix")); folder != "" {
		names = append(names, path.Join(bucket, folder))
	}
	if bucket, key, _, err := backend.ParseCopySource(c.Get("X-Amz-Copy-Source")); err == nil {
		names = append(names, path.Join(bucket, key))
	}
	for _, name := range names {
		if err := checkPath(name); err != nil {
			return err
		}
	}
	return nil
}
