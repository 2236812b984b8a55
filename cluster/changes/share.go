package changes

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/iam/wire"
	"github.com/doorward/doorward/internal/platform"
)

// The accounts share the size of a log by max-min fairness. A full log loses the oldest entries of the accounts that use the most,
// so that no account displaces the entries of an account that uses less than an equal share.

// headroom is the part of its size, 1/16, that a full log frees at once, so that files are not rewritten for every new entry.
const headroom = 16

// accountOf returns the account that an entry counts for: that of its first record which has one, or else that of the caller.
// An erasure request counts for the account that it is about, so that it is removed only after the entries that it applies to.
func accountOf(e *iam.HistoryEntry) iam.AccountID {
	for i := range e.Changed {
		r := &e.Changed[i]
		if g, is := r.Forgets(); is {
			return g.Account
		}
		if account := cmp.Or(state.AccountOf(&r.Is), state.AccountOf(&r.Was)); account != "" {
			return account
		}
	}
	if len(e.Changed) == 0 && len(e.Silent) > 0 {
		return state.AccountOf(&e.Silent[0].Change)
	}
	return e.Actor.Account()
}

// usage is a number of bytes for each account. A nil usage is unknown. That of a file has a key for each account that
// [forEachAffected] reports, also without bytes.
type usage map[iam.AccountID]int64

// appendEntry encodes an entry and counts its bytes.
func (u usage) appendEntry(b []byte, e *iam.HistoryEntry) ([]byte, error) {
	longer, err := wire.AppendHistory(b, *e)
	if err != nil {
		return b, fmt.Errorf("history: %w", err)
	}
	u[accountOf(e)] += int64(len(longer) - len(b))
	forEachAffected(e, func(account iam.AccountID) { u[account] += 0 })
	return longer, nil
}

func (u usage) add(more usage) {
	if u == nil {
		return
	}
	for account, size := range more {
		u[account] += size
	}
}

// covers reports whether u has at least the bytes of part, for each account.
func (u usage) covers(part usage) bool {
	for account, size := range part {
		if size > u[account] {
			return false
		}
	}
	return u != nil && part != nil
}

// overlaps reports whether an account has bytes in both.
func (u usage) overlaps(other usage) bool {
	for account, size := range other {
		if size > 0 && u[account] > 0 {
			return true
		}
	}
	return false
}

func (l *Log) isFullLocked() bool {
	size := int64(0)
	for i := range l.segments {
		size += l.segments[i].size
	}
	return l.retention.Size > 0 && size > l.retention.Size
}

// excess returns by how much each account exceeds its share. It is nil unless the log is full and all files are measured.
// The caller holds the lock.
func (l *Log) excess() usage {
	if !l.isFullLocked() {
		return nil
	}
	used := usage{}
	for i := range l.segments {
		if l.segments[i].usage == nil {
			return nil
		}
		used.add(l.segments[i].usage)
	}
	free := l.retention.Size - l.retention.Size/headroom
	accounts := slices.SortedFunc(maps.Keys(used), func(a, b iam.AccountID) int { return cmp.Compare(used[a], used[b]) })
	for i, account := range accounts {
		share := min(used[account], free/int64(len(accounts)-i))
		used[account] -= share
		free -= share
	}
	return used
}

// Trim is the newest entry of an account that was removed because the account exceeded its share. All older entries of the
// account are gone too.
type Trim struct {
	Index iam.Index `json:"index"`
	Time  iam.Time  `json:"time"`
}

// Trimmed returns the index and the time of an account's [Trim], and zeros if the account has none.
func (l *Log) Trimmed(account iam.AccountID) (iam.Index, iam.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	t := l.trimmed[account]
	return t.Index, t.Time
}

// trim reduces each account of a full log to its share. It records which entries are trimmed before it removes them, so that a crash
// leaves no unknown gap.
func (l *Log) trim() error {
	unchanged := func(*iam.HistoryEntry) bool { return false }
	var errs []error
	for _, behind := range l.listUnmeasured() {
		errs = append(errs, l.rewriteFile(behind, unchanged))
	}
	files, err := l.chooseTrims()
	for _, behind := range files {
		errs = append(errs, l.rewriteFile(behind, unchanged))
	}
	return errors.Join(append(errs, err)...)
}

// listUnmeasured returns the files of a full log that have to be read before the shares are known.
func (l *Log) listUnmeasured() (all []iam.Index) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.isFullLocked() {
		return nil
	}
	for i := range l.segments {
		if l.segments[i].usage == nil {
			all = append(all, l.segments[i].prevIndex)
		}
	}
	return all
}

