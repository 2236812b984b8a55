//go:build linux

package shared

import (
	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/fileserver/internal/call"
	"github.com/doorward/doorward/fileserver/internal/fault"
)

// openObject opens the request's object as the caller.
func (r *request) openObject() (e *entry, err error) {
	err = r.asCaller(func() error {
		parent, name, err := r.openParent(false)
		if err == nil {
			defer parent.close()
			e, err = r.openEntry(parent, name, r.isForFolder())
			if err == unix.ENOENT && !r.isForFolder() {
				e, err = r.openLinked(parent, name)
				if (err == unix.ENOENT || err == unix.ELOOP) && parent.isOnNFS() {
					e, err = r.openAfterOverwrite(parent, name)
				}
			}
			if err == nil {
				err = r.checkOpenedSpelling(parent, name, e)
			}
		}
		if isMissing(err) || err == unix.ELOOP || err == errDangling {
			return fault.ErrNoSuchKey
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	r.applyFolderObjects(e)
	if !e.isObject() {
		e.file.Close()
		return nil, fault.ErrNoSuchKey
	}
	return e, nil
}

// openNamed opens an object for a caller, who can have named it as the source of a copy.
func (s *server) openNamed(in *call.Request, object call.Name) (*entry, error) {
	r, err := s.beginObject(in, object)
	if err != nil {
		return nil, err
	}
	return r.openObject()
}

func (s *server) OpenObject(in *call.Request) (*call.Object, error) {
	e, err := s.openNamed(in, in.Name)
	if err != nil {
		return nil, err
	}
	o := e.describe()
	o.File = e.file
	return o, nil
}

func (e *entry) describe() *call.Object {
	d := call.Description{Properties: call.Properties(e.record.properties), Tags: e.record.Tags}
	return &call.Object{Description: d, ETag: e.record.ETag, Size: e.size(), Modified: e.modified(), Checksum: e.record.Checksum}
}

func (s *server) ReadTags(in *call.Request) (map[string]string, error) {
	e, err := s.openNamed(in, in.Name)
	if err != nil {
		return nil, err
	}
	return e.record.Tags, e.file.Close()
}
