package accesslog

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	v1 "github.com/doorward/doorward/api/v1"
)

// Defaults of the settings.
const (
	DefaultFlush    = 5 * time.Minute
	DefaultKeepDays = 30
)

// Config configures a log. The zero value records nothing.
type Config struct {
	// Bucket is the name of the log's bucket. If it is empty, there is no access log.
	Bucket string
	// IsUnsupported is set for the middleware, which never has a bucket.
	IsUnsupported bool
	// Reads are the buckets whose reads are logged. "*" is every bucket.
	Reads []string
	// KeepDays is the retention. Zero retains all events.
	KeepDays int
	// InheritsRetention is set if KeepDays is only a default, which yields to a longer retention that a gateway has recorded.
	InheritsRetention bool
	// Flush is the maximum time that an event stays in memory while the bucket is writable.
	Flush time.Duration
	// Gateway names this gateway. A later process with the same Gateway and Address is its successor.
	Gateway, Address string
	// State, if set, is an existing directory in which the buffered events outlast a crash.
	State string
	// RequestLog, if set, receives every event as a line, whether or not the access log is on.
	RequestLog io.Writer
	// IsClockWrong, if set, reports whether the clock differs from the store's. No events expire while it does.
	IsClockWrong func() bool
	// Now replaces the clock.
	Now func() time.Time
}

const (
	// pollInterval is how often the bucket's owner is checked, and a failed write is retried.
	pollInterval = 5 * time.Second
	// stopTimeout limits the last flush.
	stopTimeout = 10 * time.Second
	// parallelWrites is the number of objects that are stored or deleted at a time.
	parallelWrites = 8
)

// Log is the access log of one gateway process. It is safe for concurrent use.
type Log struct {
	config   Config
	objects  Objects
	logger   *slog.Logger
	buffer   *buffer
	instance string
	started  time.Time
	wake     chan struct{}

	// off is set while the log is known to be disabled. Events are buffered from the start until that is known. Once the log has been
	// on, a change of the bucket's owner is a write failure, so that the missing events are accounted for.
	off     atomic.Bool
	opened  atomic.Bool // the bucket and the status object exist
	problem atomic.Pointer[string]
	onSince atomic.Pointer[time.Time] // when this process began to log
	expired atomic.Pointer[string]    // the date before which it has deleted events, until the bucket records that

	storedBelow atomic.Int64 // all batches with lower numbers are stored

	olderSidecarUntil atomic.Int64 // [status.OlderSidecarUntil] in seconds since 1970

	// lastStatus is the status that this process has last stored. predecessor is that of the previous process, until it is checked.
	lastStatus, predecessor atomic.Pointer[receipt]

	writing    chan struct{} // a lock for the fields below, and for all writes but expiration
	wasOn      bool
	storedTo   time.Time // all events of requests that ended before are stored
	compressor *gzip.Writer

	requestLogMu sync.Mutex
	searches     searchSlots
}

// New returns a log that starts to store events when [Log.Run] runs.
func New(config Config, objects Objects, logger *slog.Logger) *Log {
	config.Flush = cmp.Or(config.Flush, DefaultFlush)
	if config.Now == nil {
		config.Now = time.Now
	}
	instance := newID()
	l := &Log{
		config: config, objects: objects, logger: logger, buffer: newBuffer(defaultLimits, config.Gateway, writerOf(instance)), instance: instance, started: config.Now(),
		wake: make(chan struct{}, 1), writing: make(chan struct{}, 1), searches: searchSlots{all: make(chan struct{}, maxSearches)},
	}
	l.storedTo = l.started
	l.storedBelow.Store(1)
	l.onSince.Store(&l.started)
	l.off.Store(config.Bucket == "")
	return l
}

func (l *Log) logsReads(bucket string) bool { return hasBucket(l.config.Reads, bucket) }

func hasBucket(reads []string, bucket string) bool {
	return slices.Contains(reads, bucket) || slices.Contains(reads, "*")
}

func (l *Log) wakeWriter() {
	select {
	case l.wake <- struct{}{}:
	default:
	}
}

// IsOwnBucket reports whether the log is stored in the named bucket.
func (l *Log) IsOwnBucket(name string) bool { return l.opened.Load() && name == l.config.Bucket }

// Dropped returns the number of events that were lost because the buffer was full.
func (l *Log) Dropped() uint64 { return l.buffer.dropped.Load() }

// Warning returns why events cannot be stored, or "".
func (l *Log) Warning() string {
	if text := l.problem.Load(); text != nil {
		return *text
	}
	return ""
}

// Run stores events until ctx is done, and then a last time. Stop it after the last request has finished.
func (l *Log) Run(ctx context.Context) {
	if l.config.Bucket == "" {
		return
	}
	defer l.startJournal()()
	var expiring sync.WaitGroup
	expiring.Go(func() { l.runExpiration(ctx) })
	defer expiring.Wait()
	poll, flush := time.NewTicker(pollInterval), time.NewTicker(l.config.Flush)
	defer poll.Stop()
	defer flush.Stop()
	for due := false; ctx.Err() == nil; {
		if due {
			due = l.Flush(ctx) != nil
		} else {
			_ = l.write(ctx, l.storeEarly) // write reports the error
		}
		select {
		case <-flush.C:
			due = true
		case <-poll.C:
		case <-l.wake:
		case <-ctx.Done():
		}
	}
	last, cancel := context.WithTimeout(context.WithoutCancel(ctx), stopTimeout)
	defer cancel()
	if err := l.write(last, l.stop); err != nil && l.Warning() != "" {
		l.logger.Error("stopping without storing the access log's buffer", "bucket", l.config.Bucket, "reason", err)
	}
}

