package feed

import (
	"sync"
	"time"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/wire"
)

func maxStaleness(s *iam.Settings) time.Duration {
	return time.Duration(iam.Or(s.MaxStaleness, iam.DefaultMaxStaleness)) * time.Second
}

// MaxStaleness returns how long a disconnected follower is allowed to keep serving.
func (f *Feed) MaxStaleness() time.Duration {
	now := f.cfg.View().Settings()
	return maxStaleness(&now)
}

// limitOf returns how long a follower may keep serving when disconnected. It may not have received the latest setting.
func (f *Feed) limitOf(who Follower) time.Duration {
	return max(f.MaxStaleness(), f.limits.since(max(who.Index, who.had)))
}

// ServesUntil returns until when an unknown follower can serve if its state was last confirmed at contact. Such a
// follower may have missed changes of the setting.
func (f *Feed) ServesUntil(contact time.Time) time.Time {
	until := contact.Add(f.MaxStaleness())
	f.limits.mu.Lock()
	defer f.limits.mu.Unlock()
	for i := 1; i < len(f.limits.all); i++ {
		confirmed := f.limits.all[i].applied // a follower that was confirmed later has this newer setting
		if contact.Before(confirmed) {
			confirmed = contact
		}
		if end := confirmed.Add(f.limits.all[i-1].staleness); end.After(until) {
			until = end
		}
	}
	return until
}

// startIndex returns the index that a follower starts from, or zero if its position belongs to another cluster or epoch.
func (f *Feed) startIndex(from wire.Position) iam.Index {
	if s := f.cfg.View().Store(); from.Cluster != s.ClusterID || from.Epoch != s.Epoch {
		return 0
	}
	return from.Index
}

// limits is the history of the max_staleness setting, oldest first.
type limits struct {
	mu  sync.Mutex
	all []limit
}

type limit struct {
	from      iam.Index
	staleness time.Duration
	applied   time.Time
}

// maxLimits caps that history. The oldest values are dropped, assuming that their followers have stopped serving.
const maxLimits = 64

func (l *limits) add(from iam.Index, s *iam.Settings) {
	l.mu.Lock()
	defer l.mu.Unlock()
	lasts, n := maxStaleness(s), len(l.all)
	if n > 0 && l.all[n-1].staleness == lasts {
		return
	}
	if n == maxLimits {
		l.all = l.all[1:]
	}
	l.all = append(l.all, limit{from, lasts, time.Now()})
}

// since returns the largest limit that was in effect at index or later.
func (l *limits) since(index iam.Index) (most time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for i := len(l.all) - 1; i >= 0; i-- {
		most = max(most, l.all[i].staleness)
		if l.all[i].from <= index {
			break
		}
	}
	return most
}
