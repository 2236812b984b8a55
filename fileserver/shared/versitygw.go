//go:build linux

package shared

import (
	"encoding/json"
	"errors"
	"io/fs"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/fileserver/internal/download"
)

// A tree that versitygw has served has one extended attribute for each property of an object. They are only read, and only for an entry
// without a record.

const (
	// versitygwParts is the folder of a bucket in which versitygw keeps unfinished uploads.
	versitygwParts = ".sgwtmp"
	// versitygwDeleted marks a file that was deleted in a versioned bucket. The file keeps its name and content.
	versitygwDeleted = "user.delete-marker"
	// versitygwMetadata begins the attribute of one metadata key, which early releases of versitygw wrote.
	versitygwMetadata = "user.X-Amz-Meta."

	maxAttribute = 64 << 10 // Linux's limit, for a value and for the list of names
)

func isVersitygwPart(key string) bool { return strings.HasPrefix(key+"/", versitygwParts+"/") }

// attributes reads the extended attributes of one file or folder into a buffer.
type attributes struct {
	get  func(name string, buffer []byte) (int, error)
	list func(buffer []byte) (int, error)
}

func attributesOf(fd int) attributes {
	return attributes{
		get:  func(name string, buffer []byte) (int, error) { return unix.Fgetxattr(fd, name, buffer) },
		list: func(buffer []byte) (int, error) { return unix.Flistxattr(fd, buffer) },
	}
}

func attributesAt(path string) attributes {
	return attributes{
		get:  func(name string, buffer []byte) (int, error) { return unix.Lgetxattr(path, name, buffer) },
		list: func(buffer []byte) (int, error) { return unix.Llistxattr(path, buffer) },
	}
}

// readText returns "" if the attribute is missing, or hidden from the caller.
func (r *request) readText(read func(buffer []byte) (int, error)) (string, error) {
	buffer := r.buffer
	n, err := read(buffer)
	if err == unix.ERANGE {
		buffer = make([]byte, maxAttribute)
		n, err = read(buffer)
	}
	if err == unix.ENODATA || err == unix.ENOTSUP || errors.Is(err, fs.ErrPermission) {
		return "", nil
	}
	return string(buffer[:max(n, 0)]), err
}

// readVersitygw fills the record of an entry. The ETag of a file is not used, because nothing shows whether a shell has edited the file.
func (r *request) readVersitygw(e *entry, from attributes) error {
	list, err := r.readText(from.list)
	if err != nil || !strings.Contains(list, "user.") {
		return err
	}
	names := strings.Split(list, "\x00")
	e.isDeleted = isFile(&e.stat) && slices.Contains(names, versitygwDeleted)
	var found record
	for _, name := range names {
		set := found.findSetter(name)
		if set == nil {
			continue
		}
		value, err := r.readText(func(buffer []byte) (int, error) { return from.get(name, buffer) })
		if err != nil {
			return err
		}
		set(value)
	}
	if isFolder(&e.stat) && slices.Contains(names, "user.etag") {
		found.ETag, found.ContentType = emptyETag, download.FolderType
	}
	if found.isValid() {
		e.record = found
	} else { // policies can depend on the tags
		e.record.Tags = found.Tags
	}
	return nil
}

// findSetter returns the function that stores the value of versitygw's attribute, or nil. Invalid JSON is ignored, as in [parseRecord].
func (r *record) findSetter(attribute string) func(value string) {
	if key, isMetadata := strings.CutPrefix(attribute, versitygwMetadata); isMetadata {
		return func(value string) {
			if r.Metadata == nil {
				r.Metadata = map[string]string{}
			}
			r.Metadata[strings.ToLower(key)] = value
		}
	}
	var text *string
	switch attribute {
	case "user.metadata":
		return func(value string) { _ = json.Unmarshal([]byte(value), &r.Metadata) }
	case "user.X-Amz-Tagging":
		return func(value string) { _ = json.Unmarshal([]byte(value), &r.Tags) }
	case "user.content-type":
		text = &r.ContentType
	case "user.content-encoding":
		text = &r.ContentEncoding
	case "user.content-language":
		text = &r.ContentLanguage
	case "user.content-disposition":
		text = &r.ContentDisposition
	case "user.cache-control":
		text = &r.CacheControl
	case "user.expires":
		text = &r.Expires
	case "user.website-redirect-location":
		text = &r.Redirect
	default:
		return nil
	}
	return func(value string) { *text = value }
}
