package feed

import (
	"iter"
	"time"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/iam/wire"
)

const (
	// maxRenewed is how many credentials get signing keys in advance. A sidecar holds as many by default.
	maxRenewed = 1 << 16
	// renewalBatch is about how many signing keys are in one frame. A change waits for at most one such frame.
	renewalBatch = 256
	// clockInterval is how often an idle stream checks whether a new day has begun.
	clockInterval = time.Minute
)

// renewal sends one follower the signing keys that it lacks for today and tomorrow, so that it can authenticate callers while no node
// is reachable. It makes one pass over the credentials of a view, between the steps. Later steps bring their own keys.
type renewal struct {
	feed     *Feed
	complete iam.Day   // the last day for which the follower has all keys
	sent     iam.Index // of the follower's newest step

	// The running pass; next is nil if there is none.
	next        func() (secret, bool)
	stop        func()
	index       iam.Index // of its view
	first, last iam.Day
}

// turn begins a pass if one is due. It returns the semaphore to acquire for [renewal.deriveBatch], or nil if no batch can be sent.
func (r *renewal) turn() chan<- struct{} {
	now := iam.At(r.feed.cfg.Now())
	first, last := wire.CurrentDays(now)
	if r.complete > last+1 { // a node's clock was far ahead
		r.complete = 0
	}
	if r.next == nil && r.complete < last {
		v := r.feed.cfg.View()
		r.next, r.stop = iter.Pull(likelyCredentials(v, now))
		r.index = v.Index()
		r.first, r.last = max(first, r.complete+1), last
	}
	if r.next == nil || r.sent < r.index { // the follower may still have another owner's access key with the same ID
		return nil
	}
	return r.feed.deriving
}

// deriveBatch returns the next frame of the pass, and releases the semaphore.
func (r *renewal) deriveBatch() (batch wire.SigningKeys) {
	defer func() { <-r.feed.deriving }()
	for len(batch.Keys) < renewalBatch {
		s, ok := r.next()
		if !ok {
			r.end()
			r.complete, batch.Complete = r.last, r.last
			break
		}
		batch.Keys = append(batch.Keys, r.feed.derived(s, r.first, r.last)...)
	}
	return batch
}

// end releases the view of the running pass.
func (r *renewal) end() {
	if r.next != nil {
		r.stop()
		r.next, r.stop = nil, nil
	}
}

// isSentInAdvance excludes root keys: they are not for daily use, and are the most valuable to a thief of a sidecar's disk.
func isSentInAdvance(k *iam.AccessKey) bool {
	return k.Status == iam.Active && k.Owner.Kind != iam.KindRoot
}

// likelyCredentials yields up to maxRenewed usable credentials: recently used access keys, then sessions, then other access keys.
func likelyCredentials(v *state.View, now iam.Time) iter.Seq[secret] {
	return func(yield func(secret) bool) {
		count := 0
		add := func(s secret) bool {
			count++
			return yield(s) && count < maxRenewed
		}
		addKeys := func(isRecent bool) bool {
			for k := range v.AccessKeys("") {
				isUsable := isSentInAdvance(k) && (k.Expires == 0 || k.Expires > now)
				if isUsable && (k.LastUsed >= now-wire.RecentUse) == isRecent && !add(secret{k.ID, k.Secret}) {
					return false
				}
			}
			return true
		}
		if !addKeys(true) {
			return
		}
		for s := range v.Sessions("") {
			if s.Expires > now && !add(secret{s.Key, s.Secret}) {
				return
			}
		}
		addKeys(false)
	}
}
