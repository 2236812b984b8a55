package private

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"time"
)

// Pruned describes the large values that no file names.
type Pruned struct {
	Count, Bytes int64
	From, To     string // the folders
}

// PruneValues moves the large values that no file names out of use. It takes absence for proof, so only an operator starts it, with
// every disk mounted, and it deletes nothing.
func PruneValues(ctx context.Context, config Config, isDryRun bool) (Pruned, error) {
	b := &Backend{disk: config.Disk}
	if err := b.inspect(config); err != nil {
		return Pruned{}, err
	}
	defer b.releaseClaims()
	if err := b.claimUnserved(); err != nil {
		return Pruned{}, err
	}
	if err := b.checkPrunable(); err != nil {
		return Pruned{}, err
	}
	return b.pruneValues(ctx, isDryRun)
}

// claimUnserved also delays the start of a server.
func (b *Backend) claimUnserved() (err error) {
	b.metadataClaim, err = claimAtOnce(b.dirs.metadata)
	if err != nil {
		return err
	}
	b.claim, err = claimAtOnce(b.dirs.objects)
	return err
}

func claimAtOnce(dir string) (*os.File, error) {
	f, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	switch err := flock(f, syscall.LOCK_EX|syscall.LOCK_NB); err {
	case nil:
		return f, nil
	case syscall.EWOULDBLOCK:
		return f, fmt.Errorf("%s is being served: stop the server first", dir)
	default:
		return f, fmt.Errorf("cannot check whether %s is being served: %w", dir, err)
	}
}

func (b *Backend) checkPrunable() error {
	names, err := b.dirs.listBucketNames()
	if err != nil {
		return err
	}
	if names == nil {
		return fmt.Errorf("%s has no bucket: mount its disk, or name the directory of the buckets with --objects", b.dirs.objects)
	}
	err = b.dirs.checkSoleDirectory()
	for _, name := range names {
		err = errors.Join(err, b.checkBucket(name), b.diagnoseMount(name), b.diagnoseHistory(name))
	}
	for name, cause := range b.dirs.findMissingBuckets {
		err = errors.Join(err, fmt.Errorf("bucket %s: %w", name, cause))
	}
	return err
}

func (b *Backend) pruneValues(ctx context.Context, isDryRun bool) (Pruned, error) {
	result := Pruned{From: b.store.valueFolder(), To: b.dirs.pruned()}
	entries, err := os.ReadDir(result.From)
	if err != nil {
		return result, ignoreMissing(err)
	}
	w := valueWalk{Backend: b, unused: map[string]time.Time{}, isPruning: true}
	for _, e := range entries {
		if e.Type().IsRegular() { // including the temporary files that a crash has left
			w.unused[e.Name()] = time.Time{}
		}
	}
	if err := w.run(ctx); err != nil {
		return result, err
	}
	for name := range w.unused {
		if err := result.add(name, isDryRun); err != nil {
			return result, err
		}
	}
	return result, nil
}

// add does not sync, because a value is harmless in either folder.
func (p *Pruned) add(name string, isDryRun bool) error {
	from := filepath.Join(p.From, name)
	info, err := os.Lstat(from)
	if err != nil {
		return err
	}
	p.Count++
	p.Bytes += info.Size()
	if isDryRun {
		return nil
	}
	return createDraft(location{bucket: p.To, key: name}, func(to string) error { return os.Rename(from, to) })
}
