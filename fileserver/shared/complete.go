//go:build linux

package shared

import (
	"cmp"
	"io"
	"os"
	"path"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/fileserver/internal/call"
	"github.com/doorward/doorward/fileserver/internal/condition"
	"github.com/doorward/doorward/fileserver/internal/fault"
	"github.com/doorward/doorward/fileserver/internal/multipart"
)

func (s *server) CompleteUpload(in *call.Request, c *multipart.Completion) (*call.Object, error) {
	r, err := s.beginObject(in, in.Name)
	if err != nil {
		return nil, err
	}
	created, err := r.complete(c)
	if err != nil {
		return nil, err
	}
	return &call.Object{ETag: created.ETag, Checksum: created.Checksum}, nil
}

func (r *request) complete(in *multipart.Completion) (*multipart.Content, error) {
	u, err := r.loadUpload(in.Upload)
	if err == nil {
		var locks uploadLocks
		locks, err = u.lockEnd()
		if err == nil {
			defer locks.Close()
			return u.complete(in, locks)
		}
	}
	created, failure := r.findCompleted(in)
	if created != nil {
		return created, nil
	}
	return nil, cmp.Or(failure, err) // the upload may be missing because it is complete
}

// findCompleted describes the object if an earlier attempt of this completion has created it.
func (r *request) findCompleted(in *multipart.Completion) (*multipart.Content, error) {
	e, err := r.openObject()
	if fault.Code(err) != "" {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer e.file.Close()
	if !in.IsRetry(e.record.Upload, e.record.ETag) {
		return nil, nil
	}
	return &multipart.Content{ETag: e.record.ETag, Checksum: e.record.Checksum}, nil
}

func (u *upload) complete(in *multipart.Completion, locks uploadLocks) (_ *multipart.Content, err error) {
	r := u.request
	object, _ := r.findCompleted(in) // at worst, the object is written again
	if object == nil {
		object, err = u.assemble(in, locks)
	} else {
		// Not observable: it matters only if the process ended during the first attempt, and the power fails after the retry.
		err = r.asCaller(func() error { return r.syncNearest(path.Dir(r.path())) })
	}
	if err != nil {
		return nil, err
	}
	return object, u.remove()
}

// assembly turns the parts of an upload into its object. If it fails, the upload stays valid.
type assembly struct {
	*upload
	parts      []part
	record     record
	conditions condition.Write
	parent     folder // of the object and of staging. Both are open only if a part is staged
	staging    folder
}

func (u *upload) assemble(in *multipart.Completion, locks uploadLocks) (*multipart.Content, error) {
	ownsSlots := locks.tryAllSlots() // otherwise a stalled request could write to the finished object
	a := &assembly{upload: u, record: u.Record, conditions: in.Conditions}
	object, err := in.Check(u.Record.Checksum, func(number int32) (multipart.Content, error) {
		p, err := u.readPart(number)
		a.parts = append(a.parts, p)
		return p.Content, err
	})
	if err != nil {
		return nil, err
	}
	if u.request.origins, err = u.readOrigins(); err != nil {
		return nil, err
	}
	a.record.Upload = u.id
	a.record.ETag = object.ETag
	a.record.Checksum = object.Checksum
	if slices.ContainsFunc(a.parts, func(p part) bool { return p.File != "" }) {
		if err := u.request.asCaller(a.openFolders); err != nil {
			return nil, err
		}
		defer a.parent.close()
		defer a.staging.close()
	}
	if ownsSlots {
		if d := a.openBase(); d != nil {
			defer d.file.Close()
			return &object, a.publishInPlace(d)
		}
	}
	_, err = u.request.publish(a.conditions, func(f *os.File) (record, error) { return a.record, a.fill(f, "") })
	return &object, err
}

func (a *assembly) openFolders() (err error) {
	a.parent, _, err = a.request.openParent(false)
	if err == nil {
		a.staging, err = a.openStaging(a.parent)
		if err != nil {
			a.parent.close()
		}
	}
	if isMissing(err) {
		return a.lost(a.parts[0])
	}
	return err
}

// lost returns the error for a part whose content was removed in a shell.
func (a *assembly) lost(p part) error { return fault.InvalidPart(a.id, p.number, p.ETag) }

// findBase returns the staged file that can become the object, or "". Filling that file must harm no accepted part, so the
// completion must list all of them, and each must belong where its slot is.
func (a *assembly) findBase() string {
	n := len(a.parts)
	stored, err := multipart.ReadNumbers(a.request.state.FS(), a.dir(), 0)
	if err != nil || len(stored) != n || stored[n-1] != n {
		return ""
	}
	if n == 1 {
		return a.parts[0].File
	}
	size := a.parts[0].Size
	hasOtherSize := func(p part) bool { return p.Size != size }
	isInSlot := func(p part) bool { return p.File == a.slotFile(size) }
	if slices.ContainsFunc(a.parts[:n-1], hasOtherSize) || !slices.ContainsFunc(a.parts, isInSlot) {
		return ""
	}
	return a.slotFile(size)
}

// openBase returns nil if the parts must be copied.
func (a *assembly) openBase() *draft {
	d := &draft{entry: entry{path: a.request.path(), record: a.record}, parent: a.parent, home: a.staging, name: a.findBase()}
	if d.name == "" {
		return nil
	}
	err := a.request.asCaller(func() (err error) {
		d.file, err = openStaged(a.staging, d.name, unix.O_WRONLY)
		if err == nil && !hasDefaultAccess(d) {
			d.file.Close()
			return unix.ENOENT
		}
		return err
	})
	if err != nil {
		return nil
	}
	return d
}

// hasDefaultAccess reports whether a staged file has the access that a new file in its object's folder gets now. The
// folder's group or default ACL can change during an upload.
func hasDefaultAccess(d *draft) bool {
	wanted, err1 := readDefaultAccess(d.parent)
	actual, err2 := accessOf(int(d.file.Fd()))
	return err1 == nil && err2 == nil && wanted.equals(actual)
}

func (a *assembly) publishInPlace(d *draft) error {
	r := a.request
	if err := r.asCaller(func() error { return r.inspectTarget(d, a.conditions) }); err != nil {
		return err
	}
	if err := a.fill(d.file, d.name); err != nil {
		return r.explain(err)
	}
	return r.asCaller(func() error {
		fd := int(d.file.Fd())
		original, err := accessOf(fd)
		if err != nil {
			return err
		}
		if err := unix.Fchmod(fd, original.acl.mode()); err != nil { // a shell could have added set-ID bits
			return err
		}
		err = r.commit(d, a.conditions)
		if err != nil && !d.isPublished {
			_ = original.applyTo(fd) // for the next attempt, which may replace another file
		}
		return err
	})
}

// fill copies the parts to a file, except those that it already has because it is the staged file base.
func (a *assembly) fill(to *os.File, base string) error {
	before, err := to.Stat()
	if err != nil {
		return err
	}
	var size int64
	for _, p := range a.parts {
		if base == "" || p.File != base {
			err = a.copyPart(to, size, p)
		} else if p.Offset+p.Size > before.Size() {
			err = a.lost(p)
		}
		if err != nil {
			return err
		}
		size += p.Size
	}
	return a.asOwner(func() error { return to.Truncate(size) })
}

// asOwner runs f, which copies to an open file or truncates it. NFS and CephFS check that against the IDs of the thread. A long copy is no
// stall, so it is not watched.
func (a *assembly) asOwner(f func() error) error {
	return a.request.during(a.request.caller, a.request.own, f)
}

func (a *assembly) copyPart(to *os.File, offset int64, p part) error {
	from, err := a.openContent(p)
	if err != nil {
		return err
	}
	defer from.Close()
	if _, err := from.Seek(p.Offset, io.SeekStart); err != nil {
		return err
	}
	if _, err := to.Seek(offset, io.SeekStart); err != nil {
		return err
	}
	err = a.asOwner(func() error {
		_, err := io.CopyN(to, from, p.Size)
		return err
	})
	if err != io.EOF {
		return err
	}
	return a.lost(p)
}

func (a *assembly) openContent(p part) (f *os.File, _ error) {
	r := a.request
	if p.File == "" {
		return a.openReleasedPart(p)
	}
	err := r.as(r.caller, func() (err error) {
		f, err = openStaged(a.staging, p.File, unix.O_RDONLY)
		return err
	})
	if isMissing(err) {
		return nil, a.lost(p)
	}
	return f, err
}

// openReleasedPart opens a part that release c7902439 has stored, unless a request has replaced it since it was checked.
func (a *assembly) openReleasedPart(p part) (*os.File, error) {
	f, err := a.request.state.Open(a.partName(p.number))
	if err != nil {
		return nil, err
	}
	if current, err := readDescription(f); err != nil || current.Content != p.Content || current.File != "" {
		f.Close()
		return nil, a.lost(p)
	}
	return f, nil
}
