package accesslog

import (
	"context"
	"encoding/json"
	"errors"
	"sync"
	"time"

	v1 "github.com/doorward/doorward/api/v1"
)

// status is the status object of a process.
type status struct {
	Gateway  string    `json:"gateway"`
	Address  string    `json:"address"`
	StoredTo time.Time `json:"stored_to"`         // all events of requests that ended before are stored
	Due      time.Time `json:"due"`               // when the next update is overdue
	Replaced time.Time `json:"replaced,omitzero"` // when a successor started

	// Started is when the process began to log, and Reads is its setting. Older releases write neither.
	Started time.Time `json:"started,omitzero"`
	Reads   []string  `json:"reads,omitempty"`
	// RecordsRetention is false for older releases, whose retention is unknown.
	RecordsRetention bool `json:"records_retention,omitempty"`
	// StoredBelow is the number below which all batches of the process are stored. It is zero for older releases, which number none.
	StoredBelow int64 `json:"stored_below,omitempty"`
	// FollowsStore is false for older releases, which ignore the setting of a bucket for its reads. So does an older sidecar, which last
	// allowed a request of the process before OlderSidecarUntil.
	FollowsStore      bool      `json:"follows_store,omitempty"`
	OlderSidecarUntil time.Time `json:"older_sidecar_until,omitzero"`
}

// began is the content of [beganKey].
type began struct {
	Time time.Time `json:"time"`
	// Coverage is the time from which gateways record their reads and deletions. Older releases do not write it.
	Coverage time.Time `json:"coverage,omitzero"`
}

// flushGrace is the time that a flush may take before its gateway counts as overdue.
const flushGrace = time.Minute

func statusKey(instance string) string { return statusPrefix + instance + ".json" }

// describeSelf returns the status of this process, as far as it does not change.
func (l *Log) describeSelf() status {
	s := status{
		Gateway: l.config.Gateway, Address: l.config.Address, Started: l.onSince.Load().UTC(), Reads: l.config.Reads,
		RecordsRetention: true, FollowsStore: true,
	}
	if until := l.olderSidecarUntil.Load(); until > 0 {
		s.OlderSidecarUntil = time.Unix(until, 0).UTC()
	}
	return s
}

// putStatus writes the status of this process into a folder. It first records a gap if the previous status shows a restore.
func (l *Log) putStatus(ctx context.Context, prefix string) error {
	if err := l.recordRestores(ctx); err != nil {
		return err
	}
	s := l.describeSelf()
	s.StoredTo, s.Due = l.storedTo.UTC(), l.config.Now().Add(l.config.Flush+flushGrace).UTC()
	s.StoredBelow = l.storedBelow.Load()
	if err := l.putJSON(ctx, prefix+l.instance+".json", s); err != nil {
		return err
	}
	l.lastStatus.Store(&receipt{Bucket: l.config.Bucket, Instance: l.instance, Status: s})
	return nil
}

func (l *Log) putJSON(ctx context.Context, key string, value any) error {
	text, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return l.objects.Put(ctx, key, append(text, '\n'))
}

// register creates the bucket if necessary, writes this process's retention and status, and ends the gaps of its crashed predecessors.
func (l *Log) register(ctx context.Context) error {
	b, err := l.readBegan(ctx)
	if errors.Is(err, ErrNotFound) {
		// The bucket may exist, and the key may lack the permission to create buckets.
		notCreated := l.objects.CreateBucket(ctx)
		if err = l.putJSON(ctx, beganKey, began{l.storedTo.UTC(), l.storedTo.UTC()}); err != nil && notCreated != nil {
			err = notCreated
		}
	} else if err == nil && b.Coverage.IsZero() {
		err = l.putJSON(ctx, beganKey, began{b.Time, l.storedTo.UTC()})
	}
	if err == nil {
		err = l.recordRetention(ctx)
	}
	if err == nil {
		err = l.putStatus(ctx, statusPrefix)
	}
	if err != nil {
		return err
	}
	return l.markReplaced(ctx)
}

// markReplaced ends the gaps of the predecessors whose status objects remain.
func (l *Log) markReplaced(ctx context.Context) error {
	others, err := l.readStatuses(ctx, statusPrefix)
	for key, s := range others {
		if err == nil && s != nil && s.Gateway == l.config.Gateway && s.Address == l.config.Address && s.Replaced.IsZero() && s.StoredTo.Before(l.started) {
			s.Replaced = l.started.UTC() // a namesake that is still running overwrites this with its next flush
			err = l.putJSON(ctx, key, s)
		}
	}
	return err
}

// readStatuses returns the status objects of other processes in a folder, by key. A corrupt object is nil.
func (l *Log) readStatuses(ctx context.Context, prefix string) (map[string]*status, error) {
	keys, err := l.objects.List(ctx, prefix, false)
	if err != nil {
		return nil, err
	}
	var mu sync.Mutex
	all := map[string]*status{}
	return all, inParallel(ctx, parallelReads, keys, func(ctx context.Context, key string) error {
		if key == statusKey(l.instance) {
			return nil
		}
		s, err := l.readStatus(ctx, key)
		if err != nil {
			return ignoreNotFound(err) // the process has stopped cleanly
		}
		mu.Lock()
		defer mu.Unlock()
		all[key] = s
		return nil
	})
}

// readStatus returns a status object, or nil if it is corrupt.
func (l *Log) readStatus(ctx context.Context, key string) (*status, error) {
	text, err := l.objects.Get(ctx, key)
	s := new(status)
	if err != nil || json.Unmarshal(text, s) != nil {
		return nil, err
	}
	return s, nil
}

func ignoreNotFound(err error) error {
	if errors.Is(err, ErrNotFound) {
		return nil
	}
	return err
}

// gap returns the period in which the events of another process are not in the bucket. Without a successor the period has no end: a
// process that cannot write may still be serving.
func (s *status) gap(now time.Time) v1.AccessLogGap {
	gap := v1.AccessLogGap{Reason: v1.GapPending, From: formatTime(s.StoredTo), Gateway: s.Gateway}
	switch {
	case !s.Replaced.IsZero():
		gap.Reason, gap.To = v1.GapCrashed, formatTime(s.Replaced)
	case now.After(s.Due):
		gap.Reason = v1.GapSilent
	}
	return gap
}

// readBegan returns the content of [beganKey]. If that is missing or corrupt, the log is known to begin only with this process.
func (l *Log) readBegan(ctx context.Context) (b began, err error) {
	text, err := l.objects.Get(ctx, beganKey)
	if err != nil || json.Unmarshal(text, &b) != nil {
		b = began{Time: l.onSince.Load().UTC()}
	}
	return b, err
}
