package private

import (
	"os"

	"github.com/doorward/doorward/fileserver/internal/call"
	"github.com/doorward/doorward/internal/lifecycle"
)

// The lifecycle rules are a file in their bucket, so every release removes them with the bucket, and replaced rules take no space.
// That file applies only while the bucket has an attribute, because a client of versitygw can have uploaded a file of this name.
const (
	lifecycleFile      = workDir + "/lifecycle.xml"
	lifecycleAttribute = "doorward-lifecycle" // holds [call.Lifecycle.TransitionMinimum]
)

// ReadLifecycle implements [fileserver.VersionsAndRules].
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

// WriteLifecycle implements [fileserver.VersionsAndRules].
func (b *Backend) WriteLifecycle(name string, wanted call.Lifecycle) error {
	return b.changeBucket(name, func(bucket location, _ settings) error {
		defer b.cacheRulesLocked(name)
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

// cacheAllRules runs at the start and before each sweep, because a shell can bring a bucket with rules.
func (b *Backend) cacheAllRules() {
	names, _ := b.dirs.listBucketNames() // the sweep reports errors
	for _, name := range names {
		unlock := b.writers.share(b.dirs.bucket(name).path())
		b.cacheRulesLocked(name)
		unlock()
	}
}

// cacheRulesLocked needs the lock of the bucket. Rules that cannot be read expire nothing, and the sweep reports them.
func (b *Backend) cacheRulesLocked(bucket string) {
	stored, _ := b.ReadLifecycle(bucket)
	if rules, err := lifecycle.ParseStored(stored.Document); err == nil {
		b.cachedRules.Store(bucket, rules)
	} else {
		b.cachedRules.Delete(bucket)
	}
}

// announceExpiration makes no system call for a bucket without rules. It loads the current version if that is nil. An error only
// omits the announcement.
func (b *Backend) announceExpiration(name call.Name, current *file) (none call.Expiration) {
	rules, ok := b.cachedRules.Load(name.Bucket)
	if !ok {
		return none
	}
	if current == nil {
		current, _ = b.loadFile(b.dirs.locate(name))
	}
	if !current.isObject() || current.isNoncurrent {
		return none
	}
	found, _ := b.findExpiration(rules.(lifecycle.Rules), current)
	return found.Expiration
}

// summarizeWrite takes the draft that has become an object.
func (b *Backend) summarizeWrite(r *call.Request, f *file) *call.Object {
	o := f.summarize()
	o.Expiration = b.announceExpiration(r.Name, nil)
	return o
}
