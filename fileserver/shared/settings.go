//go:build linux

package shared

import (
	"errors"
	"io/fs"
	"path"

	"github.com/doorward/doorward/fileserver/internal/call"
	"github.com/doorward/doorward/fileserver/internal/fault"
)

func isStored(name call.Setting) bool { return name == call.CORS || name == call.Tags }

// WriteSetting implements [fileserver.Backend]. Only policies protect these settings.
func (s *server) WriteSetting(in *call.Request, name call.Setting, value []byte) error {
	if !isStored(name) {
		return fault.NotImplemented("A shared file system stores only the tags and the CORS rules of a bucket.")
	}
	r, err := s.begin(in, in.Bucket, "")
	if err != nil {
		return err
	}
	file := path.Join(bucketState(r.bucket), string(name))
	if value == nil {
		return r.state.removeDurably(file)
	}
	return r.writeState(file, value)
}

// ReadSetting implements [fileserver.Backend].
func (s *server) ReadSetting(bucket string, name call.Setting) ([]byte, error) {
	if name == call.Ownership {
		return []byte(call.OwnerEnforced), nil
	}
	if err := s.checkBucket(bucket); err != nil || !isStored(name) {
		return nil, err
	}
	value, err := s.readState(bucket, path.Join(bucketState(bucket), string(name)))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return value, err
}
