package summary

import (
	"maps"
	"slices"

	"github.com/doorward/doorward/iam"
)

const (
	// RetentionDays is how long a node retains a row after its last use.
	RetentionDays = 90
	// tableLimit is the memory of a node's summary, in bytes: at most 262,144 rows.
	tableLimit = 64 << 20
	// maxRows is the maximum number of rows per principal on a node.
	maxRows = 1024
)

// Table is the summary of a node: the merged reports of its sidecars and of the other nodes. Its methods are safe for concurrent use.
type Table struct {
	store
	since     iam.Time
	reporters map[reporterKey]iam.AccessReporter
}

// NewTable returns an empty table that starts recording now.
func NewTable(now iam.Time) *Table {
	t := &Table{since: now, reporters: map[reporterKey]iam.AccessReporter{}}
	t.init(tableLimit)
	return t
}

// Merge adds a part of another summary, and retains its samples. Days in the future count as today.
func (t *Table) Merge(part iam.AccessSummary, today iam.Day) {
	for i := range part.Principals {
		t.mergePrincipal(&part.Principals[i], today)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if part.Since > 0 {
		t.since = min(t.since, part.Since)
	}
	for _, r := range part.Reporters {
		t.mergeReporterLocked(r)
	}
}

func (t *Table) mergePrincipal(access *iam.PrincipalAccess, today iam.Day) {
	t.mu.Lock()
	defer t.mu.Unlock()
	dropped := min(access.Dropped, today)
	if access.Principal.Traits&iam.TraitAll != 0 {
		t.markDroppedLocked(access.Principal.Ref.Account, dropped)
		return
	}
	set := t.findLocked(setKey{principal: access.Principal})
	known := set.content.Load()
	next, changed := content{known.rows, max(known.dropped, dropped)}, false
	for _, row := range access.Rows {
		switch clampDays(&row, today); {
		case row.Last+RetentionDays < today:
		case !isValid(&row):
			next.dropped = max(next.dropped, row.Last)
		default:
			changed = next.merge(&row) || changed
		}
	}
	if changed || next.dropped != known.dropped {
		t.publishLocked(set, &next)
		t.evictLocked()
	}
}

// merge adds a row and reports whether that changed anything. Without room, it folds rows or else drops the oldest.
func (c *content) merge(row *iam.AccessRow) (changed bool) {
	if c.rows, changed = c.rows.add(row); len(c.rows) <= maxRows {
		return changed
	}
	if folded, ok := c.rows.foldDeepest(); ok {
		c.rows = folded
		return true
	}
	oldest := slices.MinFunc(c.rows, func(a, b *iam.AccessRow) int { return int(a.Last) - int(b.Last) })
	c.dropped = max(c.dropped, oldest.Last)
	c.rows = slices.DeleteFunc(c.rows, func(r *iam.AccessRow) bool { return r == oldest }) // add has made a new slice
	return oldest != row
}

func clampDays(row *iam.AccessRow, today iam.Day) {
	row.Last, row.MoreSources = min(row.Last, today), min(row.MoreSources, today)
	row.First = min(row.First, row.Last)
	if slices.ContainsFunc(row.Samples, func(s iam.AccessSample) bool { return s.Day > today }) {
		row.Samples = slices.Clone(row.Samples)
		for i := range row.Samples {
			row.Samples[i].Day = min(row.Samples[i].Day, today)
		}
	}
}

// isValid reports whether a row is within the limits, and of a kind that this build can evaluate.
func isValid(row *iam.AccessRow) bool {
	return row.Target >= iam.TargetObject && row.Target <= iam.TargetOther && (hasPath(row.Target) || !row.IsPrefix) &&
		isRecordable(row.Action) && isRecordable(row.Bucket) && isRecordable(string(row.Owner)) && isRecordable(row.Path) &&
		len(row.Samples) > 0 && len(row.Samples) <= maxSamples &&
		!slices.ContainsFunc(row.Samples, func(s iam.AccessSample) bool { return !isRecordable(s.Path) })
}

// ChangedAfter returns the next principals whose rows changed after a sequence number, and the number from which to continue.
// The last part has the reporters instead. Callers must not modify the samples.
func (t *Table) ChangedAfter(after uint64) (iam.AccessSummary, uint64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	part, next := t.changedAfterLocked(after)
	if len(part) == 0 {
		return iam.AccessSummary{Since: t.since, Reporters: slices.Collect(maps.Values(t.reporters))}, next
	}
	return iam.AccessSummary{Since: t.since, Principals: part}, next
}

// Select returns the rows that were used on or after a day, of the principals that wanted accepts, and the entries with
// [iam.TraitAll] for that period. Callers must not modify the samples.
func (t *Table) Select(from iam.Day, wanted func(*iam.AccessPrincipal) bool) iam.AccessSummary {
	t.mu.Lock()
	defer t.mu.Unlock()
	selected := iam.AccessSummary{Since: t.since}
	for _, c := range t.changes {
		if p := &c.set.principal; c.sequence == c.set.changed && (p.Traits&iam.TraitAll != 0 || wanted(p)) {
			if access := c.set.export(from); len(access.Rows) > 0 || access.Dropped != 0 {
				selected.Principals = append(selected.Principals, access)
			}
		}
	}
	return selected
}

// Expire removes the rows and reporters that were last active more than [RetentionDays] ago.
func (t *Table) Expire(today iam.Day) {
	isExpired := func(row *iam.AccessRow) bool { return row.Last+RetentionDays < today }
	t.mu.Lock()
	defer t.mu.Unlock()
	maps.DeleteFunc(t.reporters, func(_ reporterKey, r iam.AccessReporter) bool { return r.Limit.Day()+RetentionDays < today })
	for _, set := range t.sets {
		next := *set.content.Load()
		hasExpired := slices.ContainsFunc(next.rows, isExpired)
		if hasExpired {
			next.rows = slices.DeleteFunc(slices.Clone(next.rows), isExpired)
		}
		if len(next.rows) == 0 && next.dropped+RetentionDays < today {
			t.removeLocked(set)
		} else if hasExpired {
			t.publishLocked(set, &next)
		}
	}
}
