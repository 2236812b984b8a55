// Package demand aggregates the demand of rate-limited subjects across all sidecars, so that each sidecar can compute
// its share of a limit.
package demand

import (
	"context"
	"sync"
	"time"

	"github.com/doorward/doorward/cluster/peer"
	"github.com/doorward/doorward/iam"
)

// Table holds the reports of the last few seconds, in memory only.
type Table struct {
	now func() time.Time
	mu  sync.Mutex
	by  map[string]map[any]demandReport // by subject, then by sidecar (uint64) or other node (string)
}

type demandReport struct {
	iam.Tried
	at time.Time
}

const (
	// demandPollInterval is the interval for polling other nodes. It matches the sidecars' reporting interval.
	demandPollInterval = 5 * time.Second
	// demandReportTTL is the lifetime of a report: it expires when the next one is overdue.
	demandReportTTL = 12 * time.Second
	// maxDemandSubjects caps the tracked subjects. Each sidecar enforces the limits of any further subjects on its own.
	maxDemandSubjects = 1 << 17
)

// New returns an empty table.
func New(now func() time.Time) *Table {
	return &Table{now: now, by: make(map[string]map[any]demandReport)}
}

// MergeReport records a sidecar's report and returns the cluster-wide demand of the same subjects.
func (t *Table) MergeReport(sidecar uint64, all []iam.Tried) []iam.Tried {
	t.storeReport(sidecar, all)
	t.mu.Lock()
	defer t.mu.Unlock()
	sums := make([]iam.Tried, 0, len(all))
	for _, one := range all {
		if reports, known := t.by[one.Of]; known {
			sums = append(sums, t.sumLocked(one.Of, reports, true))
		}
	}
	return sums
}

func (t *Table) storeReport(from any, all []iam.Tried) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, one := range all {
		reports := t.by[one.Of]
		if reports == nil {
			if len(t.by) >= maxDemandSubjects {
				continue
			}
			reports = make(map[any]demandReport)
			t.by[one.Of] = reports
		}
		reports[from] = demandReport{one, t.now()}
	}
}

// sumLocked sums the unexpired reports for one subject. It includes those of other nodes if others is true.
func (t *Table) sumLocked(of string, reports map[any]demandReport, others bool) iam.Tried {
	sum := iam.Tried{Of: of}
	for from, r := range reports {
		if _, here := from.(uint64); (here || others) && t.now().Sub(r.at) < demandReportTTL {
			sum.Requests += r.Requests
			sum.Upload += r.Upload
			sum.Download += r.Download
		}
	}
	return sum
}

// Local returns the demand at this node's own sidecars.
func (t *Table) Local() (all []iam.Tried) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for of, reports := range t.by {
		if sum := t.sumLocked(of, reports, false); sum != (iam.Tried{Of: of}) {
			all = append(all, sum)
		}
	}
	return all
}

// expireReports removes expired reports and reports whether any remain.
func (t *Table) expireReports() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	for of, reports := range t.by {
		for from, r := range reports {
			if t.now().Sub(r.at) >= demandReportTTL {
				delete(reports, from)
			}
		}
		if len(reports) == 0 {
			delete(t.by, of)
		}
	}
	return len(t.by) > 0
}

// Run calls poll for the [Table.Local] demand of the other nodes, as long as this node has unexpired reports. The
// demand at a node that does not respond is left out of the shares.
func (t *Table) Run(ctx context.Context, poll func(context.Context) peer.Responses[[]iam.Tried]) error {
	tick := time.NewTicker(demandPollInterval)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return ctx.Err()
		}
		if !t.expireReports() {
			continue
		}
		for _, r := range poll(ctx) {
			t.storeReport(r.Member.ID, r.Value)
		}
	}
}
