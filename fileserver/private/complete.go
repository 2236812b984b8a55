package private

import (
	"os"
	"path/filepath"

	"github.com/doorward/doorward/fileserver/internal/call"
	"github.com/doorward/doorward/fileserver/internal/checksum"
	"github.com/doorward/doorward/fileserver/internal/multipart"
)

// CompleteUpload implements [fileserver.Backend].
func (b *Backend) CompleteUpload(r *call.Request, in *multipart.Completion) (*call.Object, error) {
	object := b.dirs.locate(r.Name)
	if err := checkKey(object.key); err != nil {
		return nil, err
	}
	defer b.writers.lock(object.uploads().child(in.Upload).path())()
	u, err := b.loadUpload(object, in.Upload)
	if ignoreRejection(err) != nil {
		return nil, err
	}
	created, failure := b.findCompleted(object, in)
	if created != nil {
		// Not observable: it matters only if the process ended during the first attempt, and the power fails after the retry.
		err = b.disk.SyncNearest(filepath.Dir(object.path()))
	} else if err == nil {
		created, err = b.assemble(u, object, in)
	} else if failure != nil { // the upload may be missing because it is complete
		err = failure
	}
	if err == nil && u != nil {
		err = b.removeUploadLocked(u.location)
	}
	if err != nil {
		return nil, explain(err)
	}
	return b.summarizeWrite(r, created), nil
}

// findCompleted returns the object if an earlier attempt of this completion has created it.
func (b *Backend) findCompleted(object location, in *multipart.Completion) (*file, error) {
	current, _, err := b.openObject(object, "", false)
	if err != nil || !in.IsRetry(current.origin().UploadID, current.etag()) {
		return nil, ignoreRejection(err)
	}
	return current, nil
}

// assemble copies the parts to a draft, and publishes it.
func (b *Backend) assemble(u *upload, object location, in *multipart.Completion) (*file, error) {
	if err := b.precheckTarget(object, in.Conditions); err != nil {
		return nil, err
	}
	all, err := b.describeObject(u, in)
	if err != nil {
		return nil, err
	}
	draft := object.newDraft()
	defer b.discard(draft)
	assembled, err := b.writeDraft(draft, all, func(f *os.File) error {
		for _, listed := range in.Parts {
			if err := appendFile(f, u.part(listed.Number).path(), b.reserve); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return assembled, b.publish(assembled, object, in.Conditions)
}

// defaultKind is the checksum of an object whose upload names no algorithm.
var defaultKind = checksum.Sum{Algorithm: checksum.Default, Type: checksum.FullObject}

// describeObject checks a completion, and returns the attributes of its object.
func (b *Backend) describeObject(u *upload, in *multipart.Completion) (attributes, error) {
	var parts []multipart.Content
	var entries []byte
	kind, hasTables := u.attributes.checksum(), true
	if kind.Algorithm == "" && in.Checksum.Algorithm == checksum.Default {
		kind = defaultKind
	}
	content, err := in.Check(kind, func(number int32) (multipart.Content, error) {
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
		return nil, err
	}
	all := u.attributes.only(uploadAttributes...)
	all[etagAttribute] = []byte(content.ETag)
	all[checksumsAttribute] = content.Checksum.Stored()
	all[partsAttribute], err = origin{UploadID: in.Upload, Parts: endsOf(parts)}.pack()
	if err == nil && hasTables {
		err = b.addTable(all, entries)
	}
	return all, err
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
