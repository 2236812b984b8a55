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

// sessionRates hold accounts to their quotas of sessions a second. The zero value is ready.
type sessionRates struct {
	mu   sync.Mutex
	each map[iam.AccountID]*rate.Limiter
}

// Allow refuses a session beyond the quota of its account.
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

// oneEach has the calls of an account that take much time and memory answered one after another, so that
// it takes them once however many it makes. The zero value is ready.
type oneEach struct {
	mu   sync.Mutex
	each map[iam.AccountID]*line
}

// line is the calls of an account: one is under way, and the others wait.
type line struct {
	turn  chan struct{} // capacity 1: full while one is under way
	calls int
}

// maxInLine is how many such calls an account may have made and not heard of.
const maxInLine = 8

// enter waits until no other call of an account is under way, unless too many do. Whoever enters leaves.
func (o *oneEach) enter(ctx context.Context, account iam.AccountID) (leave func(), err error) {
	o.mu.Lock()
	l := o.each[account]
	switch {
	case l == nil:
		if o.each == nil {
			o.each = map[iam.AccountID]*line{}
		}
		l = &line{turn: make(chan struct{}, 1)}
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

// OneAtATime answers a call once no other of the account is under way that takes as much.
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

// turnsAtOnce is how many changes a node proposes together: enough for full entries of the log,
// and a part of what the log has room for.
const turnsAtOnce = 1024

// maxWaiting is how many more of one account may wait for their turn: what a node does in about half a
// second. What comes then is refused at once, and its client comes back when there is less to do.
// Fewer would not help: to refuse a change costs a good part of what it costs to make it.
const maxWaiting = 4 * turnsAtOnce

var errTurns = fmt.Errorf("this account has %d", maxWaiting)

// turns lets accounts make changes by turns when there are more than can be proposed together:
// one that asks for very many waits for itself, and not the others for it. The zero value is ready.
type turns struct {
	mu      sync.Mutex
	taken   int
	waiting map[iam.AccountID][]chan struct{} // each in the order of arrival
	order   []iam.AccountID                   // accounts that wait, the next one first
}

// take waits for a turn of an account, unless too many do. Whoever gets one gives it back.
func (t *turns) take(ctx context.Context, account iam.AccountID) error {
	t.mu.Lock()
	if t.taken < turnsAtOnce {
		t.taken++
		t.mu.Unlock()
		return nil
	}
	if len(t.waiting[account]) >= maxWaiting {
		t.mu.Unlock()
		return errTurns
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
		if !t.leave(account, turn) { // it came at the same moment
			t.give()
		}
		return ctx.Err()
	}
}

// leave takes a caller that waits out of the queue; false: it is not there any more.
func (t *turns) leave(account iam.AccountID, turn chan struct{}) bool {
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

// give lets the next one go on: the first of the account that has waited longest for its turn.
func (t *turns) give() {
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
