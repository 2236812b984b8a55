package summary

import (
	"cmp"
	"maps"
	"slices"

	"github.com/doorward/doorward/iam"
)

// maxReporters limits the processes that a table has a record of.
const maxReporters = 1 << 14

type reporterKey struct {
	name     string
	instance uint64
}

// MergeReporter adds to the record of a process. The table must already have the rows up to the reporter's Reported and Ended.
func (t *Table) MergeReporter(r iam.AccessReporter) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.mergeReporterLocked(r)
}

func (t *Table) mergeReporterLocked(r iam.AccessReporter) {
	key := reporterKey{r.Name, r.Instance}
	if known, ok := t.reporters[key]; ok {
		r.Started, r.Seen, r.Limit = min(r.Started, known.Started), max(r.Seen, known.Seen), max(r.Limit, known.Limit)
		r.Reported, r.Ended = max(r.Reported, known.Reported), max(r.Ended, known.Ended)
	}
	t.reporters[key] = r
	if len(t.reporters) > maxReporters {
		t.evictReportersLocked()
	}
}

// evictReportersLocked removes an eighth of the records, first those of stopped reporters. Any other leaves a gap without a name.
func (t *Table) evictReportersLocked() {
	all := slices.SortedFunc(maps.Values(t.reporters), func(a, b iam.AccessReporter) int {
		return cmp.Or(compareFlags(hasEnded(b), hasEnded(a)), cmp.Compare(a.Seen, b.Seen))
	})
	for _, r := range all[:maxReporters/8] {
		delete(t.reporters, reporterKey{r.Name, r.Instance})
		if !hasEnded(r) {
			t.markDroppedLocked("", r.Limit.Day())
		}
	}
}

func hasEnded(r iam.AccessReporter) bool { return r.Ended >= r.Seen }

// Unreported returns the processes that may have allowed requests which the table lacks, by name and time: those that have not ended
// with a last report, except the instances that have just reported. Their Limit is at most the start of their successor on the host.
func (t *Table) Unreported(current []uint64) (all []iam.AccessReporter) {
	current = slices.Sorted(slices.Values(current))
	t.mu.Lock()
	known := slices.Collect(maps.Values(t.reporters))
	t.mu.Unlock()
	slices.SortFunc(known, func(a, b iam.AccessReporter) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Host, b.Host), cmp.Compare(a.Started, b.Started))
	})
	for i, r := range known {
		if _, isCurrent := slices.BinarySearch(current, r.Instance); isCurrent || hasEnded(r) {
			continue
		}
		for _, next := range known[i+1:] {
			if next.Name != r.Name || next.Host != r.Host {
				break
			}
			if next.Started >= r.Seen {
				r.Limit = min(r.Limit, next.Started)
				break
			}
		}
		all = append(all, r)
	}
	return all
}
