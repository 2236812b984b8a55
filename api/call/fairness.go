package call

import (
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

// accountSerializer runs the expensive calls of an account one at a time, so that an account uses the CPU and memory of only one such
// call. The zero value is ready to use.
type accountSerializer struct {
	mu   sync.Mutex
	each map[iam.AccountID]*accountQueue
}

// accountQueue holds the calls of an account: one is running, and the others wait.
type accountQueue struct {
	turn  chan struct{} // capacity 1; full while a call is running
	calls int
}

// maxInLine is the maximum number of running and waiting calls per account.
const maxInLine = 8

// enter waits until no other call of the account is running, or fails if the queue is full. On success, the caller must call leave.
func (o *accountSerializer) enter(ctx context.Context, account iam.AccountID) (leave func(), err error) {
	o.mu.Lock()
	l := o.each[account]
	switch {
	case l == nil:
		if o.each == nil {
			o.each = map[iam.AccountID]*accountQueue{}
		}
		l = &accountQueue{turn: make(chan struct{}, 1)}
		o.each[account] = l
	case l.calls == maxInLine:
		o.mu.Unlock()
		return nil, iam.Errorf(form.Throttling, "Rate exceeded: the account already has %d calls of this kind in progress.", maxInLine)
	}
	l.calls++
	o.mu.Unlock()
	gone := func() {
		o.mu.Lock()
		defer o.mu.Unlock()
		if l.calls--; l.calls == 0 {
			delete(o.each, account)
		}
	}
	select {
	case l.turn <- struct{}{}:
		return func() { <-l.turn; gone() }, nil
	case <-ctx.Done():
		gone()
		return nil, ctx.Err()
	}
}

// OneAtATime wraps an expensive handler so that each account runs only one such call at a time.
func OneAtATime[Answer any](answer func(*Call) (Answer, error)) func(*Call) (Answer, error) {
	return func(c *Call) (none Answer, err error) {
		leave, err := c.Node.heavy.enter(c.HTTP.Context(), c.Caller.Account)
		if err != nil {
			return none, err
		}
		defer leave()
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
	if queue[0] <- struct{}{}; len(queue) > 1 {
		t.waiting[account], t.order = queue[1:], append(t.order, account)
	} else {
		delete(t.waiting, account)
	}
}
