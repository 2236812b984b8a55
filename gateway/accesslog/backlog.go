package accesslog

import (
	"context"
	"maps"
	"slices"
	"time"
)

// A follower that is more than a page behind has a backlog in its cursor. Each page then lists only the oldest date of the backlog.
// When the backlog is read, a listing of all dates finds what has arrived since.

// maxBacklog limits the pairs of a process and a date in a cursor. Later dates wait for the next listing.
const maxBacklog = 200

func (o *numbered) date() string { return o.newest[:len(time.DateOnly)] }

func isNoDate(text string) bool {
	_, err := time.Parse(time.DateOnly, text)
	return err != nil
}

func (c *cursor) listUnreadDates() (dates []string) {
	for writer := range c.Writers {
		dates = slices.AppendSeq(dates, maps.Keys(c.progressOf(writer).Unread))
	}
	return dates
}

// postpone adds a stored batch to the backlog, and reports whether its date is new there.
func (p *progress) postpone(o *numbered) (isNew bool) {
	if p.Unread == nil {
		p.Unread = map[string]int64{}
	}
	lowest, isKnown := p.Unread[o.date()]
	if !isKnown || o.number < lowest {
		p.Unread[o.date()] = o.number
	}
	p.Last = max(p.Last, o.number)
	return !isKnown
}

// readBacklog reads a page from one date of the backlog. It skips newer batches, so that the backlog of a busy account ends too.
func (p *poll) readBacklog(ctx context.Context, date string) error {
	if err := p.findExpired(ctx); err != nil {
		return err
	}
	sources, err := p.listNumbered(ctx, "date="+date+"/")
	if err != nil {
		return err
	}
	sources = slices.DeleteFunc(sources, func(o numbered) bool { return o.key == "" || o.number > p.at.progressOf(o.writer).Last })
	if err := p.readNew(ctx, sources); err != nil {
		return err
	}
	for _, own := range p.at.Writers {
		delete(own.Unread, date)
	}
	for _, o := range sources {
		if own := p.at.progressOf(o.writer); !own.hasRead(o.number) {
			own.postpone(&o)
		}
	}
	for _, own := range p.at.Writers {
		own.advance(own.Next)
	}
	p.page.HasMore = true
	return nil
}
