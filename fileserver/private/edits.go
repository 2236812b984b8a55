package private

import (
	"crypto/md5"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/versity/versitygw/backend/meta"
	"github.com/versity/versitygw/backend/posix"
)

// stampAttribute holds the size and modification time for which the ETag and the checksums of a file are valid. Files of
// earlier releases have none, and count as unedited.
const stampAttribute = "doorward-stamp"

// editAware gives the current objects that were created or edited in a shell an ETag, and hides their outdated
// checksums and part sizes.
type editAware struct{ attributeStore }

func stampOf(info fs.FileInfo) string { return fmt.Sprint(info.Size(), " ", info.ModTime().UnixNano()) }

// statObject returns nil for anything but the file or the draft of a current object. versitygw names noncurrent versions by absolute paths.
func statObject(f *os.File, bucket, object string) fs.FileInfo {
	if filepath.IsAbs(bucket) || strings.HasPrefix(object, posix.MetaTmpMultipartDir+"/") {
		return nil
	}
	stat := f.Stat
	if f == nil {
		stat = func() (fs.FileInfo, error) { return os.Stat(filepath.Join(bucket, object)) }
	}
	if info, err := stat(); err == nil && info.Mode().IsRegular() {
		return info
	}
	return nil
}

func describesContent(attribute string) bool {
	return attribute == etagAttribute || attribute == checksumsAttribute || attribute == partsAttribute
}

func (s editAware) StoreAttribute(f *os.File, bucket, object, attribute string, value []byte) error {
	if attribute == etagAttribute { // the content is complete
		if info := statObject(f, bucket, object); info != nil {
			if err := s.attributeStore.StoreAttribute(f, bucket, object, stampAttribute, []byte(stampOf(info))); err != nil {
				return err
			}
		}
	}
	return s.attributeStore.StoreAttribute(f, bucket, object, attribute, value)
}

func (s editAware) RetrieveAttribute(f *os.File, bucket, object, attribute string) ([]byte, error) {
	value, err := s.attributeStore.RetrieveAttribute(f, bucket, object, attribute)
	isAbsent := errors.Is(err, meta.ErrNoSuchKey)
	if !describesContent(attribute) || err != nil && !(isAbsent && attribute == etagAttribute) {
		return value, err
	}
	info := statObject(f, bucket, object)
	if info == nil || !isAbsent && !s.isEdited(f, bucket, object, info) {
		return value, err
	}
	if attribute != etagAttribute {
		return nil, meta.ErrNoSuchKey
	}
	return fmt.Appendf(nil, `"%x-1"`, md5.Sum([]byte(stampOf(info)))), nil // the suffix shows clients that it is not an MD5
}

func (s editAware) isEdited(f *os.File, bucket, object string, info fs.FileInfo) bool {
	stamp, err := s.attributeStore.RetrieveAttribute(f, bucket, object, stampAttribute)
	return err == nil && string(stamp) != stampOf(info)
}

// ListAttributes returns what is copied between an object and a version.
func (s editAware) ListAttributes(bucket, object string) ([]string, error) {
	names, err := s.attributeStore.ListAttributes(bucket, object)
	if info := statObject(nil, bucket, object); info != nil && err == nil && (!slices.Contains(names, etagAttribute) || s.isEdited(nil, bucket, object, info)) {
		names = append(slices.DeleteFunc(names, describesContent), etagAttribute)
	}
	return slices.DeleteFunc(names, func(name string) bool { return name == stampAttribute }), err
}
