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

	"github.com/doorward/doorward/fileserver"
	"github.com/doorward/doorward/fileserver/internal/call"
)

// ExpireUploads implements [fileserver.Backend]. It finds uploads in the state directories, and reads no folder with objects.
// [server.Findings] reports the directories that are unavailable.
func (s *server) ExpireUploads(ctx context.Context, cutoff time.Time) {
	for _, v := range s.listStates() {
		buckets, _ := await(v.volume, func() ([]fs.DirEntry, error) {
			st := v.current.Load()
			_ = st.Chtimes(lockFile, time.Now(), time.Now()) // a purge job could otherwise remove it while a lock is held
			s.forgetRemoved(st)
			return s.readStateFolder(st, bucketsDir), nil
		})
		for _, bucket := range buckets {
			if bucket.IsDir() && s.stateOf(bucket.Name()) == v {
				r := &request{server: s, in: new(call.Request), bucket: bucket.Name(), state: v.current.Load()}
				r.awaitExpiry(ctx, cutoff)
			}
		}
	}
}

// forgetRemoved forgets the failed removals that the operator or another server has completed.
func (s *server) forgetRemoved(st *state) {
	for _, name := range s.failedRemovals.Names() {
		dir, isInside := cutDir(name, st.Name())
		if !isInside {
			continue
		}
		if _, err := st.Lstat(dir); errors.Is(err, fs.ErrNotExist) {
			s.failedRemovals.Record(name, nil)
		}
	}
}

// awaitExpiry expires the uploads of the bucket. It waits only for some time, because a hung mount must not hold up other buckets.
func (r *request) awaitExpiry(ctx context.Context, cutoff time.Time) {
	if _, isStuck := r.expiring.LoadOrStore(r.bucket, true); isStuck {
		return
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		defer r.expiring.Delete(r.bucket)
		r.expireAll(ctx, cutoff)
	}()
	select {
	case <-done:
	case <-time.After(r.stalls.timeout):
	}
}

func (r *request) expireAll(ctx context.Context, cutoff time.Time) {
	if r.stateOf(r.bucket).check() != nil {
		return
	}
	for _, e := range r.readStateFolder(r.state, r.uploadsDir()) {
		if ctx.Err() != nil || r.checkVolume(r.bucket) != nil {
			return
		}
		if id, isEnded := strings.CutPrefix(e.Name(), tempPrefix); isEnded {
			r.purge(id)
		} else if !cutoff.IsZero() {
			r.recordRemoval(id, path.Join(r.uploadsDir(), id), ignoreMissing(r.expireUpload(id, cutoff)))
		}
	}
}

func (s *server) readStateFolder(st *state, dir string) []fs.DirEntry {
	entries, err := fs.ReadDir(st.FS(), dir)
	if err = ignoreMissing(err); err != nil {
		err = fmt.Errorf("cannot check %q for expired uploads: %w", st.locate(dir), err)
	}
	if s.failedRemovals.Record(st.locate(dir), err) {
		s.Log.Warn("the expiry of uploads has failed", "reason", err)
	}
	return entries
}

func ignoreMissing(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// expireUpload reads the time of the last part from the upload's folder in the [state], which a shell cannot change.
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
	r.Log.Info("an upload has expired", "upload", id, "object", r.bucket+"/"+u.Key, "last_part", info.ModTime().UTC())
	return nil
}

// Jobs implements [fileserver.Backend].
func (*server) Jobs() []fileserver.Job { return nil }

// Sweep implements [fileserver.Backend]. This mode has no versions and no lifecycle rules.
func (s *server) Sweep(context.Context) {}
