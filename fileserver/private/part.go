package private

import (
	"cmp"
	"context"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/versity/versitygw/s3err"

	"github.com/doorward/doorward/fileserver/internal/checksum"
	"github.com/doorward/doorward/fileserver/internal/multipart"
	"github.com/doorward/doorward/fileserver/internal/payload"
)

func (b *Backend) UploadPart(_ context.Context, in *s3.UploadPartInput) (*s3.UploadPartOutput, error) {
	u, err := b.loadUpload(location{*in.Bucket, aws.ToString(in.Key)}, *in.UploadId)
	if err != nil {
		return nil, err
	}
	wanted := u.attributes.checksum().Algorithm
	body := payload.New(in.Body, in.ContentLength, in, wanted)
	if err := body.CheckAlgorithm(wanted); err != nil {
		return nil, err
	}
	part, err := b.storePart(u, *in.PartNumber, body)
	if err != nil {
		return nil, explain(err)
	}
	out := &s3.UploadPartOutput{ETag: &part.ETag}
	part.Checksum.CopyTo(out)
	return out, nil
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
		return part, cmp.Or[error](err, s3err.GetNoSuchUploadErr(filepath.Base(u.key)))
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
	w, sum := payload.WithDefaultChecksum(w)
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
