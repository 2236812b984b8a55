package call

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"

	"golang.org/x/time/rate"

	"github.com/doorward/doorward/api/form"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// sessionRates enforces each account's quota of new sessions per second. The zero value is ready to use.
type sessionRates struct {
	mu   sync.Mutex
	each map[iam.AccountID]*rate.Limiter
}

// Allow throttles a session that exceeds the quota of its account.
func (r *sessionRates) Allow(account iam.AccountID, v *state.View, now iam.Time) error {
	a, ok := v.Account(account)
	if !ok || a.Quotas.SessionRate == 0 {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	limit := rate.Limit(a.Quotas.SessionRate)
	l := r.each[account]
	if l == nil || l.Limit() != limit {
		if r.each == nil {
			r.each = map[iam.AccountID]*rate.Limiter{}
		}
		l = rate.NewLimiter(limit, int(2*a.Quotas.SessionRate))
		r.each[account] = l
	}
	if l.AllowN(now.Go(), 1) {
		return nil
	}
	return iam.Errorf(form.Throttling, "Rate exceeded: the account is limited to %d new sessions per second.", a.Quotas.SessionRate)
}

// limitedQueues limits the concurrent calls of each account or principal. The zero value is ready to use.
type limitedQueues[K comparable] struct {
	mu   sync.Mutex
	each map[K]*limitedQueue
}

// limitedQueue holds the running and waiting calls of one key.
type limitedQueue struct {
	turn  chan struct{} // has one element for each running call
	calls int
}

// maxInLine is the maximum number of an account's running and waiting calls in [OneAtATime].
const maxInLine = 8

// place is a call's place in a [limitedQueue], with or without a turn.
type place struct {
	turn  chan struct{}
	leave func()
}

// admit fails if the key has most places already. Of its calls, running can have a turn. On success, the caller must leave the place.
func (o *limitedQueues[K]) admit(key K, running, most int) (*place, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	l := o.each[key]
	switch {
	case l == nil:
		if o.each == nil {
			o.each = map[K]*limitedQueue{}
		}
		l = &limitedQueue{turn: make(chan struct{}, running)}
		o.each[key] = l
	case l.calls == most:
		return nil, iam.Errorf(form.Throttling, "Rate exceeded: %d calls of this kind are already in progress.", most)
	}
	l.calls++
	return &place{turn: l.turn, leave: func() {
		o.mu.Lock()
		defer o.mu.Unlock()
		if l.calls--; l.calls == 0 {
			delete(o.each, key)
		}
	}}, nil
}

// awaitTurn waits for a turn. On success, the caller must call releaseTurn.
func (p *place) awaitTurn(ctx context.Context) error {
	select {
	case p.turn <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (p *place) releaseTurn() { <-p.turn }

// enter takes a place and waits for a turn. On success, the caller must call leave.
func (o *limitedQueues[K]) enter(ctx context.Context, key K, running, most int) (leave func(), err error) {
	p, err := o.admit(key, running, most)
	if err != nil {
		return nil, err
	}
	if err := p.awaitTurn(ctx); err != nil {
		p.leave()
		return nil, err
	}
	return func() {
		p.releaseTurn()
		p.leave()
	}, nil
}

// OneAtATime wraps the handler of a bulk change so that each account runs only one such call at a time.
func OneAtATime[Answer any](answer func(*Call) (Answer, error)) func(*Call) (Answer, error) {
	return func(c *Call) (none Answer, err error) {
		leave, err := c.Node.heavy.enter(c.HTTP.Context(), c.Caller.Account, 1, maxInLine)
		if err != nil {
			return none, cmp.Or(c.Abandoned(), err)
		}
		defer leave()
		defer c.RenewTimeout()() // the wait does not count
		return answer(c)
	}
}

// maxConcurrentChanges is how many changes a node proposes concurrently: enough to fill log entries, and only a part of the log's
// capacity.
const maxConcurrentChanges = 1024

// maxWaiting is how many more changes of one account can wait: about half a second of work for a node. Further changes are rejected
// immediately, and their clients retry later. A lower limit would not help, because rejecting a change costs a large part of what
// applying it costs.
const maxWaiting = 4 * maxConcurrentChanges

var errQueueFull = fmt.Errorf("this account has %d", maxWaiting)

// fairQueue admits changes round-robin by account when more arrive than can be proposed concurrently. An account that sends many
// changes delays only itself. The zero value is ready to use.
type fairQueue struct {
	mu      sync.Mutex
	taken   int
	waiting map[iam.AccountID][]chan struct{} // each in order of arrival
	order   []iam.AccountID                   // the waiting accounts, next first
}

// acquire waits for a slot, or fails if too many changes of the account are waiting. On success, the caller must call release.
func (t *fairQueue) acquire(ctx context.Context, account iam.AccountID) error {
	t.mu.Lock()
	if t.taken < maxConcurrentChanges {
		t.taken++
		t.mu.Unlock()
		return nil
	}
	if len(t.waiting[account]) >= maxWaiting {
		t.mu.Unlock()
		return errQueueFull
	}
	turn := make(chan struct{}, 1)
	if t.waiting == nil {
		t.waiting = map[iam.AccountID][]chan struct{}{}
	}
	if len(t.waiting[account]) == 0 {
		t.order = append(t.order, account)
	}
	t.waiting[account] = append(t.waiting[account], turn)
	t.mu.Unlock()
	select {
	case <-turn:
		return nil
	case <-ctx.Done():
		if !t.leave(account, turn) { // the slot was granted concurrently
			t.release()
		}
		return ctx.Err()
	}
}

// leave removes a waiter from the queue, and reports whether it was still there.
func (t *fairQueue) leave(account iam.AccountID, turn chan struct{}) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	at := slices.Index(t.waiting[account], turn)
	if at < 0 {
		return false
	}
	t.waiting[account] = slices.Delete(t.waiting[account], at, at+1)
	if len(t.waiting[account]) == 0 {
		delete(t.waiting, account)
		t.order = slices.DeleteFunc(t.order, func(a iam.AccountID) bool { return a == account })
	}
	return true
}

// release passes the slot to the first waiter of the account that has waited longest.
func (t *fairQueue) release() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.order) == 0 {
		t.taken--
		return
	}
	account := t.order[0]
	queue := t.waiting[account]
	t.order = t.order[1:]
	queue[0] <- struct{}{}
	if len(queue) > 1 {
		t.waiting[account], t.order = queue[1:], append(t.order, account)
	} else {
		delete(t.waiting, account)
	}
}
