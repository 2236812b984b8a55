package summary

import (
	"strings"

	"github.com/doorward/doorward/iam"
)

const (
	// recorderLimit is the memory of a sidecar's summary, in bytes: at most 65,536 rows.
	recorderLimit = 16 << 20
	// maxDailyRows is the maximum number of rows per principal and day in a sidecar.
	maxDailyRows = 128
	// retainPastMidnight is how long a sidecar retains the rows of the previous day, in milliseconds. By then its node has saved
	// them.
	retainPastMidnight = 10 * 60 * 1000
	// deliveryTime is how long a connection must outlast a report before the report counts as delivered, in milliseconds. A sidecar
	// detects a dead connection within seconds.
	deliveryTime = 60 * 1000
)

// Recorder records the requests that a sidecar allows. Each day starts empty. The zero value is ready to use, and its methods
// are safe for concurrent use.
type Recorder struct {
	store
	delivered uint64   // the highest sequence number that a node has received
	sent      uint64   // the next value of delivered
	sentAt    iam.Time // when sent was returned for a report
	swept     iam.Day  // the sets of earlier days are removed
}

// Has reports whether recording a request would add nothing. The request is a row of one day, without samples. Has takes no lock
// and does not allocate. The set may be nil.
func (set *Set) Has(request *iam.AccessRow, source *iam.AccessSource) bool {
	if set == nil || set.day != request.Last {
		return false
	}
	c := set.content.Load()
	if c.dropped != 0 { // the day is incomplete in any case
		return true
	}
	row := c.rows.findCovering(request)
	return row != nil && (hasSource(row.Samples, source) || row.MoreSources != 0)
}

// Account returns the account of the set's principal.
func (set *Set) Account() iam.AccountID { return set.principal.Ref.Account }

// Record adds a request, whose texts it copies. It returns the principal's set, for [Set.Has].
func (r *Recorder) Record(p iam.AccessPrincipal, request *iam.AccessRow, source iam.AccessSource) *Set {
	day := request.Last
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.sets == nil {
		r.init(recorderLimit)
	}
	set := r.findLocked(setKey{p, day})
	if set.Has(request, &source) {
		return set
	}
	if set.changed == 0 { // the account of an anonymous request is a text of that request
		set.principal.Ref.Account = iam.AccountID(strings.Clone(string(p.Ref.Account)))
	}
	next := *set.content.Load()
	if row, ok := NewRow(request, source); !ok || !next.record(row, p.Ref.Name) {
		next.dropped = day
	}
	r.publishLocked(set, &next)
	if r.size > r.limit {
		r.sweepLocked(day)
		r.evictLocked()
	}
	return set
}

// NewRow returns the row that records a request. It shares no memory with the request. It returns false if the request cannot be
// recorded.
func NewRow(request *iam.AccessRow, source iam.AccessSource) (*iam.AccessRow, bool) {
	sample := iam.AccessSample{Source: source, Day: request.Last}
	if !request.IsPrefix && isRecordable(request.Path) {
		sample.HasPath, sample.Path = true, strings.Clone(request.Path)
	}
	path, isCut := request.Path, false
	if hasPath(request.Target) {
		path, isCut = cutPath(path)
	}
	row := &iam.AccessRow{
		Action: strings.Clone(request.Action), Target: request.Target, Bucket: strings.Clone(request.Bucket), Owner: iam.AccountID(strings.Clone(string(request.Owner))),
		ServerPolicy: request.ServerPolicy, Path: strings.Clone(path), IsPrefix: request.IsPrefix || isCut,
		First: request.Last, Last: request.Last, Samples: []iam.AccessSample{sample},
	}
	return row, isValid(row)
}

// record adds a row of the principal with the given name, and folds rows as needed. It returns false if there is no room.
func (c *content) record(row *iam.AccessRow, principal string) bool {
	all, _ := c.rows.add(row)
	all, fits := all.foldVarying(row, principal).foldSiblingsOf(row), true
	if len(all) > maxDailyRows {
		all, fits = all.foldDeepest()
	}
	if fits {
		c.rows = all
	}
	return fits
}

// Report returns the next principals whose rows changed after a sequence number, and the number from which to continue. Starting at
// zero returns everything, so a new connection makes up for reports that were lost.
func (r *Recorder) Report(after uint64, now iam.Time) (iam.AccessSummary, uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	part, next := r.changedAfterLocked(after)
	if after < r.sent { // a new connection
		r.sent, r.sentAt = next, now
	} else if now-r.sentAt >= deliveryTime {
		r.delivered, r.sent, r.sentAt = max(r.delivered, r.sent), next, now
	}
	if today := (now - retainPastMidnight).Day(); len(part) == 0 && r.swept != today && r.isDeliveredLocked(today) {
		r.sweepLocked(today)
	}
	return iam.AccessSummary{Principals: part}, next
}

// isDeliveredLocked reports whether a node has the sets of the days before today.
func (r *Recorder) isDeliveredLocked(today iam.Day) bool {
	for _, set := range r.sets {
		if set.day != 0 && set.day < today && set.changed > r.delivered {
			return false
		}
	}
	return true
}

// sweepLocked removes the sets of the days before today.
func (r *Recorder) sweepLocked(today iam.Day) {
	if r.swept == today {
		return
	}
	r.swept = today
	for _, set := range r.sets {
		switch {
		case set.day == 0 || set.day >= today:
		case set.changed > r.delivered:
			r.dropLocked(set)
		default:
			r.removeLocked(set)
		}
	}
}
