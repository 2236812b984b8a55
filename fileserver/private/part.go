package private

import (
	"cmp"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/doorward/doorward/fileserver/internal/call"
	"github.com/doorward/doorward/fileserver/internal/checksum"
	"github.com/doorward/doorward/fileserver/internal/fault"
	"github.com/doorward/doorward/fileserver/internal/multipart"
	"github.com/doorward/doorward/fileserver/internal/payload"
)

// PutPart implements [fileserver.Backend].
func (b *Backend) PutPart(r *call.Request, number int32, body payload.Body) (part multipart.Content, _ error) {
	u, err := b.loadUpload(b.dirs.locate(r.Name), r.Upload)
	if err != nil {
		return part, err
	}
	if err := body.Require(u.attributes.checksum().Algorithm); err != nil {
		return part, err
	}
	part, err = b.storePart(u, number, body)
	return part, explain(err)
}

// storePart returns the checksum of the body's algorithm.
func (b *Backend) storePart(u *upload, number int32, body payload.Body) (part multipart.Content, _ error) {
	defer b.transfers.share(u.bucket)()
	defer b.transfers.share(u.path())()
	if err := b.reserve.check(u.bucket, body.Size); err != nil {
		return part, err
	}
	draft, all := u.newDraft(), attributes{}
	defer b.discard(draft)
	_, err := b.writeDraft(draft, all, func(f *os.File) error {
		err := b.writeWithTable(all, b.reserve.guard(f), func(w io.Writer) (err error) {
			part, err = u.receivePart(body, w, all)
			return err
		})
		if err != nil {
			return err
		}
		// Not observable: place syncs the file again. This call only keeps the slow sync outside the upload's lock.
		return b.disk.SyncFile(f)
	})
	defer b.writers.lock(u.path())()
	if taken, err := isTaken(u.path()); !taken {
		return part, cmp.Or[error](err, fault.NoSuchUpload(filepath.Base(u.key)))
	}
	if err != nil {
		return part, err
	}
	return part, b.place(draft, u.part(number), u.part(number))
}

// receivePart stores the checksum of the upload's algorithm, or else the default one, from which the object gets its own.
func (u *upload) receivePart(body payload.Body, w io.Writer, all attributes) (part multipart.Content, err error) {
	if u.attributes.checksum().Algorithm != "" {
		err = all.receive(body, w)
		return multipart.Content{ETag: string(all[etagAttribute]), Checksum: all.checksum()}, err
	}
	w, sum := payload.WithChecksum(w, checksum.Default)
	part.ETag, part.Checksum, err = body.Store(w)
	all[etagAttribute] = []byte(part.ETag)
	all[defaultChecksumAttribute] = []byte(sum())
	return part, err
}

// loadPart returns [fs.ErrNotExist] for a missing part.
func (b *Backend) loadPart(at location) (*file, error) {
	f, err := b.loadFile(at)
	if err == nil && f == nil {
		return nil, fs.ErrNotExist
	}
	return f, err
}

func (f *file) describePart() multipart.Content {
	p := multipart.Content{ETag: f.etag(), Checksum: f.attributes.checksum(), Size: f.size()}
	if sum, ok := f.attributes[defaultChecksumAttribute]; ok {
		p.Checksum = checksum.Sum{Algorithm: checksum.Default, Value: string(sum)}
	}
	return p
}
