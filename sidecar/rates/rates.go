// Package rates enforces per-second request and bandwidth limits on accounts, users and buckets.
//
// Each limit has an in-memory token bucket with a capacity of one second, so an idle client can burst to two
// seconds' worth in its first second. Beyond that, requests are queued ([Table.Queue]) and bodies are throttled
// ([Table.Flow]). Usage that is known only afterwards becomes a debt, which is repaid before anything else is
// admitted. Requests that cannot wait are rejected ([Table.Take]).
//
// Several hosts enforce one limit together: each reports its local demand, receives the total demand,
// and takes a proportional share of the limit.
package rates

import (
	"slices"
	"sync"

	"github.com/doorward/doorward/iam"
)

// Limit is the set of limits of one account, user or bucket.
type Limit struct {
	Of string // the key of its token buckets, chosen by the caller
	iam.Limits
}

// Use is an amount of usage: a number of requests, and bytes uploaded and downloaded.
type Use struct{ Requests, Upload, Download uint64 }

// Kind is one of the fields of [Use].
type Kind int

// The values of Kind. None means that no limit is reached.
const (
	None Kind = iota - 1
	Requests
	Upload
	Download
)

const (
	// maxDebt caps the cost of one request, in seconds of the limit, so that a large transfer or a list of 1,000
	// objects locks no client out. A client that sends its requests sequentially therefore always gets a turn.
	maxDebt = 20
	// maxWait is the maximum wait of a request, in seconds. SDKs time out after 30 to 60 seconds.
	maxWait = 25
	// maxQueueLength is the maximum queue length of one limit. It bounds memory use during a flood.
	maxQueueLength = 256
	// minShare is the minimum fraction of a limit that each host gets, so that a host whose clients
	// return can serve them before the shares are recomputed.
	minShare = 0.1
	// idle is how long an unused meter is retained, in milliseconds. It is longer than any debt lasts.
	idle iam.Time = 2 * 60 * 1000
)

// Table holds the token buckets of recently used limits. Its methods are safe for concurrent use.
type Table struct {
	mu     sync.Mutex
	meters map[string]*meter
}

// meter holds the token buckets of one [Limit]. Its arrays are indexed by [Kind].
type meter struct {
	left     [3]float64
	share    [3]float64 // this host's fraction of the limit
	demand   [3]uint64  // demand since the last report
	reported [3]uint64  // demand in the last report
	at       iam.Time   // when left was last refilled
	due      []iam.Time // when each queued request may proceed
}

// New returns an empty table.
func New() *Table { return &Table{meters: make(map[string]*meter)} }

func fields(u Use) [3]uint64 { return [3]uint64{u.Requests, u.Upload, u.Download} }

func (l *Limit) fields() [3]uint64 { return [3]uint64{l.Requests, l.Upload, l.Download} }

// Take charges use to all limits in from and returns -1 and [None]. If one of them is exhausted, it
// charges nothing and returns the index of that limit and the exhausted kind.
func (t *Table) Take(now iam.Time, from []Limit, use Use) (refused int, kind Kind) {
	t.mu.Lock()
	defer t.mu.Unlock()
	refused, kind = -1, None
	for n := range from {
		m := t.meterLocked(now, &from[n])
		for k, wanted := range fields(use) {
			m.demand[k] += wanted
			if wanted > 0 && from[n].fields()[k] > 0 && m.left[k] <= 0 && refused < 0 {
				refused, kind = n, Kind(k)
			}
		}
	}
	if refused < 0 {
		t.spendLocked(from, use)
	}
	return refused, kind
}

// Queue reserves use at one limit and returns the wait in milliseconds. If the wait would be too long or the
// queue is full, it reserves nothing and returns the exhausted kind.
func (t *Table) Queue(now iam.Time, at Limit, use Use) (wait iam.Time, full Kind) {
	t.mu.Lock()
	defer t.mu.Unlock()
	m, limits := t.meterLocked(now, &at), at.fields()
	for k, wanted := range fields(use) {
		m.demand[k] += wanted
		if wanted > 0 && limits[k] > 0 && m.left[k] <= 0 {
			if until := m.until(k, limits[k]); until > wait {
				wait, full = until, Kind(k)
			}
		}
	}
	if wait == 0 {
		t.spendLocked([]Limit{at}, use)
		return 0, None
	}
	m.due = slices.DeleteFunc(m.due, func(due iam.Time) bool { return due <= now })
	if wait > maxWait*1000 || len(m.due) >= maxQueueLength {
		return 0, full
	}
	m.due = append(m.due, now+wait)
	t.spendLocked([]Limit{at}, use)
	return wait, None
}

