package changes

// This file detects and repairs damaged and missing files. A damaged segment keeps its place in the log, so that readers get an error
// instead of a gap. Nothing is appended to it, and a copy is kept before it is replaced or removed.

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/wire"
	"github.com/doorward/doorward/internal/durable"
	"github.com/doorward/doorward/internal/platform"
)

const (
	// scrubInterval is how often the sizes of all files are checked, and the checksums of one.
	scrubInterval = 10 * time.Second
	// copiesDir is the subfolder with the copies of damaged files.
	copiesDir = "damaged"
	// LostSuffix is appended to the path of a damaged file to name the file by which an operator accepts its loss.
	LostSuffix = ".lost"
)

// Damage describes a file that is damaged or missing.
type Damage struct {
	Path           string
	Missing        bool
	After, Through iam.Index // the range of its changes
	Until          iam.Time  // the time of its last change
	RepairError    string    // why the last attempt to repair it failed; empty: there has been none
}

// damageError is the error of reading a damaged file.
type damageError struct{ Damage }

func (d *Damage) err() error { return damageError{*d} }

func (e damageError) Error() string { return e.Path + " is damaged or missing" }

// Gap returns the time of the newest change that cannot be read, and whether an attempt to repair the file has failed.
func (e damageError) Gap() (until iam.Time, repairFailed bool) { return e.Until, e.RepairError != "" }

func isDamage(err error) bool { return errors.As(err, new(damageError)) }

// Damage returns the files that are known to be damaged or missing, oldest first. It does not wait for the disk. The caller must
// not modify the result.
func (l *Log) Damage() []Damage {
	if all := l.damage.Load(); all != nil {
		return *all
	}
	return nil
}

func (l *Log) publishDamage() {
	var all []Damage
	for i := range l.segments {
		if d := l.segments[i].damage; d != nil {
			all = append(all, *d)
		}
	}
	l.damage.Store(&all)
}

func (l *Log) markDamagedLocked(n int) {
	f := &l.segments[n]
	d := Damage{Path: l.segmentPath(f.prevIndex), After: f.prevIndex, Through: l.lastIndex, Until: iam.At(f.last)}
	if n+1 < len(l.segments) {
		d.Through = l.segments[n+1].prevIndex
	} else {
		_ = l.close() // the file is replaced anyway
	}
	if f.damage != nil {
		d.RepairError = f.damage.RepairError
	}
	_, err := os.Stat(d.Path)
	d.Missing = errors.Is(err, fs.ErrNotExist)
	f.damage = &d
	f.dropIndex()
	l.publishDamage()
}

func (l *Log) clearDamageLocked(n int) {
	f := &l.segments[n]
	f.damage = nil
	f.dropIndex()
	l.erasurePending.Store(true)
	l.publishDamage()
}

// checkSizeLocked records whether a file is missing or short, and reports whether it is known to be damaged.
func (l *Log) checkSizeLocked(n int) (isDamaged bool) {
	f := &l.segments[n]
	if info, err := os.Stat(l.segmentPath(f.prevIndex)); f.size > 0 && !platform.IsFileFailure(err) && (err != nil || info.Size() < f.size) {
		l.markDamagedLocked(n)
	}
	return f.damage != nil
}

// verifyLocked reads a file, and records and reports whether it is damaged.
func (l *Log) verifyLocked(n int) (isDamaged bool) {
	_, err := l.openLocked(n).entries()
	if platform.IsShortage(err) {
		return l.segments[n].damage != nil
	}
	if err != nil {
		l.markDamagedLocked(n)
		return true
	}
	if l.segments[n].damage != nil { // an operator has put the file back
		l.segments[n].usage = usage{}
		l.clearDamageLocked(n)
	}
	return false
}

// diagnose returns a [damageError] if a reader's error comes from a damaged file, and otherwise the reader's error. It reads the
// file again with the lock, because the reader may have raced with a truncation.
func (l *Log) diagnose(behind iam.Index, err error) error {
	if err == nil || isDamage(err) || errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded) {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if n, exists := l.findLocked(behind); exists && l.verifyLocked(n) {
		return l.segments[n].damage.err()
	}
	return err
}

// scrub finds damage before a reader does, and carries out an operator's remedies.
func (l *Log) scrub() error {
	l.mu.Lock()
	if l.now().Sub(l.scrubbedAt).Abs() < scrubInterval || len(l.segments) == 0 {
		l.mu.Unlock()
		return nil
	}
	l.scrubbedAt = l.now()
	for n := range l.segments {
		if l.segments[n].damage != nil {
			l.verifyLocked(n)
		} else {
			l.checkSizeLocked(n)
		}
	}
	err := errors.Join(l.dropAcceptedLosses(), l.expireCopies())
	if len(l.segments) == 0 {
		l.mu.Unlock()
		return err
	}
	l.scrubs++
	next := l.segments[l.scrubs%len(l.segments)].prevIndex
	l.mu.Unlock()
	_, _ = l.read(next) // records the damage
	return err
}

