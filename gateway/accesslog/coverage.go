package accesslog

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"time"

	v1 "github.com/doorward/doorward/api/v1"
)

// describeCoverage finds the beginning of the log, and the gaps in the period of the query.
func (s *search) describeCoverage(ctx context.Context, page *v1.AccessLogPage, losses []v1.AccessLogGap) error {
	if err := s.findBeginning(ctx, page); err != nil {
		return err
	}
	running, err := s.log.readStatuses(ctx, statusPrefix)
	if err != nil {
		return err
	}
	for _, other := range running {
		if other == nil {
			s.gaps = append(s.gaps, v1.AccessLogGap{Reason: v1.GapUnreadable, From: s.since})
		} else if gap := other.gap(s.log.config.Now()); s.overlaps(formatTime(other.StoredTo.Add(-longestRequest)), gap.To) {
			s.gaps = append(s.gaps, gap)
		}
	}
	page.Reads = s.log.logsReads(cmp.Or(s.query.Bucket, "*"))
	s.describeReads(page)
	if err := s.findRestores(ctx); err != nil {
		return err
	}
	if slices.Contains(s.query.Types, v1.EventRead) {
		if err := s.findUnloggedReads(ctx, running, page.Begins); err != nil {
			return err
		}
	}
	if s.log.Warning() != "" {
		page.Notes = append(page.Notes, "The log cannot be written at the moment. Events of other gateways may be missing without a gap.")
	}
	return s.findLosses(ctx, losses)
}

// findBeginning sets the time from which the log has events, and reports the days that were deleted or may have been.
func (s *search) findBeginning(ctx context.Context, page *v1.AccessLogPage) error {
	b, err := s.log.readBegan(ctx)
	if ignoreNotFound(err) != nil {
		return err
	}
	dates, err := s.log.listExpirations(ctx)
	if err != nil {
		return err
	}
	began := formatTime(b.Time)
	page.Begins = began
	if c := &s.log.config; !c.InheritsRetention {
		page.Begins = max(began, formatTime(retentionCutoff(c.Now(), c.KeepDays)))
	} else if unrecorded := s.log.expired.Load(); unrecorded != nil {
		dates = append(dates, *unrecorded)
	}
	if len(dates) > 0 {
		end := slices.Max(dates) + "T00:00:00.000000000Z"
		page.Begins = max(page.Begins, end)
		if began < end && s.since < end {
			s.addGap(v1.AccessLogGap{Reason: v1.GapExpired, From: began, To: end})
		}
	}
	if covered := formatTime(cmp.Or(b.Coverage, *s.log.onSince.Load())); page.Begins < covered {
		s.addGap(v1.AccessLogGap{Reason: v1.GapUnrecorded, From: page.Begins, To: covered})
	}
	return nil
}

// period is the time in which a process was serving. An empty to is no end.
type period struct {
	*status
	to         string
	isComplete bool // the process has logged all reads that the search needs
}

// findUnloggedReads reports the periods in which a gateway did not log the reads of the query's bucket, or without one, of
// any bucket whose reads were ever logged. [v1.AccessLogPage.Reads] reports the buckets that no gateway has ever logged.
func (s *search) findUnloggedReads(ctx context.Context, running map[string]*status, begins string) error {
	stopped, err := s.log.readStatuses(ctx, stoppedPrefix)
	if err != nil {
		return err
	}
	all := []period{{status: new(s.log.describeSelf())}}
	for other := range maps.Values(stopped) {
		if other == nil {
			s.addGap(v1.AccessLogGap{Reason: v1.GapUnreadable, From: s.since, Type: v1.EventRead})
		} else {
			all = append(all, period{status: other, to: formatTime(other.StoredTo)})
		}
	}
	for other := range maps.Values(running) {
		if other != nil && other.Started.IsZero() {
			s.addGap(v1.AccessLogGap{Reason: v1.GapUnrecorded, From: begins, To: other.gap(time.Time{}).To, Type: v1.EventRead, Gateway: other.Gateway})
		} else if other != nil {
			all = append(all, period{status: other, to: other.gap(time.Time{}).To})
		}
	}
	logged := listLogged(all, s.query.Bucket)
	slices.SortFunc(all, func(a, b period) int { return cmp.Or(cmp.Compare(a.Gateway, b.Gateway), a.Started.Compare(b.Started)) })
	afterOff := make([]period, len(all))
	for i := range all {
		afterOff[i] = s.limitToUnlogged(&all[i], logged)
	}
	s.addUnlogged(all)
	s.addUnlogged(afterOff)
	return nil
}

