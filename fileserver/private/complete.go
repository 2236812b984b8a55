package private

import (
	"context"
	"encoding/json"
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
func (b *Backend) CompleteMultipartUpload(_ context.Context, in *s3.CompleteMultipartUploadInput) (out s3response.CompleteMultipartUploadResult, version string, _ error) {
	object := location{*in.Bucket, aws.ToString(in.Key)}
	if err := checkKey(object.key); err != nil {
		return out, "", err
	}
	defer b.writers.lock(object.uploads().child(*in.UploadId).path())()
	u, err := b.loadUpload(object, *in.UploadId)
	if ignoreRejection(err) != nil {
		return out, "", err
	}
	var content multipart.Content
	created, failure := b.findCompleted(object, in)
	if created != nil {
		content = multipart.Content{ETag: created.etag(), Checksum: created.attributes.checksum()}
		version = string(created.attributes[versionIDAttribute])
		// Not observable: it matters only if the process ended during the first attempt, and the power fails after the retry.
		err = b.disk.SyncNearest(filepath.Dir(object.path()))
	} else if err == nil {
		content, version, err = b.assemble(u, object, in)
	} else if failure != nil { // the upload may be missing because it is complete
		err = failure
	}
	if err == nil && u != nil {
		err = b.removeUploadLocked(u.location)
	}
	return multipart.NewResult(in, content), version, explain(err)
}

// findCompleted returns the object if an earlier attempt of this completion has created it.
func (b *Backend) findCompleted(object location, in *s3.CompleteMultipartUploadInput) (*file, error) {
	current, _, err := b.openObject(object, "", false)
	if err != nil || !multipart.IsRetry(in, current.origin().UploadID, current.etag()) {
		return nil, ignoreRejection(err)
	}
	return current, nil
}

// assemble copies the parts to a draft, and publishes it.
func (b *Backend) assemble(u *upload, object location, in *s3.CompleteMultipartUploadInput) (content multipart.Content, version string, err error) {
	conditions := writeConditions{in.IfMatch, in.IfNoneMatch}
	if err := b.precheckTarget(object, conditions); err != nil {
		return content, "", err
	}
	content, all, err := b.describeObject(u, in)
	if err != nil {
		return content, "", err
	}
	draft := object.newDraft()
	defer b.discard(draft)
	assembled, err := b.writeDraft(draft, all, func(f *os.File) error {
		for _, listed := range in.MultipartUpload.Parts {
			if err := appendFile(f, u.part(*listed.PartNumber).path(), b.reserve); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return content, "", err
	}
	err = b.publish(assembled, object, conditions)
	return content, string(all[versionIDAttribute]), err
}

// defaultKind is the checksum of an object whose upload names no algorithm.
var defaultKind = checksum.Sum{Algorithm: checksum.Default, Type: string(types.ChecksumTypeFullObject)}

// describeObject checks a completion, and returns the description and the attributes of its object.
func (b *Backend) describeObject(u *upload, in *s3.CompleteMultipartUploadInput) (multipart.Content, attributes, error) {
	var parts []multipart.Content
	var entries []byte
	kind, hasTables := u.attributes.checksum(), true
	if given := checksum.In(in).Algorithm; kind.Algorithm == "" && given == checksum.Default {
		kind = defaultKind
	}
	content, err := multipart.Check(in, kind, func(number int32) (multipart.Content, error) {
		f, err := b.loadPart(u.part(number))
		if err != nil {
			return multipart.Content{}, err
		}
		own, isIntact := b.readIntactEntries(f.attributes, countBlocks(f.size()))
		entries, hasTables = append(entries, own...), hasTables && isIntact
		parts = append(parts, f.describePart())
		return parts[len(parts)-1], nil
	})
	if err == nil && kind.Algorithm == "" {
		content.Checksum, err = multipart.Combine(defaultKind, parts)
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
	if err == nil && hasTables {
		err = b.addTable(all, entries)
	}
	return content, all, err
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