// until returns the milliseconds until the exhausted token bucket k has tokens again.
func (m *meter) until(k int, limit uint64) iam.Time {
	return 1 + iam.Time(-m.left[k]*1000/(float64(limit)*m.share[k]))
}

// Return refunds the tokens of a request that will not be served.
func (t *Table) Return(now iam.Time, from []Limit, use Use) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for n := range from {
		m, limits := t.meterLocked(now, &from[n]), from[n].fields()
		for k, used := range fields(use) {
			m.left[k] += m.cost(used, limits[k], k)
		}
	}
}

// Dequeue frees a place in the queue of the limit at which a request was waiting when it stopped. Places are anonymous, and
// the last one is freed, because [Table.Return] makes its time available again.
func (t *Table) Dequeue(at Limit) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if m := t.meters[at.Of]; m != nil && len(m.due) > 0 {
		m.due = m.due[:len(m.due)-1]
	}
}

// Flow charges transferred bytes, and returns how many milliseconds the body must pause to stay within all limits, at most [maxWait] seconds.
func (t *Table) Flow(now iam.Time, from []Limit, use Use) (rest iam.Time) {
	t.Spend(now, from, use)
	t.mu.Lock()
	defer t.mu.Unlock()
	for n := range from {
		m, limits := t.meters[from[n].Of], from[n].fields()
		for k, used := range fields(use) {
			if m != nil && used > 0 && limits[k] > 0 && m.left[k] <= 0 {
				rest = max(rest, m.until(k, limits[k]))
			}
		}
	}
	return min(rest, maxWait*1000)
}

// Spent reports whether any limit in from has no request tokens left. It charges nothing.
func (t *Table) Spent(now iam.Time, from []Limit) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	for n := range from {
		if from[n].Requests > 0 && t.meterLocked(now, &from[n]).left[0] <= 0 {
			return true
		}
	}
	return false
}

// Spend unconditionally charges usage that has already occurred.
func (t *Table) Spend(now iam.Time, from []Limit, use Use) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for n := range from {
		m := t.meterLocked(now, &from[n])
		for k, used := range fields(use) {
			m.demand[k] += used
		}
	}
	t.spendLocked(from, use)
}

func (t *Table) spendLocked(from []Limit, use Use) {
	for n := range from {
		m, limits := t.meters[from[n].Of], from[n].fields()
		for k, used := range fields(use) {
			lowest := -(maxDebt + maxWait) * float64(limits[k]) * m.share[k]
			m.left[k] = max(m.left[k]-m.cost(used, limits[k], k), min(lowest, m.left[k]))
		}
	}
}

// cost returns the tokens that one request is charged for used, capped by [maxDebt].
func (m *meter) cost(used, limit uint64, k int) float64 {
	return min(float64(used), maxDebt*float64(limit)*m.share[k])
}

// meterLocked returns the meter of a limit, created if necessary and refilled up to now.
func (t *Table) meterLocked(now iam.Time, of *Limit) *meter {
	m := t.meters[of.Of]
	if m == nil {
		m = &meter{share: [3]float64{1, 1, 1}}
		t.meters[of.Of] = m
	}
	passed := float64(max(0, now-m.at)) / 1000
	for k, limit := range of.fields() {
		rate := float64(limit) * m.share[k]
		m.left[k] = min(m.left[k]+passed*rate, max(rate, 1))
	}
	m.at = max(m.at, now)
	return m
}

// Report returns the demand on each recently used limit since the last report, and evicts
// idle meters.
func (t *Table) Report(now iam.Time) (all []iam.Tried) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for of, m := range t.meters {
		m.reported = m.demand
		if m.demand == [3]uint64{} && now-m.at > idle {
			delete(t.meters, of)
			continue
		}
		all = append(all, iam.Tried{Of: of, Requests: m.demand[0], Upload: m.demand[1], Download: m.demand[2]})
		m.demand = [3]uint64{}
	}
	return all
}

// Share recomputes this host's shares from the total demand on all hosts, including this one, as of the last report.
func (t *Table) Share(all []iam.Tried) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, one := range all {
		m := t.meters[one.Of]
		if m == nil {
			continue
		}
		for k, total := range [3]uint64{one.Requests, one.Upload, one.Download} {
			m.share[k] = 1
			if total > m.reported[k] {
				m.share[k] = max(float64(m.reported[k])/float64(total), minShare)
			}
		}
	}
}
