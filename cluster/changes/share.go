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

// sizes is a number of bytes for each account. Nil sizes are unknown.
type sizes map[iam.AccountID]int64

// usage describes the entries of a file. It is unknown while bytes is nil.
type usage struct {
	bytes      sizes // with a key for each account that [forEachAffected] reports, also without bytes
	affectsAll bool
}

func newUsage() usage { return usage{bytes: sizes{}} }

// appendEntry encodes an entry and counts its bytes.
func (u *usage) appendEntry(b []byte, e *iam.HistoryEntry) ([]byte, error) {
	longer, err := wire.AppendHistory(b, *e)
	if err != nil {
		return b, fmt.Errorf("history: %w", err)
	}
	u.bytes[accountOf(e)] += int64(len(longer) - len(b))
	if forEachAffected(e, func(account iam.AccountID) { u.bytes[account] += 0 }) {
		u.affectsAll = true
	}
	return longer, nil
}

func (u *usage) add(more usage) {
	if u.bytes == nil {
		return
	}
	for account, size := range more.bytes {
		u.bytes[account] += size
	}
	u.affectsAll = u.affectsAll || more.affectsAll
}

// covers reports whether u has at least the bytes of part, for each account.
func (u sizes) covers(part sizes) bool {
	for account, size := range part {
		if size > u[account] {
			return false
		}
	}
	return u != nil && part != nil
}

// overlaps reports whether an account has bytes in both.
func (u sizes) overlaps(other sizes) bool {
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
func (l *Log) excess() sizes {
	if !l.isFullLocked() {
		return nil
	}
	total := newUsage()
	for i := range l.segments {
		if l.segments[i].usage.bytes == nil {
			return nil
		}
		total.add(l.segments[i].usage)
	}
	used := total.bytes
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

func newerTrim(a, b Trim) Trim {
	if b.Index > a.Index {
		return b
	}
	return a
}

// mergeTrims returns a new map with the newer trim of each account.
func mergeTrims(a, b map[iam.AccountID]Trim) map[iam.AccountID]Trim {
	all := map[iam.AccountID]Trim{}
	maps.Copy(all, a)
	for account, t := range b {
		all[account] = newerTrim(all[account], t)
	}
	return all
}

// convertTrims returns a new map with each trim converted, and without the zero results.
func convertTrims(trims map[iam.AccountID]Trim, to func(Trim) Trim) map[iam.AccountID]Trim {
	all := map[iam.AccountID]Trim{}
	for account, t := range trims {
		if converted := to(t); converted != (Trim{}) {
			all[account] = converted
		}
	}
	return all
}

// keepAfter returns a conversion that removes the trims up to an index.
func keepAfter(index iam.Index) func(Trim) Trim {
	return func(t Trim) Trim {
		if t.Index <= index {
			return Trim{}
		}
		return t
	}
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
		if l.segments[i].usage.bytes == nil {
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
	var lost Losses
	var unread Trim // the end of the newest file whose entries are unknown
	segments := slices.Clone(l.segments)
	for i, f := range segments[:len(segments)-1] {
		end := Trim{segments[i+1].prevIndex, iam.At(f.last)}
		if f.damage != nil {
			unread = end
		}
		n, exists := l.findLocked(f.prevIndex)
		if !exists || !excess.overlaps(f.usage.bytes) {
			continue
		}
		s := l.snapshotLocked(n)
		l.mu.Unlock()
		failed := s.chooseTrims(excess, trims, &lost)
		l.mu.Lock()
		if platform.IsShortage(failed) { // a trim in a later file would remove this file's entries without counting them
			return nil, failed
		}
		if failed != nil {
			unread = end
		}
		if len(trims) > 0 { // the trims also apply to that file, after its repair
			lost.OfAll = newerTrim(lost.OfAll, unread)
		}
		files, err = append(files, f.prevIndex), errors.Join(err, failed)
	}
	if l.edits != edits { // the indexes may be those of other entries now
		return nil, err
	}
	return files, errors.Join(err, l.raiseTrimmed(trims, lost))
}

// chooseTrims adds entries to trims and lost, and subtracts their sizes from excess, while their accounts have an excess.
func (s snapshot) chooseTrims(excess sizes, trims map[iam.AccountID]Trim, lost *Losses) error {
	all, err := s.entries()
	var b []byte
	for i := 0; i < len(all) && err == nil; i++ {
		if account := accountOf(&all[i]); excess[account] > 0 || trims[account].Index == all[i].Index {
			b, err = wire.AppendHistory(b[:0], all[i])
			excess[account] -= int64(len(b))
			trims[account] = Trim{all[i].Index, all[i].Time}
			lost.add(&all[i])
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
		return l.resetLocked(p.Behind, p.Trimmed, p.Losses)
	}
	isNew := keepAfter(l.lastIndex)
	return l.raiseTrimmed(convertTrims(p.Trimmed, isNew), p.Losses.convert(isNew))
}

// raiseTrimmed stores the losses and trims that are newer than the present ones, and drops the trims from before the log begins. The
// losses come first, because a trim hides entries. The caller holds the lock.
func (l *Log) raiseTrimmed(trims map[iam.AccountID]Trim, lost Losses) error {
	if err := l.saveLosses(l.losses.merge(lost)); err != nil {
		return err
	}
	begin, _ := l.rangeLocked()
	return l.saveTrimmed(convertTrims(mergeTrims(l.trimmed, trims), keepAfter(begin)))
}

// rewindTrimmed prevents the trims from hiding the entries that will be written after an index. The caller holds the lock.
func (l *Log) rewindTrimmed(to iam.Index) error {
	rewind := func(t Trim) Trim { return Trim{min(t.Index, to), t.Time} }
	if err := l.saveTrimmed(convertTrims(l.trimmed, rewind)); err != nil {
		return err
	}
	return l.saveLosses(l.losses.convert(rewind))
}

func (l *Log) trimmedPath() string { return filepath.Join(l.dir, "trimmed.json") }

func (l *Log) saveTrimmed(all map[iam.AccountID]Trim) error {
	if maps.Equal(all, l.trimmed) {
		return nil
	}
	if err := l.saveJSON(l.trimmedPath(), all); err != nil {
		return err
	}
	l.trimmed = all
	l.publishNewestTrim()
	return nil
}

func (l *Log) loadTrimmed() error {
	l.trimmed, l.losses = nil, Losses{}
	err := errors.Join(l.loadJSON(l.trimmedPath(), &l.trimmed), l.loadJSON(l.lossesPath(), &l.losses))
	l.publishNewestTrim()
	return err
}

func (l *Log) saveJSON(path string, value any) error {
	b, err := json.Marshal(value)
	if err == nil {
		err = l.progress.Write(path, b)
	}
	if err != nil {
		return fmt.Errorf("history: %w", err)
	}
	return nil
}

// loadJSON does nothing if the file is missing.
func (l *Log) loadJSON(path string, value any) error {
	b, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return fmt.Errorf("history: %w", err)
	}
	if err := json.Unmarshal(b, value); err != nil {
		return fmt.Errorf("history: %s is damaged: %w; remove the folder %s, and the node copies the history from the other nodes", path, err, l.dir)
	}
	return nil
}
