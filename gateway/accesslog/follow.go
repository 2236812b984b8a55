package accesslog

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"time"

	v1 "github.com/doorward/doorward/api/v1"
)

// poll is one request of a client that follows the log. An event can arrive in the folder of any date, as after a slow upload or an
// outage. So a poll lists all dates if a process has reported new batches, and otherwise only today's.
type poll struct {
	*search
	page    *v1.AccessLogPage
	at      *cursor
	isFirst bool // the existing events count as read

	running map[string]int64 // by writer: its batches with lower numbers are stored. Crashed processes stay here
	stopped map[string]bool
}

// numbered is a source with the parts of its ID.
type numbered struct {
	source
	writer string
	number int64
}

// follow fills the page with events that the query's cursor does not cover, and with the next cursor.
func (s *search) follow(ctx context.Context, page *v1.AccessLogPage) error {
	p, err := s.newPoll(page)
	if err != nil {
		return err
	}
	now := s.log.config.Now().UTC()
	if err := p.readWriters(ctx, now); err != nil { // before the listing, which then has all that they report
		return err
	}
	if err := p.findNewRestores(ctx); err != nil {
		return err
	}
	today := now.Format(time.DateOnly)
	stored := fmt.Sprintf("%.8x", sha256.Sum256(fmt.Append(nil, today, p.running, p.stopped)))
	switch unread := p.at.listUnreadDates(); {
	case len(unread) > 0:
		err = p.readBacklog(ctx, slices.Min(unread))
	case stored != p.at.Stored:
		err = p.readAllDates(ctx, stored, now)
	default:
		err = p.readDate(ctx, today)
	}
	if err != nil {
		return err
	}
	page.Cursor = p.at.encode()
	page.Reads = s.log.logsReads(cmp.Or(s.query.Bucket, "*"))
	s.addGapsTo(page)
	return nil
}

func (p *poll) readDate(ctx context.Context, date string) error {
	sources, err := p.listNumbered(ctx, "date="+date+"/")
	if err != nil {
		return err
	}
	return p.readNew(ctx, sources)
}

// readAllDates records the digest of the statuses in the cursor, unless stored batches remain unread.
func (p *poll) readAllDates(ctx context.Context, stored string, now time.Time) error {
	if err := p.findExpired(ctx); err != nil {
		return err
	}
	sources, err := p.listNumbered(ctx, "")
	if err != nil {
		return err
	}
	if err := p.readNew(ctx, sources); err != nil {
		return err
	}
	p.compact(sources)
	p.at.Stored = ""
	if len(p.at.listUnreadDates()) == 0 {
		p.at.Stored, p.at.Listed = stored, now
	}
	return nil
}

func (s *search) newPoll(page *v1.AccessLogPage) (p *poll, err error) {
	if !s.log.opened.Load() {
		return nil, errors.New("the log cannot be followed before this gateway has written its status")
	}
	s.since = "" // the cursor replaces the period
	scope := fmt.Sprint(s.query.Account, slices.Sorted(slices.Values(s.query.Types)))
	p = &poll{search: s, page: page, isFirst: s.query.After == v1.FollowFromNow, stopped: map[string]bool{}}
	if p.isFirst {
		p.at = &cursor{Scope: scope, Writers: map[string]*progress{}, Listed: s.log.config.Now()}
		return p, nil
	}
	p.at, err = parseCursor(s.query.After, scope)
	return p, err
}

// readWriters finds the processes, and reports each of their gaps once. A process that stops meanwhile is in one of the two folders.
func (p *poll) readWriters(ctx context.Context, now time.Time) error {
	p.running = map[string]int64{writerOf(p.log.instance): p.log.storedBelow.Load()}
	statuses, err := p.log.readStatuses(ctx, statusPrefix)
	if err != nil {
		return err
	}
	for key, s := range statuses {
		writer := writerOf(path.Base(key))
		gap := v1.AccessLogGap{Reason: v1.GapUnreadable, From: formatTime(p.at.Listed)}
		p.running[writer] = 0
		if s != nil {
			p.running[writer] = s.StoredBelow
			gap = s.gap(now)
		}
		own := p.at.progressOf(writer)
		if gap.Reason != own.Gap && gap.Reason != v1.GapPending && !(p.isFirst && gap.Reason == v1.GapCrashed) {
			p.gaps = append(p.gaps, gap)
		}
		own.Gap = gap.Reason
	}
	keys, err := p.log.objects.List(ctx, stoppedPrefix, false)
	for _, key := range keys {
		p.stopped[writerOf(path.Base(key))] = true
	}
	return err
}

