package private

import (
	"context"
	"encoding/json"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/versity/versitygw/backend"
	"github.com/versity/versitygw/s3response"

	"github.com/doorward/doorward/fileserver/internal/checksum"
	"github.com/doorward/doorward/fileserver/internal/multipart"
)

// CompleteMultipartUpload succeeds only if the upload has become the object. A retry waits for the running completion.
func (b *Backend) CompleteMultipartUpload(ctx context.Context, in *s3.CompleteMultipartUploadInput) (out s3response.CompleteMultipartUploadResult, version string, _ error) {
	object := location{*in.Bucket, aws.ToString(in.Key)}
	if err := checkKey(object.key); err != nil {
		return out, "", err
	}
	defer b.writers.lock(object.uploads().child(*in.UploadId).path())()
	u, err := b.loadUpload(object, *in.UploadId)
	var content multipart.Content
	if created := b.findCompleted(object, in); created != nil {
		content = multipart.Content{ETag: created.etag(), Checksum: created.attributes.checksum()}
		version = string(created.attributes[versionIDAttribute])
		// Not observable: it matters only if the process ended during the first attempt, and the power fails after the retry.
		err = b.disk.SyncNearest(filepath.Dir(object.path()))
	} else if err == nil {
		content, version, err = b.assemble(ctx, u, object, in)
	}
	if err == nil && u != nil {
		err = b.removeUploadLocked(u.location)
	}
	return multipart.NewResult(in, content), version, explain(err)
}

// findCompleted returns the object if an earlier attempt of this completion has created it.
func (b *Backend) findCompleted(object location, in *s3.CompleteMultipartUploadInput) *file {
	current, err := readVersion(b, object, "", func(string) (*file, error) { return b.loadFile(object) })
	if err != nil || !current.isObject() || current.attributes[partsAttribute] == nil {
		return nil
	}
	origin, err := backend.UnmarshalMpUploadMetadata(current.attributes[partsAttribute], false)
	if err != nil || !multipart.IsRetry(in, origin.UploadID, current.etag()) {
		return nil
	}
	return current
}

// assemble copies the parts to a draft, and publishes it.
func (b *Backend) assemble(ctx context.Context, u *upload, object location, in *s3.CompleteMultipartUploadInput) (content multipart.Content, version string, err error) {
	conditions := writeConditions{in.IfMatch, in.IfNoneMatch}
	if err := b.checkTarget(object, conditions); err != nil {
		return content, "", err
	}
	content, all, err := b.describeObject(u, in)
	if err != nil {
		return content, "", err
	}
	draft := object.newDraft()
	defer b.discard(draft)
	err = b.writeDraft(draft, all, func(f *os.File) error {
		for _, listed := range in.MultipartUpload.Parts {
			if err := appendFile(f, u.part(*listed.PartNumber).path()); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return content, "", err
	}
	version, err = b.publish(ctx, draft, object, conditions)
	return content, version, err
}

// describeObject checks a completion, and returns the description and the attributes of its object.
func (b *Backend) describeObject(u *upload, in *s3.CompleteMultipartUploadInput) (multipart.Content, attributes, error) {
	var parts []multipart.Content
	kind := u.attributes.checksum()
	content, err := multipart.Check(in, kind, func(number int32) (multipart.Content, error) {
		p, err := b.describePart(u.part(number))
		parts = append(parts, p)
		return p, err
	})
	if err == nil && kind.Algorithm == "" {
		content.Checksum, err = multipart.Combine(checksum.Sum{Algorithm: checksum.Default, Type: string(types.ChecksumTypeFullObject)}, parts)
	}
	if err != nil {
		return content, nil, err
	}
	all := u.attributes.only(uploadAttributes...)
	all[etagAttribute] = []byte(content.ETag)
	all[checksumsAttribute], err = json.Marshal(content.Checksum.Stored())
	if err != nil {
		return content, nil, err
	}
	all[partsAttribute], err = backend.MarshalMpUploadMetadata(backend.MpUploadMetadata{UploadID: *in.UploadId, Parts: endsOf(parts)}, false)
	return content, all, err
}

func (b *Backend) describePart(at location) (multipart.Content, error) {
	f, err := b.loadFile(at)
	if err != nil {
		return multipart.Content{}, err
	}
	if f == nil {
		return multipart.Content{}, fs.ErrNotExist
	}
	p := multipart.Content{ETag: f.etag(), Checksum: f.attributes.checksum(), Size: f.size()}
	if sum, ok := f.attributes[defaultChecksumAttribute]; ok {
		p.Checksum = checksum.Sum{Algorithm: checksum.Default, Value: string(sum)}
	}
	return p, nil
}

// endsOf returns the offset at which each part ends.
func endsOf(parts []multipart.Content) (ends []int64) {
	var end int64
	for _, p := range parts {
		end += p.Size
		ends = append(ends, end)
	}
	return ends
}
