package feed

import (
	"context"
	"errors"
	"iter"
	"time"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/iam/wire"
)

// recentUsePeriod is the period after its last use or creation during which a credential is considered likely to be used again.
const recentUsePeriod = iam.Time(7 * 24 * time.Hour / time.Millisecond)

// prewarmKeys prewarms the key cache of a follower that has just received a snapshot. It sends today's signing
// keys (near midnight UTC, also tomorrow's), so that the follower can authenticate new callers while no node is
// reachable. It stops at about the default cache size.
func (f *Feed) prewarmKeys(ctx context.Context, v *state.View, out outlet) error {
	now := f.cfg.Now().UTC()
	days := []time.Time{now}
	if soon := now.Add(rolloverBefore); soon.Day() != now.Day() {
		days = append(days, soon)
	}
	var batch []wire.SigningKey
	sent := 0
	for s := range likelyCredentials(v, iam.At(now)) {
		batch = append(batch, f.derived(s, days...)...)
		if len(batch) < rolloverBatch {
			continue
		}
		if err := errors.Join(out.frame(wire.SigningKeys{Keys: batch}), ctx.Err()); err != nil {
			return err
		}
		if sent += len(batch); sent >= recentKeys {
			return nil
		}
		batch = nil
	}
	if len(batch) == 0 {
		return nil
	}
	return out.frame(wire.SigningKeys{Keys: batch})
}

// likelyCredentials yields the usable credentials of a view: recent access keys, then sessions, then other access keys. Root keys are
// fetched only on demand: they are not for daily use, and are the most valuable to a thief of a sidecar's disk.
func likelyCredentials(v *state.View, now iam.Time) iter.Seq[secret] {
	return func(yield func(secret) bool) {
		keys := func(likely bool) bool {
			for k := range v.AccessKeys("") {
				if k.Status == iam.Active && k.Owner.Kind != iam.KindRoot && (max(k.LastUsed, k.Created) >= now-recentUsePeriod) == likely && !yield(secret{k.ID, k.Secret}) {
					return false
				}
			}
			return true
		}
		if !keys(true) {
			return
		}
		for s := range v.Sessions("") {
			if s.Expires > now && !yield(secret{s.Key, s.Secret}) {
				return
			}
		}
		keys(false)
	}
}