// findNewRestores reports each restore once that was recorded after the first poll.
func (p *poll) findNewRestores(ctx context.Context) error {
	keys, err := p.log.objects.List(ctx, restoredPrefix, false)
	if err != nil {
		return err
	}
	known := p.at.Restores
	p.at.Restores = nil
	for _, key := range keys {
		digest := fmt.Sprintf("%.4x", sha256.Sum256([]byte(key)))
		p.at.Restores = append(p.at.Restores, digest)
		if p.isFirst || slices.Contains(known, digest) {
			continue
		}
		record, err := p.log.readStatus(ctx, key)
		if ignoreNotFound(err) != nil {
			return err
		}
		gap := v1.AccessLogGap{Reason: v1.GapUnreadable, From: formatTime(p.at.Listed)}
		if record != nil {
			gap = record.restoreGap()
		}
		p.gaps = append(p.gaps, gap)
	}
	return nil
}

// findExpired reports the days that were deleted before the follower has read them.
func (p *poll) findExpired(ctx context.Context) error {
	dates, err := p.log.listExpirations(ctx)
	if len(dates) == 0 {
		return err
	}
	gap := v1.AccessLogGap{Reason: v1.GapExpired, From: formatTime(p.at.Listed.Add(-longestRequest)), To: slices.Max(dates) + "T00:00:00.000000000Z"}
	if gap.From < gap.To {
		p.addGap(gap)
	}
	return err
}

// listNumbered returns the buffered batches and the objects in a folder of each type, oldest first. An object replaces its batch,
// which may have been restored with fewer lines.
func (p *poll) listNumbered(ctx context.Context, folder string) (all []numbered, _ error) {
	byID := map[string]source{}
	for _, kind := range slices.Concat(p.query.Types, []string{gapType}) {
		keys, err := p.log.objects.List(ctx, typePrefix(p.query.Account, kind)+folder, false)
		if err != nil {
			return nil, err
		}
		for _, o := range p.buffered[kind] {
			byID[o.id] = o
		}
		for _, key := range keys {
			if o, ok := parseObjectKey(key); ok {
				byID[o.id] = o
			}
		}
	}
	listed := formatTime(p.at.Listed)
	for _, o := range byID {
		if writer, number, ok := parseBatchID(o.id); ok {
			all = append(all, numbered{o, writer, number})
		} else if folder == "" && o.newest > listed {
			p.addGap(v1.AccessLogGap{Reason: v1.GapUnnumbered, From: o.oldest, To: o.newest})
		}
	}
	slices.SortFunc(all, func(a, b numbered) int { return cmp.Compare(a.newest, b.newest) })
	return all, nil
}

// readNew reads the lines that the cursor does not cover, until the page is full or its time is up.
func (p *poll) readNew(ctx context.Context, sources []numbered) error {
	for _, o := range sources {
		own, isStored := p.at.progressOf(o.writer), o.key != ""
		if own.hasRead(o.number) {
			continue
		}
		if p.isFirst && isStored {
			own.Lines[o.number] = allLines
			continue
		}
		err := p.readAll(ctx, []source{o.source}, func(_ *source, n int, line []byte) error {
			if n < own.Lines[o.number] || p.isFull() {
				return nil
			}
			own.Lines[o.number] = n + 1
			return p.takeLine(line)
		})
		if err != nil {
			return err
		}
		if isStored && !p.isFull() {
			own.Lines[o.number] = allLines
		}
		if p.isFull() || isStored && p.log.config.Now().After(p.deadline) {
			p.page.HasMore = true
			break
		}
	}
	return nil
}

func (p *poll) isFull() bool { return len(p.page.Events) >= p.query.Limit }

// takeLine puts a matching event, or a count of dropped events, on the page.
func (p *poll) takeLine(line []byte) error {
	at := findTime(line)
	switch {
	case p.isFirst:
	case at == nil:
		var gap v1.AccessLogGap
		if json.Unmarshal(line, &gap) != nil || gap.Reason == "" {
			return errNotAnEvent
		}
		if slices.Contains(p.query.Types, gap.Type) {
			p.addGap(gap)
		}
	case p.selects(line, at):
		var e v1.AccessEvent
		if err := json.Unmarshal(line, &e); err != nil {
			return err
		}
		p.page.Events = append(p.page.Events, e)
	}
	return nil
}

// compact shortens the cursor after a listing of all dates, records the backlog, and removes the processes that have left no trace.
func (p *poll) compact(sources []numbered) {
	below := maps.Clone(p.running)
	for _, o := range sources {
		number := below[o.writer]
		if p.stopped[o.writer] {
			number = max(number, o.number+1)
		}
		below[o.writer] = number
	}
	room := maxBacklog
	for _, o := range sources {
		switch own := p.at.progressOf(o.writer); {
		case own.hasRead(o.number):
		case o.key == "" || room == 0:
			below[o.writer] = min(below[o.writer], o.number)
		case own.postpone(&o):
			room--
		}
	}
	for writer := range p.at.Writers {
		if number, isKnown := below[writer]; isKnown {
			p.at.progressOf(writer).advance(number)
		} else {
			delete(p.at.Writers, writer)
		}
	}
}