// dropAcceptedLosses makes the log begin after the newest damaged file whose loss an operator has accepted. That file and the older
// ones are kept as copies.
func (l *Log) dropAcceptedLosses() error {
	for _, d := range slices.Backward(l.Damage()) {
		if _, err := os.Stat(d.Path + LostSuffix); err != nil {
			continue
		}
		if err := l.reopen(); err != nil { // so that the damaged segment is not the newest
			return err
		}
		for len(l.segments) > 1 && l.segments[0].prevIndex <= d.After {
			if err := l.keepCopy(l.segments[0].prevIndex); err != nil {
				return err
			}
			if err := l.removeOldest(false); err != nil {
				return err
			}
		}
		return os.Remove(d.Path + LostSuffix)
	}
	return nil
}

// Repair replaces a damaged file by the entries of consecutive parts from other nodes, which fetch returns and which must cover
// the file's range. A failure is recorded in [Damage.RepairError].
func (l *Log) Repair(d Damage, fetch func() ([]Part, error)) error {
	parts, err := fetch()
	l.mu.Lock()
	defer l.mu.Unlock()
	n, exists := l.findLocked(d.After)
	if !exists || l.segments[n].damage == nil || l.segments[n].damage.Through != d.Through {
		return nil
	}
	if err == nil {
		err = l.repairLocked(d, parts)
	}
	if n, exists = l.findLocked(d.After); err != nil && exists && l.segments[n].damage != nil {
		d.RepairError = err.Error()
		l.segments[n].damage = &d
		l.publishDamage()
	}
	return err
}

func (l *Log) repairLocked(d Damage, parts []Part) error {
	var b []byte
	used := newUsage()
	for _, p := range parts {
		l.computing.begin()
		all, _, err := wire.ReadHistory(p.Entries)
		for i := 0; i < len(all) && err == nil; i++ {
			if e := &all[i]; d.After < e.Index && e.Index <= d.Through && !e.IsEmpty() {
				b, err = used.appendEntry(b, e)
			}
		}
		l.computing.end()
		if err != nil {
			return fmt.Errorf("history of another node: %w", err)
		}
		if err := l.raiseTrimmed(p.trimsWithin(d)); err != nil {
			return err
		}
	}
	if err := errors.Join(l.reopen(), l.keepCopy(d.After), os.MkdirAll(l.dir, 0o700)); err != nil {
		return err
	}
	n, _ := l.findLocked(d.After)
	f := &l.segments[n]
	l.edits++
	if err := l.progress.Write(d.Path, b); err != nil {
		return fmt.Errorf("history: %w", err)
	}
	f.size, f.synced, f.usage = int64(len(b)), int64(len(b)), used
	l.clearDamageLocked(n)
	return errors.Join(l.saveManifest(), os.Chtimes(d.Path, f.last, f.last))
}

// trimsWithin returns the trims and losses of another node that concern entries of a damaged file, limited to that file.
func (p *Part) trimsWithin(d Damage) (map[iam.AccountID]Trim, Losses) {
	within := func(t Trim) Trim {
		if t.Index <= d.After {
			return Trim{}
		}
		return Trim{min(t.Index, d.Through), min(t.Time, d.Until)}
	}
	lost := p.Losses.convert(within)
	lost.Start = Trim{}
	return convertTrims(p.Trimmed, within), lost
}

// keepCopy copies a file to [copiesDir], if the file exists. A file that the disk cannot read is moved there.
func (l *Log) keepCopy(behind iam.Index) error {
	path := l.segmentPath(behind)
	b, unreadable := os.ReadFile(path)
	if errors.Is(unreadable, fs.ErrNotExist) {
		return nil
	}
	if platform.IsShortage(unreadable) {
		return fmt.Errorf("history: %w", unreadable)
	}
	kept := filepath.Join(l.dir, copiesDir, fmt.Sprintf("%s.%d", filepath.Base(path), l.now().Unix()))
	if err := os.MkdirAll(filepath.Dir(kept), 0o700); err != nil {
		return fmt.Errorf("history: %w", err)
	}
	if unreadable != nil {
		return durable.Rename(path, kept)
	}
	return errors.Join(l.progress.Write(kept, b), os.Chtimes(kept, l.now(), l.now()))
}

// expireCopies removes the copies that were made longer ago than the retention.
func (l *Log) expireCopies() (err error) {
	copies, _ := os.ReadDir(filepath.Join(l.dir, copiesDir)) // usually missing
	for _, c := range copies {
		if info, failed := c.Info(); failed == nil && l.isExpired(info.ModTime()) {
			err = errors.Join(err, os.Remove(filepath.Join(l.dir, copiesDir, c.Name())))
		}
	}
	return err
}

// eraseCopies removes all copies if the newest erasure request has not been applied to them: a damaged file cannot be edited. The
// request stays unapplied while files are damaged, because their copies are still to come.
func (l *Log) eraseCopies(newest iam.Index) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if newest == l.erased && newest != ^iam.Index(0) { // the latter is a request of another log
		return nil
	}
	if err := os.RemoveAll(filepath.Join(l.dir, copiesDir)); err != nil {
		return fmt.Errorf("history: %w", err)
	}
	if len(l.Damage()) == 0 {
		l.erased = newest
	}
	return l.saveManifest()
}
