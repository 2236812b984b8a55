package changes

// This file records what a log lacks, so that no reader takes a gap for a period without changes. The records are further keys among
// the trims of the accounts, and are stored, copied and rewound with them.

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/internal/durable"
)

const (
	// startKey has the index after which the log begins, and the time up to which entries are missing for another cause than the
	// size. If the log begins at another index, that time is unknown.
	startKey iam.AccountID = "start"
	// lossPrefix and an account have the newest entry that affects the account, and that was removed because of the size.
	lossPrefix = "loss of "
	// everyAccount stands for the records that affect all accounts.
	everyAccount iam.AccountID = "all"
)

func lossKey(account iam.AccountID) iam.AccountID { return lossPrefix + account }

func isCoverageKey(key iam.AccountID) bool {
	return key == startKey || strings.HasPrefix(string(key), lossPrefix)
}

// forEachAffected calls do for each account whose records an entry has, possibly more than once.
func forEachAffected(e *iam.HistoryEntry, do func(iam.AccountID)) {
	visit := func(c *iam.Change) {
		switch table := c.Table(); {
		case table == iam.TableSettings, table == iam.TableLevels, c.Policy != nil && c.Policy.Builtin:
			do(everyAccount)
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
}

// removeOldest removes the oldest file, and records what is lost with it. The record comes last, because the removal may be what
// frees the space for it: without the record, the start of the log is unknown. The caller holds the lock.
func (l *Log) removeOldest(isForSize bool) error {
	f := l.segments[0]
	end := Trim{l.segments[1].prevIndex, iam.At(f.last)}
	trims := map[iam.AccountID]Trim{startKey: end}
	if isForSize {
		for account := range f.usage {
			trims[lossKey(account)] = end
		}
	}
	if start := l.trimmed[startKey]; isForSize && start.Index == f.prevIndex && f.damage == nil && len(f.usage) > 0 {
		trims[startKey] = Trim{end.Index, start.Time}
	}
	if err := l.remove(0); err != nil {
		return err
	}
	_ = l.raiseTrimmed(trims) // see above
	return nil
}

// Coverage returns what the log lacks of the entries that affect an account. It can grow during a read.
func (l *Log) Coverage(account iam.AccountID) (c iam.HistoryCoverage, err error) {
	l.mu.Lock()
	trims := l.trimmed
	behind, _ := l.rangeLocked()
	l.mu.Unlock()
	c.Since = trims[startKey].Time
	if trims[startKey].Index != behind {
		c.Since = iam.At(l.now())
		if oldest := l.Oldest(); oldest != 0 {
			c.Since = oldest
		}
	}
	lost := max(trims[lossKey(account)].Time, trims[lossKey(everyAccount)].Time)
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
	newest := iam.Time(0)
	for key, t := range l.trimmed {
		if key != startKey {
			newest = max(newest, t.Time)
		}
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
