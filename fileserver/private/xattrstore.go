package private

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"os"
	"path/filepath"

	"github.com/versity/versitygw/backend/meta"

	"github.com/doorward/doorward/fileserver/durable"
)

// maxInlineValue is the largest value that is stored in an extended attribute. ext4 has 4 KiB for
// all attributes of a file, which is less than S3 allows for tags and metadata, and less than the
// part list of a large multipart upload.
const maxInlineValue = 768

// referencePrefix starts an attribute value that names a file of largeValues.
var referencePrefix = []byte("\x00sha256:")

// xattrStore stores attributes as extended attributes, so that they are replaced together with the
// content of an object. A large value is stored in a file named after its hash. Objects and
// versions share these files, and they are never removed.
type xattrStore struct {
	meta.XattrMeta
	largeValues string
	disk        durable.Syncer
}

func (s xattrStore) StoreAttribute(f *os.File, bucket, object, attribute string, value []byte) error {
	if len(value) > maxInlineValue || bytes.HasPrefix(value, referencePrefix) {
		sum := sha256.Sum256(value)
		name := hex.EncodeToString(sum[:])
		if err := s.disk.WriteFile(filepath.Join(s.largeValues, name), value); err != nil {
			return err
		}
		value = append(bytes.Clone(referencePrefix), name...)
	}
	if err := s.XattrMeta.StoreAttribute(f, bucket, object, attribute, value); err != nil || f != nil {
		return err // versitygw passes only files that become drafts
	}
	return s.syncAttributes(location{bucket, object})
}

// DeleteAttribute also syncs an attribute that is missing, whose removal by another request may not be durable yet.
func (s xattrStore) DeleteAttribute(bucket, object, attribute string) error {
	err := s.XattrMeta.DeleteAttribute(bucket, object, attribute)
	if err != nil && !errors.Is(err, meta.ErrNoSuchKey) {
		return err
	}
	return cmp.Or(s.syncAttributes(location{bucket, object}), err)
}

func (s xattrStore) syncAttributes(at location) error {
	if at.isDraft() {
		return nil
	}
	return s.disk.SyncNearest(at.path())
}

func (s xattrStore) move(from, to location) error { return os.Rename(from.path(), to.path()) }

func (s xattrStore) RetrieveAttribute(f *os.File, bucket, object, attribute string) ([]byte, error) {
	value, err := s.XattrMeta.RetrieveAttribute(f, bucket, object, attribute)
	if name, ok := bytes.CutPrefix(value, referencePrefix); ok {
		return os.ReadFile(filepath.Join(s.largeValues, filepath.Base(string(name))))
	}
	return value, err
}
