//go:build linux

package shared

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strings"
	"time"

	"github.com/valyala/fasthttp"
)

// ExpireUploads implements [fileserver.Backend]. It finds uploads in [stateDir], and reads no folder with objects.
func (s *server) ExpireUploads(ctx context.Context, cutoff time.Time) {
	buckets, err := fs.ReadDir(s.state.FS(), bucketsDir)
	s.logExpiryError(bucketsDir, err)
	for _, bucket := range buckets {
		r := &request{server: s, http: new(fasthttp.RequestCtx), bucket: bucket.Name()}
		uploads, err := fs.ReadDir(s.state.FS(), r.uploadsDir())
		s.logExpiryError(r.uploadsDir(), err)
		for _, e := range uploads {
			if ctx.Err() != nil {
				return
			}
			if id, isEnded := strings.CutPrefix(e.Name(), tempPrefix); isEnded {
				r.purge(id)
			} else if !cutoff.IsZero() {
				s.logExpiryError(path.Join(r.uploadsDir(), id), r.expireUpload(id, cutoff))
			}
		}
	}
}

func (s *server) logExpiryError(name string, err error) {
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		fmt.Fprintf(s.Log, "doorward-s3: cannot check %q for expired uploads: %v\n", path.Join(s.Dir, stateDir, name), err)
	}
}

// expireUpload reads the time of the last part from the upload's folder in [stateDir], which a shell cannot change.
func (r *request) expireUpload(id string, cutoff time.Time) error {
	u := &upload{request: r, id: id}
	locks, err := u.openLocks()
	if err != nil {
		return err
	}
	defer locks.Close()
	if !locks.tryAll() {
		return nil
	}
	info, err := r.state.Stat(u.dir())
	if err != nil || !info.ModTime().Before(cutoff) {
		return err
	}
	if err := u.read(u.dir()); err != nil && !errors.Is(err, fs.ErrNotExist) { // a crash can leave only the folder
		return err
	}
	if err := u.remove(); err != nil {
		return err
	}
	fmt.Fprintf(r.Log, "doorward-s3: upload %s of %q has expired: it has received no part since %s\n", id, r.bucket+"/"+u.Key, info.ModTime().UTC().Format(time.RFC3339))
	return nil
}
