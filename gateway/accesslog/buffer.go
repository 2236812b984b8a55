package accesslog

import (
	"crypto/rand"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

// limits bound the buffer.
type limits struct {
	total   int // bytes of all batches
	batch   int // bytes of lines at which a batch is stored without waiting for the flush interval
	denials int // per account and flush interval; their bytes are limited to as many of [typicalLine]
}

var defaultLimits = limits{total: 64 << 20, batch: 4 << 20, denials: 10_000}

const (
	// Chunks double in size, so a quiet account needs little memory and a busy one copies nothing.
	minChunk, maxChunk = 1 << 10, 64 << 10
	// batchOverhead covers the memory of a batch beside its chunks.
	batchOverhead = 512
)

// partition identifies the events that share an object.
type partition struct {
	account iam.AccountID
	kind    string
	day     int64 // since 1970, in UTC

	isOptional bool // reads that only the bucket's own setting selects
}

// batch is the content of one object. Bytes in its chunks never change, so a search can read them without the lock.
type batch struct {
	partition
	id             string
	oldest, newest time.Time
	chunks         [][]byte // whole lines; a single gzip stream once compressed
	compressed     bool
	isRestored     bool // from the journal
	length         int  // bytes of lines
	memory         int
}

// accountUse is an account's share of the buffer.
type accountUse struct {
	id              iam.AccountID // a copy: the ID in a decision can be part of a large response
	memory, denials int
	denialBytes     int
	budget          budget
	readBudget      budget // of optional reads
}

// budgetOf returns the budget to which the events of a partition are charged, or nil.
func (u *accountUse) budgetOf(p partition) *budget {
	switch {
	case p.isOptional:
		return &u.readBudget
	case isChange(p.kind):
		return &u.budget
	}
	return nil
}

// lossKey identifies the dropped events that share a gap.
type lossKey struct {
	account      iam.AccountID
	kind, reason string
}

type loss struct {
	from, to time.Time
	events   int64
}

// buffer holds the events that are not stored yet. Its lock is never held during I/O or compression.
type buffer struct {
	limits  limits
	gateway string
	writer  string // begins the IDs of batches

	mu       sync.Mutex
	last     int64 // the number of the newest batch
	open     map[partition]*batch
	sealed   []*batch
	memory   int
	accounts map[iam.AccountID]*accountUse
	losses   map[lossKey]*loss

	dropped atomic.Uint64 // events for which there was no room
}

func newBuffer(l limits, gateway, writer string) *buffer {
	return &buffer{limits: l, gateway: gateway, writer: writer, open: map[partition]*batch{}, accounts: map[iam.AccountID]*accountUse{}, losses: map[lossKey]*loss{}}
}

// add copies the line of an event, or counts the event as lost. It reports whether a batch has become ready to store.
func (b *buffer) add(account iam.AccountID, kind string, at time.Time, line []byte) (sealed bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	use := b.useLocked(account)
	account = use.id
	if kind == v1.EventDenied {
		if use.denials >= b.limits.denials || use.denialBytes/typicalLine >= b.limits.denials {
			b.dropLocked(lossKey{account, kind, v1.GapDenialLimit}, at)
			return false
		}
		use.denials++
		use.denialBytes += len(line)
	}
	return b.addLocked(use, partitionOf(account, kind, at), at, line)
}

func (b *buffer) addLocked(use *accountUse, p partition, at time.Time, line []byte) (sealed bool) {
	current := b.open[p]
	size := current.nextChunk(len(line))
	if size > 0 && b.memory+size+batchOverhead > b.ceiling(p, use) {
		b.dropLocked(lossKey{p.account, p.kind, v1.GapDropped}, at)
		b.dropped.Add(1)
		return false
	}
	if own := use.budgetOf(p); own != nil {
		own.uncompressed += len(line)
	}
	if current = b.appendLocked(current, p, size, at, line); current.length < b.limits.batch {
		return false
	}
	delete(b.open, p)
	b.sealed = append(b.sealed, current)
	return true
}

func partitionOf(account iam.AccountID, kind string, at time.Time) partition {
	return partition{account: account, kind: kind, day: at.Unix() / (24 * 60 * 60)}
}

// ceiling returns how full the buffer may get through an event. Optional reads are dropped first, then other reads and denials, then
// the changes of large accounts, so that neither a flood nor one tenant displaces the changes of the others.
func (b *buffer) ceiling(p partition, use *accountUse) int {
	switch total := b.limits.total; {
	case p.isOptional && use.memory > total/16:
		return total / 4
	case p.isOptional:
		return total / 8 * 3
	case p.kind == v1.EventRead || p.kind == v1.EventDenied:
		return total / 2
	case use.memory > total/16:
		return total / 4 * 3
	default:
		return total
	}
}

// nextChunk returns the size of the chunk that a line needs, or zero if it fits into the last chunk. The batch may be nil.
func (b *batch) nextChunk(length int) int {
	if b == nil {
		return max(minChunk, length)
	}
	last := b.chunks[len(b.chunks)-1]
	if cap(last)-len(last) >= length {
		return 0
	}
	return max(min(2*cap(last), maxChunk), length)
}

// appendLocked appends a line to a partition's open batch, which it creates if current is nil, in a new chunk if size is not zero.
func (b *buffer) appendLocked(current *batch, p partition, size int, at time.Time, line []byte) *batch {
	at = at.Round(0) // lines have wall-clock times, so the bounds must not be compared by the monotonic clock
	if current == nil {
		b.last++
		current = &batch{partition: p, id: formatBatchID(b.writer, b.last), oldest: at, newest: at}
		b.open[p] = current
		b.chargeLocked(current, batchOverhead)
	}
	if size > 0 {
		current.chunks = append(current.chunks, make([]byte, 0, size))
		b.chargeLocked(current, size)
	}
	last := &current.chunks[len(current.chunks)-1]
	*last = append(*last, line...)
	current.length += len(line)
	current.extendTo(at)
	return current
}

func (b *batch) extendTo(at time.Time) {
	if at.After(b.newest) {
		b.newest = at
	} else if at.Before(b.oldest) {
		b.oldest = at
	}
}

func newID() string { return rand.Text()[:16] }

func (b *buffer) useLocked(account iam.AccountID) *accountUse {
	use := b.accounts[account]
	if use == nil {
		use = &accountUse{id: iam.AccountID(strings.Clone(string(account)))}
		b.accounts[use.id] = use
	}
	return use
}

func (b *buffer) chargeLocked(to *batch, bytes int) {
	to.memory += bytes
	b.memory += bytes
	b.useLocked(to.account).memory += bytes
}

func (b *buffer) dropLocked(key lossKey, at time.Time) {
	l := b.losses[key]
	if l == nil {
		l = &loss{from: at, to: at}
		b.losses[key] = l
	}
	l.events++
	if at.After(l.to) {
		l.to = at
	} else if at.Before(l.from) {
		l.from = at
	}
}

func (b *buffer) describeLoss(key lossKey, l *loss) v1.AccessLogGap {
	return v1.AccessLogGap{Reason: key.reason, From: formatTime(l.from), To: formatTime(l.to), Events: l.events, Type: key.kind, Gateway: b.gateway}
}

// sealAll makes all events and losses ready to store, and starts a new interval for the limit of denials. It returns the number of events
// that were dropped for lack of memory, and the number of the newest batch.
func (b *buffer) sealAll() (dropped, last int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for key, l := range b.losses {
		line, _ := json.Marshal(b.describeLoss(key, l)) // cannot fail
		p := partitionOf(key.account, gapType, l.to)
		b.appendLocked(b.open[p], p, b.open[p].nextChunk(len(line)+1), l.to, append(line, '\n'))
		if key.reason == v1.GapDropped {
			dropped += l.events
		}
	}
	for _, current := range b.open {
		b.sealed = append(b.sealed, current)
	}
	clear(b.losses)
	clear(b.open)
	for account, use := range b.accounts {
		use.denials, use.denialBytes = 0, 0
		if use.memory == 0 && use.budget.quota == 0 && use.readBudget.quota == 0 {
			delete(b.accounts, account)
		}
	}
	return dropped, b.last
}

// pending returns the batches that are ready to store. Only the writer changes them.
func (b *buffer) pending() []*batch {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Clone(b.sealed)
}

// restore adds a batch that is ready to store.
func (b *buffer) restore(restored *batch) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.last++ // so that the status changes, and followers look for the batch
	b.chargeLocked(restored, batchOverhead+restored.length)
	b.sealed = append(b.sealed, restored)
}

