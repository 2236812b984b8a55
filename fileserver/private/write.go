package private

import (
	"io"
	"os"

	"github.com/doorward/doorward/fileserver/internal/call"
	"github.com/doorward/doorward/fileserver/internal/condition"
	"github.com/doorward/doorward/fileserver/internal/fault"
	"github.com/doorward/doorward/fileserver/internal/payload"
)

// PutObject implements [fileserver.Backend].
func (b *Backend) PutObject(r *call.Request, d call.Description, body payload.Body, conditions condition.Write) (*call.Object, error) {
	all, err := encodeDescription(d)
	if err != nil {
		return nil, err
	}
	f, err := b.put(b.dirs.locate(r.Name), all, body, conditions)
	if err != nil {
		return nil, explain(err)
	}
	return b.summarizeWrite(r, f), nil
}

// encodeDescription returns the attributes that the headers of a request set.
func encodeDescription(d call.Description) (attributes, error) {
	all := attributes{}
	all.setText(contentTypeAttribute, d.ContentType)
	all.setText(encodingAttribute, d.ContentEncoding)
	all.setText(languageAttribute, d.ContentLanguage)
	all.setText(dispositionAttribute, d.ContentDisposition)
	all.setText(cacheAttribute, d.CacheControl)
	all.setText(expiresAttribute, d.Expires)
	all.setText(redirectAttribute, d.Redirect)
	all.setPairs(metadataAttribute, d.Metadata)
	all.setPairs(tagsAttribute, d.Tags)
	if d.Hold == call.HoldOn {
		all[holdAttribute] = []byte(flagOn)
	}
	if d.Retention.Mode == "" {
		return all, nil
	}
	return all, all.encode(retentionAttribute, d.Retention)
}

// put stores an object, and returns its description.
func (b *Backend) put(object location, all attributes, body payload.Body, conditions condition.Write) (*file, error) {
	defer b.transfers.share(object.bucket)()
	if err := b.checkUpload(object, all, conditions); err != nil {
		return nil, err
	}
	if err := b.reserve.check(object.bucket, body.Size); err != nil {
		return nil, err
	}
	draft := object.newDraft()
	defer b.discard(draft)
	if object.isFolder() {
		f, err := b.writeFolderDraft(draft, all, body)
		if err != nil {
			return nil, err
		}
		return f, b.publishFolder(f, object, conditions)
	}
	f, err := b.writeDraft(draft, all, func(content *os.File) error {
		receive := func(w io.Writer) error { return all.receive(body, w) }
		if 0 <= body.Size && body.Size <= blockBytes { // its whole checksum serves as its table
			return receive(b.reserve.guard(content))
		}
		return b.writeWithTable(all, b.reserve.guard(content), receive)
	})
	if err != nil {
		return nil, err
	}
	return f, b.publish(f, object, conditions)
}

// checkUpload rejects a request before the client sends the content.
func (b *Backend) checkUpload(object location, all attributes, conditions condition.Write) error {
	if err := b.checkDescription(object, all); err != nil {
		return err
	}
	return b.precheckTarget(object, conditions)
}

// checkDescription rejects a key or a lock that the bucket cannot store.
func (b *Backend) checkDescription(object location, all attributes) error {
	if err := checkKey(object.key); err != nil {
		return err
	}
	bucket, err := b.loadSettings(object)
	if err == nil && !bucket.lock.Enabled && (all[retentionAttribute] != nil || all[holdAttribute] != nil) {
		return fault.ErrLockDisabled
	}
	return err
}
