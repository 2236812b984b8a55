package replica

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/doorward/doorward/iam"
)

// The pause between two attempts to follow a source: at first short, doubled with
// each failure, with full jitter so that a fleet does not come back as one.
const (
	firstRetry = 50 * time.Millisecond
	lastRetry  = time.Second
)

// keyExpiry is how often keys of bygone days are looked for.
const keyExpiry = time.Hour

// Run starts from what was saved, and then follows the source until ctx is done. It
// leaves nothing running and returns ctx's error.
func (r *Replica) Run(ctx context.Context) error {
	// The keeper stops after the feed, which acknowledges changes until it has ended.
	saving, stopSaving := context.WithCancel(context.WithoutCancel(ctx))
	var parts sync.WaitGroup
	if k := r.keeper; k != nil {
		err := r.Restore()
		if r.config.Events.Kept != nil {
			age, _ := r.staleness(r.config.Now()) // zero without a view
			r.config.Events.Kept(r.index(), age, err)
		}
		parts.Go(func() { k.run(saving) })
	}
	// Both end with ctx.
	parts.Go(func() { r.confirmer.run(ctx, r.proved) })
	parts.Go(func() { r.keys.run(ctx) })
	err := r.follow(ctx)
	stopSaving()
	parts.Wait()
	return err
}

// Restore starts from what was saved. The error says why nothing is used, nil if nothing
// was there.
func (r *Replica) Restore() error {
	if r.keeper == nil {
		return nil
	}
	return r.keeper.restore()
}

// Save writes what the file does not have yet, as [Replica.Run] does every second.
func (r *Replica) Save() {
	if r.keeper != nil {
		r.keeper.write(true)
	}
}

// Settle returns once everything that is in effect would be in effect after a restart
// too, or nothing would: before that the store must not be told of it. The error says
// that an older state is on disk which cannot be removed.
func (r *Replica) Settle() error {
	if r.keeper == nil {
		return nil
	}
	return r.keeper.settle()
}

// follow takes one feed after the other.
func (r *Replica) follow(ctx context.Context) error {
	retry := firstRetry
	for {
		before := r.index()
		err := r.followOnce(ctx)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if r.index() != before {
			retry = firstRetry
		}
		pause := rand.N(retry)
		if r.config.Events.SourceLost != nil {
			r.config.Events.SourceLost(err, pause)
		}
		retry = min(2*retry, lastRetry)
		if errors.Is(err, errGoAway) {
			retry = firstRetry
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func (k *keys) run(ctx context.Context) {
	tick := time.NewTicker(keyExpiry)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			k.expire()
		case <-ctx.Done():
			return
		}
	}
}

func (r *Replica) index() iam.Index {
	if v := r.current.Load(); v != nil {
		return v.Index()
	}
	return 0
}