// copyBatches returns all batches by the names of their files in the journal.
func (b *buffer) copyBatches() map[string]batch {
	b.mu.Lock()
	defer b.mu.Unlock()
	all := make(map[string]batch, len(b.open)+len(b.sealed))
	for _, one := range slices.AppendSeq(slices.Clone(b.sealed), maps.Values(b.open)) {
		copied := *one
		copied.chunks = slices.Clone(one.chunks)
		all[one.fileName()] = copied
	}
	return all
}

// replace replaces the lines of a sealed batch with their compressed form.
func (b *buffer) replace(of *batch, compressed []byte) {
	b.mu.Lock()
	defer b.mu.Unlock()
	of.chunks, of.compressed = [][]byte{compressed}, true
	b.chargeLocked(of, batchOverhead+cap(compressed)-of.memory)
	if own := b.useLocked(of.account).budgetOf(of.partition); own != nil && !of.isRestored {
		own.charge(of.length, len(compressed), b.limits.slack())
	}
}

// release frees a batch that is stored.
func (b *buffer) release(stored *batch) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.chargeLocked(stored, -stored.memory)
	b.sealed = slices.DeleteFunc(b.sealed, func(other *batch) bool { return other == stored })
}

// discard drops everything without a trace, because the log is off.
func (b *buffer) discard() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.sealed, b.memory = nil, 0
	clear(b.open)
	clear(b.accounts)
	clear(b.losses)
}

// snapshot returns an account's batches by type, and its losses that are not in a batch yet.
func (b *buffer) snapshot(account iam.AccountID) (sources map[string][]source, gaps []v1.AccessLogGap) {
	b.mu.Lock()
	defer b.mu.Unlock()
	sources = map[string][]source{}
	add := func(one *batch) {
		if one.account == account {
			sources[one.kind] = append(sources[one.kind], source{
				id: one.id, oldest: formatTime(one.oldest), newest: formatTime(one.newest), chunks: slices.Clone(one.chunks), compressed: one.compressed,
			})
		}
	}
	for _, one := range b.open {
		add(one)
	}
	for _, one := range b.sealed {
		add(one)
	}
	for key, l := range b.losses {
		if key.account == account {
			gaps = append(gaps, b.describeLoss(key, l))
		}
	}
	return sources, gaps
}
