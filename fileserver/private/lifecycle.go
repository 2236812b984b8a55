package private

import (
	"os"

	"github.com/doorward/doorward/fileserver/internal/call"
)

// The lifecycle rules are a file in their bucket, so every release removes them with the bucket, and replaced rules take no space.
// That file applies only while the bucket has an attribute, because a client of versitygw can have uploaded a file of this name.
const (
	lifecycleFile      = workDir + "/lifecycle.xml"
	lifecycleAttribute = "doorward-lifecycle" // holds [call.Lifecycle.TransitionMinimum]
)

// ReadLifecycle implements [fileserver.Versioning].
func (b *Backend) ReadLifecycle(bucket string) (call.Lifecycle, error) {
	minimum, err := b.ReadSetting(bucket, lifecycleAttribute)
	if minimum == nil {
		return call.Lifecycle{}, err
	}
	at := b.dirs.bucket(bucket).with(lifecycleFile)
	if err := checkPath(at); err != nil {
		return call.Lifecycle{}, err
	}
	document, err := os.ReadFile(at.path())
	return call.Lifecycle{Document: document, TransitionMinimum: string(minimum)}, ignoreMissing(err)
}

// WriteLifecycle implements [fileserver.Versioning].
func (b *Backend) WriteLifecycle(name string, wanted call.Lifecycle) error {
	return b.changeBucket(name, func(bucket location, _ settings) error {
		at := bucket.with(lifecycleFile)
		if wanted.Document == nil {
			if err := b.store.remove(bucket, lifecycleAttribute); err != nil {
				return err
			}
			return ignoreMissing(b.unlink(at, at))
		}
		draft := at.newDraft()
		defer b.discard(draft)
		if err := createDraft(draft, func(name string) error { return os.WriteFile(name, wanted.Document, 0o600) }); err != nil {
			return err
		}
		if err := b.place(draft, at, at); err != nil {
			return err
		}
		return b.store.set(bucket, lifecycleAttribute, []byte(wanted.TransitionMinimum))
	})
}
