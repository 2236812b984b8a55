package accesslog

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/internal/durable"
)

// A restore of the bucket erases the newest events, together with the status objects that describe them. So a process retains the status
// that it has last stored, and compares it with the bucket. A complete copy of the bucket, as after a move, has that status.
//
// The record of a restore has the form of a status: the events from StoredTo until Replaced are missing.

// receipt is a status that the bucket has accepted.
type receipt struct {
	Bucket   string `json:"bucket"`
	Instance string `json:"instance"`
	Status   status `json:"status"`
}

// receiptFile passes the last receipt of a process to its successor. Only the journal's goroutine uses it.
type receiptFile struct {
	path  string
	log   *Log
	saved *receipt
}

func (f *receiptFile) load() {
	var r receipt
	if text, err := os.ReadFile(f.path); err == nil && json.Unmarshal(text, &r) == nil && r.Bucket == f.log.config.Bucket {
		f.log.predecessor.Store(&r)
	}
}

// save replaces the receipt of the predecessor only after that was checked.
func (f *receiptFile) save() error {
	last := f.log.lastStatus.Load()
	if last == f.saved || f.log.predecessor.Load() != nil {
		return nil
	}
	text, _ := json.Marshal(last) // cannot fail
	if err := durable.Write(f.path, text); err != nil {
		return err
	}
	f.saved = last
	return nil
}

// recordRestores stores a record for each receipt that the bucket has lost.
func (l *Log) recordRestores(ctx context.Context) error {
	predecessor := l.predecessor.Load()
	for _, r := range []*receipt{predecessor, l.lastStatus.Load()} {
		record, err := l.detectRestore(ctx, r)
		if record != nil {
			err = l.putRestore(ctx, r.Status.Due, record)
		}
		if err != nil {
			return err
		}
	}
	l.predecessor.CompareAndSwap(predecessor, nil)
	return nil
}

// RecordRestore stores a gap for a restore at a time, which the log cannot notice because its state directory was restored too. The gap
// is durable when it returns nil, unless the log is off. A repeated call rewrites the same gap.
func (l *Log) RecordRestore(ctx context.Context, at time.Time) error {
	if l.config.Bucket == "" {
		return nil
	}
	return l.write(ctx, func(ctx context.Context) error {
		record, err := l.describeRestore(ctx, at, func(s *status) bool { return s.StoredTo.Before(at) })
		if err != nil {
			return err
		}
		return l.putRestore(ctx, at, record)
	})
}

// restoreKey names a record by the time of its evidence, so that a retry adds no second one.
func (l *Log) restoreKey(evidence time.Time) string {
	return fmt.Sprintf("%s%d-%s.json", restoredPrefix, evidence.UnixNano(), strings.Map(toKeyRune, l.config.Gateway))
}

// putRestore stores a record. It also ends the gaps of the processes that were running in the copy, and have stopped since.
func (l *Log) putRestore(ctx context.Context, evidence time.Time, record *status) error {
	if err := l.putJSON(ctx, l.restoreKey(evidence), record); err != nil {
		return err
	}
	l.logger.Warn("the access log was restored from an older copy", "bucket", l.config.Bucket, "missing_since", record.StoredTo)
	return l.markReplaced(ctx)
}

// detectRestore returns the record of a restore if the bucket lacks the status of a receipt, or else nil.
func (l *Log) detectRestore(ctx context.Context, r *receipt) (*status, error) {
	if r == nil {
		return nil, nil
	}
	stored, err := l.readStatus(ctx, statusKey(r.Instance))
	if errors.Is(err, ErrNotFound) || err == nil && r.isNewerThan(stored) { // the process may have stopped
		stored, err = l.readStatus(ctx, stoppedPrefix+r.Instance+".json")
	}
	if ignoreNotFound(err) != nil || !r.isNewerThan(stored) {
		return nil, ignoreNotFound(err)
	}
	dates, err := l.listExpirations(ctx)
	if ignoreNotFound(err) != nil || len(dates) > 0 && r.Status.Due.Format(time.DateOnly) < slices.Max(dates) { // the status has expired
		return nil, err
	}
	return l.describeRestore(ctx, r.Status.Started, r.isNewerThan)
}

// isNewerThan reports whether a status is missing, or was written before that of the receipt.
func (r *receipt) isNewerThan(s *status) bool {
	return s == nil || s.Due.Before(r.Status.Due) || s.Started.Equal(r.Status.Started) && s.StoredBelow < r.Status.StoredBelow
}

// describeRestore returns the record of a restore. Its gap begins with the newest status of this gateway that the copy had. Without one,
// it begins with the log, and at the latest at a time.
func (l *Log) describeRestore(ctx context.Context, latest time.Time, isInCopy func(*status) bool) (*status, error) {
	b, err := l.readBegan(ctx)
	if ignoreNotFound(err) != nil {
		return nil, err
	}
	now := l.config.Now().UTC()
	record := &status{Gateway: l.config.Gateway, Address: l.config.Address, Due: now, Replaced: now}
	record.StoredTo = slices.MinFunc([]time.Time{b.Time, latest.UTC()}, time.Time.Compare)
	all, err := l.readAllStatuses(ctx)
	if err != nil {
		return nil, err
	}
	for _, s := range all {
		if s != nil && s.Gateway == record.Gateway && s.Address == record.Address && isInCopy(s) && s.StoredTo.After(record.StoredTo) {
			record.StoredTo = s.StoredTo
		}
	}
	return record, nil
}

// readAllStatuses returns the status objects of all processes, including this one. A corrupt object is nil.
func (l *Log) readAllStatuses(ctx context.Context) ([]*status, error) {
	own, err := l.readStatus(ctx, statusKey(l.instance))
	if ignoreNotFound(err) != nil {
		return nil, err
	}
	all := []*status{own}
	for _, prefix := range []string{statusPrefix, stoppedPrefix} {
		others, err := l.readStatuses(ctx, prefix)
		if err != nil {
			return nil, err
		}
		all = slices.AppendSeq(all, maps.Values(others))
	}
	return all, nil
}

// findRestores reports the gaps of the recorded restores, and of one that this process has yet to record.
func (s *search) findRestores(ctx context.Context) error {
	detected := map[string]*status{}
	for _, r := range []*receipt{s.log.predecessor.Load(), s.log.lastStatus.Load()} {
		record, err := s.log.detectRestore(ctx, r)
		if err != nil {
			return err
		}
		if record != nil {
			detected[s.log.restoreKey(r.Status.Due)] = record
		}
	}
	records, err := s.log.readStatuses(ctx, restoredPrefix)
	if err != nil {
		return err
	}
	maps.Copy(records, detected)
	for _, record := range records {
		if record == nil {
			s.addGap(v1.AccessLogGap{Reason: v1.GapUnreadable, From: s.since})
		} else if gap := record.restoreGap(); s.overlaps(formatTime(record.StoredTo.Add(-longestRequest)), gap.To) {
			s.gaps = append(s.gaps, gap)
		}
	}
	return nil
}

func (s *status) restoreGap() v1.AccessLogGap {
	return v1.AccessLogGap{Reason: v1.GapRestored, From: formatTime(s.StoredTo), To: formatTime(s.Replaced), Gateway: s.Gateway}
}
