package inspect

// This file reads the history for a list of past access, and decides from which time on it can be trusted.

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/nodeapi"
	"github.com/doorward/doorward/iam"
)

// maxDisorder is by how much a change can be dated after a later one. Nodes date changes by their own clocks.
const maxDisorder = time.Minute

// limit is the earliest time that can be answered, with the reason.
type limit struct {
	at     iam.Time
	reason string
}

func laterLimit(a, b limit) limit {
	if b.at > a.at {
		return b
	}
	return a
}

// undoFunc takes back a change that took effect at a time.
type undoFunc func(e *iam.HistoryEntry, at iam.Time) error

// rewindTo calls undo for each change after a time, newest first. If one may be missing or misdated, the error names the earliest
// time for which that is not so.
func rewindTo(c *call.Call, since iam.Time, undo undoFunc) error {
	before, err := findStoredLimit(c)
	if err != nil {
		return err
	}
	if since < before.at { // only a later limit is left to find
		undo = func(*iam.HistoryEntry, iam.Time) error { return c.Context.Err() }
	}
	found, err := readBack(c, max(since, before.at), undo)
	if err != nil {
		return err
	}
	after, err := findStoredLimit(c) // the node may have removed files meanwhile
	if err != nil {
		return err
	}
	if l := laterLimit(laterLimit(before, after), found); since < l.at {
		return iam.Errorf(iam.InvalidInput, "The earliest time that can be answered is %s: %s.", formatPrecise(l.at), l.reason)
	}
	return nil
}

// findStoredLimit returns the limit that is known without reading any change.
func findStoredLimit(c *call.Call) (limit, error) {
	coverage, err := c.Node.History.Coverage(c.Caller.Account)
	if err != nil {
		return limit{}, historyError(err)
	}
	l := limit{coverage.Since, "the history of this node does not reach further back"}
	if coverage.Trimmed != 0 {
		l.reason = "the size limit history.keep_mib has cut the history short"
	}
	l = laterLimit(l, limit{c.View.Store().Began, "the store was restored or recovered, and may have lost earlier changes"})
	l.at = min(l.at, c.Now)
	return l, nil
}

// readBack calls undo for the changes after start. It returns a limit if it cannot reach that time.
func readBack(c *call.Call, start iam.Time, undo undoFunc) (limit, error) {
	times := []iam.Time{c.Now} // of the undone changes, descending
	for e, err := range c.Node.History.Whole(c.View.Index() + 1) {
		if err != nil {
			return limit{}, historyError(err)
		}
		next := times[len(times)-1]
		at := min(e.Time, next)
		switch {
		case e.Time > next.Add(maxDisorder):
			l, err := checkOrder(c, &e, next, times)
			return limit{max(l.at, next), wrongClock}, err
		case at <= start:
			return checkOrder(c, &e, at, times)
		case slices.ContainsFunc(e.Silent, isBelowWholeLevel):
			return limit{at, "the history has recorded all changes of access only since then"}, nil
		}
		times = append(times, at)
		if err := undo(&e, at); err != nil {
			return limit{}, err
		}
	}
	return limit{}, nil
}

func isBelowWholeLevel(r iam.Restored) bool {
	return r.Change.Level != nil && r.Change.Level.Number < iam.WholeHistoryLevel
}

const wrongClock = "a node's clock was wrong before that, so the times of earlier changes are unknown"

// checkOrder looks for changes up to last that are dated after at. A clock that was behind would otherwise end the walk too early. The
// limit is the first of the later times that is in order again.
func checkOrder(c *call.Call, last *iam.HistoryEntry, at iam.Time, later []iam.Time) (limit, error) {
	latest := iam.Time(0)
	for e, err := range c.Node.History.DatedAfter(c.Context, last.Index+1, at.Add(maxDisorder)) {
		if err != nil {
			return limit{}, historyError(err)
		}
		isUndone := e.Index == last.Index && e.Command > last.Command
		if !isUndone && e.Time <= c.Now { // a time in the future proves only that its own clock was wrong
			latest = max(latest, e.Time)
		}
	}
	for _, t := range slices.Backward(later) {
		if latest != 0 && t.Add(maxDisorder) >= latest {
			return limit{t, wrongClock}, nil
		}
	}
	return limit{}, nil
}

// historyError lets clients try another node.
func historyError(err error) error {
	if _, is := errors.AsType[nodeapi.DamagedHistory](err); is {
		return iam.Errorf(iam.ServiceUnavailable, "A history file of this node is damaged or missing. Try again shortly, or use another node.")
	}
	return call.Unavailable(err)
}

// erasures has the times of the newest erasures from the history that concern an account; zero: none.
type erasures struct{ ofUser, ofAccount iam.Time }

func (x *erasures) add(e *iam.HistoryEntry, account iam.AccountID, at iam.Time) {
	for i := range e.Changed {
		switch g, is := e.Changed[i].Forgets(); {
		case is && g.Digest == "":
			x.ofAccount = max(x.ofAccount, at)
		case is && g.Account == account:
			x.ofUser = max(x.ofUser, at)
		}
	}
}

// addHistoryGaps adds the rows for what the history lacks although it covers the period. c has the present view.
func addHistoryGaps(c *call.Call, w *pastWalk) error {
	if err := checkNoNewErasure(c); err != nil {
		return err
	}
	coverage, err := c.Node.History.Coverage(c.Caller.Account)
	if err != nil {
		return historyError(err)
	}
	slices.SortFunc(coverage.Restores, func(a, b iam.Time) int { return cmp.Compare(b, a) })
	for _, restored := range coverage.Restores {
		copied := w.since
		if n := slices.IndexFunc(w.undone, func(t iam.Time) bool { return t < restored }); n >= 0 {
			copied = w.undone[n]
		}
		if copied < restored && copied <= w.last {
			w.rows.addUnknown("changes that a restore has lost", copied, min(restored, w.until))
		}
	}
	if w.erased.ofUser != 0 {
		w.rows.addUnknown("users who were erased from the history, and the users linked to them", w.since, min(w.erased.ofUser, w.until))
	}
	if d := c.Node.Directory(c.Caller.Account); d != nil && len(d.Mapping()) > 0 {
		w.rows.addUnknown("members of the groups in ldap.policies, which has no history", w.since, w.until)
	}
	return nil
}

// checkNoNewErasure fails if the node may have erased records while they were being read.
func checkNoNewErasure(c *call.Call) error {
	var found erasures
	for e, err := range c.Node.History.Backward(^iam.Index(0)) {
		if err != nil {
			return historyError(err)
		}
		if e.Index <= c.View.Index() {
			break
		}
		found.add(&e, c.Caller.Account, e.Time)
	}
	if found != (erasures{}) {
		return iam.Errorf(iam.ServiceUnavailable, "The history was changed during the call. Try again.")
	}
	return nil
}