// Flush stores all buffered events.
func (l *Log) Flush(ctx context.Context) error {
	return l.write(ctx, func(ctx context.Context) error {
		if err := l.storeAll(ctx); err != nil {
			return err
		}
		return l.putStatus(ctx, statusPrefix)
	})
}

// storeEarly stores the full batches between two flushes. A new status follows them, so that their loss in a restore is noticed.
func (l *Log) storeEarly(ctx context.Context) error {
	if len(l.buffer.pending()) == 0 && l.predecessor.Load() == nil {
		return nil
	}
	if err := l.storeSealed(ctx); err != nil {
		return err
	}
	return l.putStatus(ctx, statusPrefix)
}

// stop moves the status object once nothing is buffered.
func (l *Log) stop(ctx context.Context) error {
	if err := l.storeAll(ctx); err != nil {
		return err
	}
	if err := l.putStatus(ctx, stoppedPrefix); err != nil {
		return err
	}
	return l.objects.Delete(ctx, statusKey(l.instance))
}

// errOff is returned by [Log.open] while the log is disabled.
var errOff = errors.New("the access log is off")

// write runs a step that writes to the bucket, if the log is on. It reports a failure to the operator.
func (l *Log) write(ctx context.Context, step func(context.Context) error) error {
	select {
	case l.writing <- struct{}{}:
		defer func() { <-l.writing }()
	case <-ctx.Done():
		return ctx.Err()
	}
	l.compressSealed() // also during an outage, which the buffer then outlasts several times as long
	err := l.open(ctx)
	if err == nil {
		err = step(ctx)
	}
	if errors.Is(err, ErrNotFound) {
		l.opened.Store(false) // the bucket was deleted
	}
	switch {
	case err == nil || err == errOff:
		l.problem.Store(nil)
		return nil
	case l.wasOn && !errors.Is(ctx.Err(), context.Canceled):
		if l.problem.Swap(new(fmt.Sprintf("the access log cannot be written to the bucket %s: %v", l.config.Bucket, err))) == nil {
			l.logger.Warn("cannot write the access log", "bucket", l.config.Bucket, "reason", err)
		}
	}
	return err
}

// open verifies that the bucket belongs to a dedicated account, and prepares it for this process.
func (l *Log) open(ctx context.Context) error {
	owner, err := l.objects.Owner(ctx)
	switch {
	case err != nil && l.opened.Load() && l.Warning() == "":
		return nil // the owner was right at the last check, and the sidecar may stop before the gateway
	case err != nil:
		return err
	case !v1.IsAccessLogAccount(owner) && l.wasOn:
		return fmt.Errorf("the bucket now belongs to account %s, whose users could read and change the log", owner)
	case !v1.IsAccessLogAccount(owner):
		l.off.Store(true)
		l.buffer.discard()
		return errOff
	}
	l.wasOn = true
	if l.off.Swap(false) {
		l.storedTo = l.config.Now()
		l.onSince.Store(new(l.storedTo))
	}
	if l.opened.Load() {
		return nil
	}
	if err := l.register(ctx); err != nil {
		return err
	}
	l.opened.Store(true)
	return nil
}

// storeAll stores every event and loss. It seals nothing while older batches cannot be stored, so an outage adds no small objects.
func (l *Log) storeAll(ctx context.Context) error {
	if err := l.storeSealed(ctx); err != nil {
		return err
	}
	now := l.config.Now()
	dropped, last := l.buffer.sealAll()
	if dropped > 0 {
		l.logger.Warn("access log events were dropped", "events", dropped)
	}
	if err := l.storeSealed(ctx); err != nil {
		return err
	}
	l.storedTo = now
	l.storedBelow.Store(last + 1)
	return l.recordExpiration(ctx)
}

func (l *Log) storeSealed(ctx context.Context) error {
	return inParallel(ctx, parallelWrites, l.compressSealed(), func(ctx context.Context, b *batch) error {
		isStored, err := l.isStored(ctx, b)
		if err == nil && !isStored {
			err = l.objects.Put(ctx, b.objectKey(l.config.Gateway), b.chunks[0])
		}
		if err == nil {
			l.buffer.release(b)
		}
		return err
	})
}

// compressSealed compresses the batches that are ready to store, and returns them.
func (l *Log) compressSealed() []*batch {
	pending := l.buffer.pending()
	var out bytes.Buffer
	for _, b := range pending {
		if b.compressed {
			continue
		}
		if l.compressor == nil {
			l.compressor, _ = gzip.NewWriterLevel(nil, gzip.BestSpeed) // the level is valid
		}
		out.Reset()
		l.compressor.Reset(&out)
		for _, chunk := range b.chunks {
			_, _ = l.compressor.Write(chunk) // writes to a bytes.Buffer cannot fail
		}
		_ = l.compressor.Close()
		l.buffer.replace(b, bytes.Clone(out.Bytes()))
	}
	return pending
}

// inParallel calls do for each item, with a limited number of goroutines. It stops at the first error, and returns it.
func inParallel[T any](ctx context.Context, limit int, items []T, do func(context.Context, T) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var next atomic.Int64
	var workers sync.WaitGroup
	for range min(limit, len(items)) {
		workers.Go(func() {
			for n := next.Add(1); n <= int64(len(items)) && ctx.Err() == nil; n = next.Add(1) {
				if err := do(ctx, items[n-1]); err != nil {
					cancel(err)
				}
			}
		})
	}
	workers.Wait()
	return context.Cause(ctx)
}