// chooseTrims records the oldest entries of the accounts that exceed their shares as trimmed, and returns the files that hold
// these entries. The entries of the newest file stay.
func (l *Log) chooseTrims() (files []iam.Index, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	excess, edits, trims := l.excess(), l.edits, map[iam.AccountID]Trim{}
	if excess == nil {
		return nil, nil
	}
	var unread Trim // the end of the newest file whose entries are unknown
	segments := slices.Clone(l.segments)
	for i, f := range segments[:len(segments)-1] {
		end := Trim{segments[i+1].prevIndex, iam.At(f.last)}
		if f.damage != nil {
			unread = end
		}
		n, exists := l.findLocked(f.prevIndex)
		if !exists || !excess.overlaps(f.usage) {
			continue
		}
		s := l.snapshotLocked(n)
		l.mu.Unlock()
		failed := s.chooseTrims(excess, trims)
		l.mu.Lock()
		if platform.IsShortage(failed) { // a trim in a later file would remove this file's entries without counting them
			return nil, failed
		}
		if failed != nil {
			unread = end
		}
		if len(trims) > 0 && unread.Index > trims[lossKey(everyAccount)].Index { // the trims also apply to that file, after its repair
			trims[lossKey(everyAccount)] = unread
		}
		files, err = append(files, f.prevIndex), errors.Join(err, failed)
	}
	if l.edits != edits { // the indexes may be those of other entries now
		return nil, err
	}
	return files, errors.Join(err, l.raiseTrimmed(trims))
}

// chooseTrims adds entries to trims, and subtracts their sizes from excess, while their accounts have an excess.
func (s snapshot) chooseTrims(excess usage, trims map[iam.AccountID]Trim) error {
	all, err := s.entries()
	var b []byte
	for i := 0; i < len(all) && err == nil; i++ {
		if account := accountOf(&all[i]); excess[account] > 0 || trims[account].Index == all[i].Index {
			b, err = wire.AppendHistory(b[:0], all[i])
			excess[account] -= int64(len(b))
			trims[account] = Trim{all[i].Index, all[i].Time}
			forEachAffected(&all[i], func(affected iam.AccountID) { trims[lossKey(affected)] = trims[account] })
		}
	}
	return err
}

// adoptGaps copies the trims of another node that leave a gap in the entries which this log copies from that node. If the part
// follows a gap, the log begins with it.
func (l *Log) adoptGaps(p Part) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if p.Behind > l.lastIndex {
		return l.resetLocked(p.Behind, p.Trimmed)
	}
	trims := maps.Clone(p.Trimmed)
	maps.DeleteFunc(trims, func(_ iam.AccountID, t Trim) bool { return t.Index <= l.lastIndex })
	return l.raiseTrimmed(trims)
}

// raiseTrimmed stores the trims that are newer than the present ones, and drops those of accounts from before the log begins. The
// caller holds the lock.
func (l *Log) raiseTrimmed(trims map[iam.AccountID]Trim) error {
	all := map[iam.AccountID]Trim{}
	begin, _ := l.rangeLocked()
	for _, from := range []map[iam.AccountID]Trim{l.trimmed, trims} {
		for account, t := range from {
			if t.Index > all[account].Index && (t.Index > begin || isCoverageKey(account)) {
				all[account] = t
			}
		}
	}
	return l.saveTrimmed(all)
}

// rewindTrimmed prevents the trims from hiding the entries that will be written after an index. The caller holds the lock.
func (l *Log) rewindTrimmed(to iam.Index) error {
	all := maps.Clone(l.trimmed)
	for account, t := range all {
		all[account] = Trim{min(t.Index, to), t.Time}
	}
	return l.saveTrimmed(all)
}

func (l *Log) trimmedPath() string { return filepath.Join(l.dir, "trimmed.json") }

func (l *Log) saveTrimmed(all map[iam.AccountID]Trim) error {
	if maps.Equal(all, l.trimmed) {
		return nil
	}
	b, err := json.Marshal(all)
	if err == nil {
		err = l.progress.Write(l.trimmedPath(), b)
	}
	if err != nil {
		return fmt.Errorf("history: %w", err)
	}
	l.trimmed = all
	l.publishNewestTrim()
	return nil
}

func (l *Log) loadTrimmed() error {
	l.trimmed = nil
	b, err := os.ReadFile(l.trimmedPath())
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return fmt.Errorf("history: %w", err)
	}
	if err := json.Unmarshal(b, &l.trimmed); err != nil {
		return fmt.Errorf("history: %s is damaged: %w; remove the folder %s, and the node copies the history from the other nodes", l.trimmedPath(), err, l.dir)
	}
	l.publishNewestTrim()
	return nil
}
