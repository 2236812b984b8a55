package usage

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/wire"
	"github.com/doorward/doorward/internal/clockguard"
	"github.com/doorward/doorward/internal/durable"
)

const (
	storedFile = "stored"
	// sizeRetentionDays is the retention of a measurement, in days. Buckets with quotas are measured at least daily.
	sizeRetentionDays = 3
	// maxStored is the maximum number of buckets tracked.
	maxStored = 1 << 20
)

// Buckets holds the latest size of each bucket, as measured on any host. Its methods are safe for concurrent use.
type Buckets struct {
	// Guard, if set before the first use, postpones deletion by age.
	Guard *clockguard.Guard

	Daily DailySizes // each save replaces the sizes of its day
	file  string

	mu      sync.Mutex
	of      map[string]measurement
	changed bool
	saved   iam.Day // the day of the last save
	pruned  iam.Day // the last day on which expired daily sizes were deleted
}

type measurement struct {
	iam.Stored
	at iam.Time // when this node received the measurement
}

// OpenBuckets loads the sizes from an existing directory. After an error in decoding, the result is usable but may be incomplete.
func OpenBuckets(dir string, now iam.Time) (*Buckets, error) {
	b := &Buckets{Daily: DailySizes{filepath.Join(dir, dailySizesDir)}, file: filepath.Join(dir, storedFile), of: make(map[string]measurement)}
	content, err := os.ReadFile(b.file)
	if errors.Is(err, fs.ErrNotExist) {
		return b, nil
	}
	if err == nil {
		err = eachFrame(content, func(u wire.Usage) { b.Add(u.Stored, now) })
	}
	return b, err
}

// Add records measurements, skipping those without a time. Future times are clamped to now, to allow for clock skew.
func (b *Buckets) Add(all []iam.Stored, now iam.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, m := range all {
		m.At = min(m.At, now)
		has, known := b.of[m.Bucket]
		if m.At == 0 || known && has.At >= m.At || !known && len(b.of) >= maxStored {
			continue
		}
		b.of[m.Bucket] = measurement{m, now}
		b.changed = true
	}
}

// Of returns the newest measurement of a bucket.
func (b *Buckets) Of(bucket string) (iam.Stored, bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	m, known := b.of[bucket]
	return m.Stored, known
}

// Since returns the measurements that this node received at or after a time.
func (b *Buckets) Since(at iam.Time) (all []iam.Stored) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, m := range b.of {
		if m.at >= at {
			all = append(all, m.Stored)
		}
	}
	return all
}

// Save drops expired measurements and writes the rest if anything has changed.
func (b *Buckets) Save(now iam.Time) error {
	canDelete := b.Guard.AllowsDeletion()
	b.mu.Lock()
	for name, m := range b.of {
		if canDelete && m.At.Day()+sizeRetentionDays < now.Day() {
			delete(b.of, name)
			b.changed = true
		}
	}
	changed, isNewDay := b.changed, b.saved != now.Day()
	b.changed, b.saved = false, now.Day()
	needsPruning := canDelete && b.pruned != now.Day()
	if needsPruning {
		b.pruned = now.Day()
	}
	b.mu.Unlock()
	if !changed && !isNewDay && !needsPruning {
		return nil
	}
	var content []byte
	var err error
	for part := range slices.Chunk(b.Since(0), wire.MaxUses) {
		if content, err = wire.AppendFrame(content, wire.Usage{Stored: part}); err != nil {
			return err
		}
	}
	if changed {
		err = durable.Write(b.file, content)
	}
	if needsPruning {
		err = errors.Join(err, b.Daily.deleteExpired(now))
	}
	if err = errors.Join(err, b.Daily.write(now.Day(), content)); err != nil {
		b.mu.Lock()
		b.changed = true
		b.mu.Unlock()
	}
	return err
}
