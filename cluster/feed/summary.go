package feed

import (
	"context"
	"maps"
	"sync"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/wire"
)

// flushes tracks the followers that report the access summary, and the queries that wait for their reports. It is separate from
// followers, whose changes wake every revocation that waits in a fence.
type flushes struct {
	mu        sync.Mutex
	nonce     uint64
	reporting map[*network]struct{}
	open      map[uint64]*flush // by nonce
	inside    func()
}

type flush struct {
	waiting map[*network]struct{}
	current []uint64      // the instances that have responded
	done    chan struct{} // closed when waiting becomes empty
}

// SetInsideFlush registers the function that reports the access summary of the authorizer in this process.
func (f *Feed) SetInsideFlush(report func()) {
	f.flushes.mu.Lock()
	defer f.flushes.mu.Unlock()
	f.flushes.inside = report
}

// FlushSummary requests a report of the access summary from every connected follower, and waits for the reports until ctx is done. It
// returns the instances of the followers whose earlier requests have all been passed to Config.Accessed.
func (f *Feed) FlushSummary(ctx context.Context) (current []uint64) {
	l := &f.flushes
	q, nonce, inside := l.begin()
	if inside != nil {
		inside()
	}
	select {
	case <-q.done:
	case <-ctx.Done():
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.open, nonce)
	return q.current
}

func (l *flushes) begin() (q *flush, nonce uint64, inside func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.open == nil {
		l.open = map[uint64]*flush{}
	}
	l.nonce++
	q = &flush{waiting: maps.Clone(l.reporting), done: make(chan struct{})}
	l.open[l.nonce] = q
	for n := range q.waiting {
		n.answer(wire.AskAccessSummary{Nonce: l.nonce})
	}
	if len(q.waiting) == 0 {
		close(q.done)
	}
	return q, l.nonce, l.inside
}

func (l *flushes) join(n *network) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.reporting == nil {
		l.reporting = map[*network]struct{}{}
	}
	l.reporting[n] = struct{}{}
}

func (l *flushes) leave(n *network) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.reporting, n)
	for _, q := range l.open {
		q.stopWaiting(n)
	}
}

// recordResponse records a follower's response to the queries up to a nonce.
func (l *flushes) recordResponse(n *network, newest uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for nonce, q := range l.open {
		if nonce <= newest && q.stopWaiting(n) {
			q.current = append(q.current, n.member.Instance)
		}
	}
}

func (q *flush) stopWaiting(n *network) (wasWaiting bool) {
	_, wasWaiting = q.waiting[n]
	delete(q.waiting, n)
	if wasWaiting && len(q.waiting) == 0 {
		close(q.done)
	}
	return wasWaiting
}

// receiveSummary handles a part of a follower's report. The first part on a connection announces the follower.
func (f *Feed) receiveSummary(n *network, part wire.AccessSummary) {
	if !n.member.Summarizes { // only this goroutine writes the field
		f.followers.summarizes(n.member)
		r := f.describeReporter(n.member)
		f.recordReporter(r)
		if part.Unreported != 0 {
			began := min(part.Unreported, r.Started)
			r.Instance, r.Started, r.Seen, r.Reported, r.Limit = uint64(part.Unreported), began, began, began, r.Seen
			f.recordReporter(r)
		}
		f.flushes.join(n)
	}
	if f.cfg.Accessed != nil {
		f.cfg.Accessed(iam.AccessSummary{Principals: part.Principals})
	}
}

func (f *Feed) receiveEndOfReport(n *network, end wire.AccessReported) {
	r := f.describeReporter(n.member)
	r.Reported = r.Seen
	if end.IsLast {
		r.Ended = r.Seen
		f.followers.recordStop(n.member)
	}
	f.recordReporter(r)
	f.flushes.recordResponse(n, end.Nonce)
}

// describeReporter returns the record of a follower that is in contact now.
func (f *Feed) describeReporter(m *follower) iam.AccessReporter {
	now := f.cfg.Now()
	r := iam.AccessReporter{
		Kind: iam.ReporterSidecar, Name: m.Name, Host: hostOf(m.Address), Instance: m.Instance, Started: iam.At(m.Since), Seen: iam.At(now),
		Limit: iam.At(f.ServesUntil(now.Add(silence))), // it can have its state confirmed between two reports
	}
	if !m.Summarizes {
		r.Kind = iam.ReporterOldSidecar
	}
	return r
}

func (f *Feed) recordReporter(r iam.AccessReporter) {
	if f.cfg.Accessed != nil {
		f.cfg.Accessed(iam.AccessSummary{Reporters: []iam.AccessReporter{r}})
	}
}
