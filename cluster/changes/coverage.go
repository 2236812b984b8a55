package changes

// This file records what a log lacks, so that no reader takes a gap for a period without changes. The record is stored, copied and
// rewound together with the trims of the accounts.

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"time"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/internal/durable"
)

// Losses describes the entries that a log lacks. Its map is replaced, never modified, once a log has it.
type Losses struct {
	// Start has the index after which the log begins, and the time up to which entries are missing for another cause than the size. If
	// the log begins at another index, that time is unknown.
	Start Trim `json:"start"`
	// OfAccount has the newest entry that affects an account, and that was removed because of the size.
	OfAccount map[iam.AccountID]Trim `json:"of_account,omitempty"`
	// OfAll is the same for the entries that affect all accounts.
	OfAll Trim `json:"of_all"`
}

// add records the removal of an entry that is newer than those added before.
func (x *Losses) add(e *iam.HistoryEntry) {
	t := Trim{e.Index, e.Time}
	if x.OfAccount == nil {
		x.OfAccount = map[iam.AccountID]Trim{}
	}
	if affectsAll := forEachAffected(e, func(account iam.AccountID) { x.OfAccount[account] = t }); affectsAll {
		x.OfAll = newerTrim(x.OfAll, t)
	}
}

// merge returns the newer of each two records.
func (x Losses) merge(other Losses) Losses {
	return Losses{newerTrim(x.Start, other.Start), mergeTrims(x.OfAccount, other.OfAccount), newerTrim(x.OfAll, other.OfAll)}
}

// convert returns the losses with each record converted. A zero result removes the record.
func (x Losses) convert(to func(Trim) Trim) Losses {
	return Losses{to(x.Start), convertTrims(x.OfAccount, to), to(x.OfAll)}
}

func (l *Log) lossesPath() string { return filepath.Join(l.dir, "losses.json") }

// saveLosses replaces the record. The caller holds the lock.
func (l *Log) saveLosses(x Losses) error {
	if x.Start == l.losses.Start && x.OfAll == l.losses.OfAll && maps.Equal(x.OfAccount, l.losses.OfAccount) {
		return nil
	}
	if err := l.saveJSON(l.lossesPath(), x); err != nil {
		return err
	}
	l.losses = x
	l.publishNewestTrim()
	return nil
}

// forEachAffected calls do for each account whose records an entry has, possibly more than once. It reports whether a record affects
// all accounts.
func forEachAffected(e *iam.HistoryEntry, do func(iam.AccountID)) (affectsAll bool) {
	visit := func(c *iam.Change) {
		switch table := c.Table(); {
		case table == iam.TableSettings, table == iam.TableLevels, c.Policy != nil && c.Policy.Builtin:
			affectsAll = true
		case table == iam.TableAccounts, table == iam.TableControls:
			_, _, name := state.KeyOf(*c)
			do(iam.AccountID(name))
		case state.AccountOf(c) != "":
			do(state.AccountOf(c))
		}
	}
	for i := range e.Changed {
		visit(&e.Changed[i].Was)
		visit(&e.Changed[i].Is)
	}
	for i := range e.Silent {
		visit(&e.Silent[i].Change)
	}
	return affectsAll
}

// removeOldest removes the oldest file, and records what is lost with it. The record comes last, because the removal may be what
// frees the space for it: without the record, the start of the log is unknown. The caller holds the lock.
func (l *Log) removeOldest(isForSize bool) error {
	f := l.segments[0]
	end := Trim{l.segments[1].prevIndex, iam.At(f.last)}
	lost := Losses{Start: end, OfAccount: map[iam.AccountID]Trim{}}
	if isForSize {
		for account := range f.usage.bytes {
			lost.OfAccount[account] = end
		}
		if f.usage.affectsAll {
			lost.OfAll = end
		}
		if start := l.losses.Start; start.Index == f.prevIndex && f.damage == nil && len(f.usage.bytes) > 0 {
			lost.Start.Time = start.Time
		}
	}
	if err := l.remove(0); err != nil {
		return err
	}
	_ = l.raiseTrimmed(nil, lost) // see above
	return nil
}

// Coverage returns what the log lacks of the entries that affect an account. It can grow during a read.
func (l *Log) Coverage(account iam.AccountID) (c iam.HistoryCoverage, err error) {
	l.mu.Lock()
	losses, own := l.losses, l.trimmed[account]
	behind, _ := l.rangeLocked()
	l.mu.Unlock()
	c.Since = losses.Start.Time
	if losses.Start.Index != behind {
		c.Since = iam.At(l.now())
		if oldest := l.Oldest(); oldest != 0 {
			c.Since = oldest
		}
	}
	lost := max(own.Time, losses.OfAccount[account].Time, losses.OfAll.Time)
	if lost >= c.Since && l.isCutShort(lost) {
		c.Trimmed = lost
	}
	c.Since = max(c.Since, lost)
	c.Restores, err = l.listRestores()
	return c, err
}

// NewestTrim returns the time of the newest entry that was removed because of the size, or zero if its retention has ended since. It
// does not wait for the disk.
func (l *Log) NewestTrim() iam.Time {
	if at := iam.Time(l.newestTrim.Load()); l.isCutShort(at) {
		return at
	}
	return 0
}

func (l *Log) isCutShort(trimmed iam.Time) bool {
	return l.retention.Age == 0 || l.now().Sub(trimmed.Go()) < l.retention.Age
}

func (l *Log) publishNewestTrim() {
	newest := l.losses.OfAll.Time
	for _, t := range l.losses.OfAccount {
		newest = max(newest, t.Time)
	}
	for _, t := range l.trimmed {
		newest = max(newest, t.Time)
	}
	l.newestTrim.Store(int64(newest))
}

// restoreName is the name of the empty file that records a restore, with its time.
const restoreName = "restored-%d"

// RecordRestore records that the data directory of a single node was replaced by an older copy. dir is the folder of its history. Call
// it before the node starts: the time between the copy's newest change and now then counts as unknown. A repeated call does no harm.
func RecordRestore(dir string, now time.Time) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return fmt.Errorf("history: %w", err)
	}
	if err := durable.Write(filepath.Join(dir, fmt.Sprintf(restoreName, iam.At(now))), nil); err != nil {
		return fmt.Errorf("history: %w", err)
	}
	return nil
}

func (l *Log) listRestores() (all []iam.Time, err error) {
	files, err := os.ReadDir(l.dir)
	if err != nil {
		return nil, fmt.Errorf("history: %w", err)
	}
	for _, f := range files {
		var at iam.Time
		if _, err := fmt.Sscanf(f.Name(), restoreName, &at); err == nil {
			all = append(all, at)
		}
	}
	return all, nil
}
