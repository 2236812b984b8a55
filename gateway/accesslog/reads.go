package accesslog

import (
	"time"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/sidecar/protocol"
)

// A read is logged if the gateway's settings list its bucket, or if the bucket's own setting in the store is on. A tenant can change the
// latter, so the reads that only it selects are optional: they have a budget, and are dropped before any other event.

// bufferEvent adds the line of an event to the buffer, unless it is a read that is not logged. setting is that of the event's bucket.
func (l *Log) bufferEvent(e *v1.AccessEvent, at time.Time, line []byte, setting protocol.ReadLog) {
	var isSealed bool
	switch {
	case e.Type != v1.EventRead || l.logsReads(e.Bucket):
		isSealed = l.buffer.add(e.Owner, e.Type, at, line)
	case setting.IsOn:
		isSealed = l.buffer.addOptional(partitionOf(e.Owner, e.Type, at), at, line, setting.Quota, l.config.Now())
	}
	if isSealed {
		l.wakeWriter()
	}
}

// addOptional is [buffer.add] for an optional read. quota is the storage quota of the account, or zero.
func (b *buffer) addOptional(p partition, at time.Time, line []byte, quota uint64, now time.Time) (sealed bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	use := b.useLocked(p.account)
	p.account, p.isOptional = use.id, true
	if !use.readBudget.hasRoom(quota, b.limits.slack(), now) && quota > 0 {
		b.dropLocked(lossKey{p.account, p.kind, v1.GapReadLimit}, at)
		return false
	}
	return b.addLocked(use, p, at, line)
}

// recordOlderSidecar notes that a sidecar has allowed a request without the setting of its bucket. The time is rounded up to a second.
func (l *Log) recordOlderSidecar(at time.Time) {
	for until := at.Unix() + 1; ; {
		if last := l.olderSidecarUntil.Load(); last >= until || l.olderSidecarUntil.CompareAndSwap(last, until) {
			return
		}
	}
}

// describeReads sets whether the reads of the query's bucket are logged now.
func (s *search) describeReads(page *v1.AccessLogPage) {
	if s.query.Bucket != "" && s.query.ReadsSince != "" && s.query.ReadsUntil == "" {
		page.Reads, page.ReadsSince = true, s.query.ReadsSince
	}
}
