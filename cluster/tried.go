package cluster

import (
	"context"
	"sync"
	"time"

	"github.com/doorward/doorward/iam"
)

// tried aggregates the demand of rate-limited subjects across all sidecars, so that each sidecar can compute its
// share of a limit. It covers the last few seconds and is held only in memory.
type tried struct {
	*store
	mu sync.Mutex
	by map[string]map[any]demandReport // by subject, then by sidecar (uint64) or other node (string)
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

func newTried(s *store) *tried { return &tried{store: s, by: make(map[string]map[any]demandReport)} }

// mergeReport records a sidecar's report and returns the cluster-wide demand of the same subjects.
func (t *tried) mergeReport(sidecar uint64, all []iam.Tried) []iam.Tried {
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

func (t *tried) storeReport(from any, all []iam.Tried) {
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
		reports[from] = demandReport{one, t.cfg.Now()}
	}
}

// sumLocked sums the unexpired reports for one subject. It includes those of other nodes if others is true.
func (t *tried) sumLocked(of string, reports map[any]demandReport, others bool) iam.Tried {
	sum := iam.Tried{Of: of}
	for from, r := range reports {
		if _, here := from.(uint64); (here || others) && t.cfg.Now().Sub(r.at) < demandReportTTL {
			sum.Requests += r.Requests
			sum.Upload += r.Upload
			sum.Download += r.Download
		}
	}
	return sum
}

// localDemand returns the demand at this node's own sidecars.
func (t *tried) localDemand() (all []iam.Tried) {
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
func (t *tried) expireReports() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	for of, reports := range t.by {
		for from, r := range reports {
			if t.cfg.Now().Sub(r.at) >= demandReportTTL {
				delete(reports, from)
			}
		}
		if len(reports) == 0 {
			delete(t.by, of)
		}
	}
	return len(t.by) > 0
}

// loop polls the other nodes as long as this node has unexpired reports.
func (t *tried) loop(ctx context.Context) error {
	tick := time.NewTicker(demandPollInterval)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return ctx.Err()
		}
		if !t.expireReports() || t.pool == nil {
			continue
		}
		for _, m := range t.raft.Status().Members {
			if m.ID == t.ID() {
				continue
			}
			asking, cancel := context.WithTimeout(ctx, time.Second)
			if all, err := t.pool.Tried(asking, m.ID, m.Address); err == nil { // on failure, that node's demand is left out of the shares
				t.storeReport(m.ID, all)
			}
			cancel()
		}
	}
}