// addUnlogged adds a gap for the incomplete periods, which are sorted by gateway and start.
func (s *search) addUnlogged(all []period) {
	for i := 0; i < len(all); i++ {
		p := all[i]
		if p.isComplete {
			continue
		}
		for ; i+1 < len(all) && all[i+1].Gateway == p.Gateway && !all[i+1].isComplete; i++ { // restarts do not split a gap
			p.to = laterEnd(p.to, all[i+1].to)
		}
		if from := formatTime(p.Started); s.overlaps(from, p.to) {
			s.gaps = append(s.gaps, v1.AccessLogGap{Reason: v1.GapReadsOff, From: from, To: p.to, Type: v1.EventRead, Gateway: p.Gateway})
		}
	}
}

// limitToUnlogged shortens a period to the time in which its process may have omitted reads: those of the buckets that the settings of
// any gateway have listed, and those that the store's setting selects. It returns the further time in which the process omitted
// them because that setting was turned off.
func (s *search) limitToUnlogged(p *period, listed []string) (afterOff period) {
	afterOff = period{status: p.status, isComplete: true}
	lacksListed := slices.ContainsFunc(listed, func(bucket string) bool { return !hasBucket(p.Reads, bucket) })
	switch {
	case s.readsComplete == "", lacksListed && s.query.Bucket == "":
		p.isComplete = !lacksListed
	case hasBucket(p.Reads, cmp.Or(s.query.Bucket, "*")):
		p.isComplete = true
	case p.FollowsStore:
		if !s.readsUntil.IsZero() {
			afterOff = p.cutBefore(s.readsUntil)
		}
		end := max(s.readsComplete, formatTime(p.OlderSidecarUntil))
		p.to = min(cmp.Or(p.to, end), end)
		p.isComplete = end <= formatTime(p.Started)
	}
	return afterOff
}

// cutBefore returns the part of a period from a time on, which is complete if it is empty.
func (p *period) cutBefore(start time.Time) period {
	rest := *p.status
	if rest.Started.Before(start) {
		rest.Started = start
	}
	return period{status: &rest, to: p.to, isComplete: p.to != "" && p.to <= formatTime(start)}
}

// listLogged returns the buckets whose reads were logged in any period, or only the given bucket if it is one of them.
func listLogged(all []period, only string) []string {
	logged := map[string]bool{}
	for _, p := range all {
		if only != "" && hasBucket(p.Reads, only) {
			return []string{only}
		}
		for _, bucket := range p.Reads {
			logged[bucket] = true
		}
	}
	if only != "" {
		return nil
	}
	return slices.Collect(maps.Keys(logged))
}

// findLosses reports the dropped events: those that this gateway has counted, and those whose counts are stored.
func (s *search) findLosses(ctx context.Context, counted []v1.AccessLogGap) error {
	for _, gap := range counted {
		s.addGap(gap)
	}
	sources, err := s.listSources(ctx, gapType, typePrefix(s.query.Account, gapType), "")
	if err != nil {
		return err
	}
	sources = slices.DeleteFunc(sources, func(o source) bool { return o.newest < s.since }) // a gap is stored under its end
	return s.readAll(ctx, sources, func(_ *source, _ int, line []byte) error {
		var gap v1.AccessLogGap
		err := json.Unmarshal(line, &gap)
		if err == nil {
			s.addGap(gap)
		}
		return err
	})
}

// overlaps reports whether a period has a time in common with the page. An empty to is no end.
func (s *search) overlaps(from, to string) bool {
	return from <= s.cursor.time && (to == "" || to >= s.since)
}

// addGap adds a gap if it overlaps the page.
func (s *search) addGap(gap v1.AccessLogGap) {
	if !s.overlaps(gap.From, gap.To) {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.gaps = MergeGap(s.gaps, gap)
}

// MergeGap adds a gap to the one with the same gateway, reason and type, so that a long flood is one gap. Otherwise it appends it.
func MergeGap(gaps []v1.AccessLogGap, gap v1.AccessLogGap) []v1.AccessLogGap {
	for i := range gaps {
		if g := &gaps[i]; g.Reason == gap.Reason && g.Type == gap.Type && g.Gateway == gap.Gateway {
			g.From, g.To, g.Events = min(g.From, gap.From), laterEnd(g.To, gap.To), g.Events+gap.Events
			return gaps
		}
	}
	return append(gaps, gap)
}

// laterEnd returns the later of two ends, of which the empty one is the latest.
func laterEnd(a, b string) string {
	if a == "" || b == "" {
		return ""
	}
	return max(a, b)
}
