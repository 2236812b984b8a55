package feed

import (
	"cmp"
	"context"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/wire"
)

// Refusal is a request that a follower denied.
type Refusal struct {
	Follower string // the follower's name
	iam.RefusedRequest
}

// Refusals holds the newest requests that followers denied, and the names of the followers that did not respond
// because they are unreachable.
type Refusals struct {
	Requests []Refusal
	Silent   []string
	// Since is the time from which the responses contain all denied requests of the account's own users. It is zero
	// if no follower responded, and NotKnown if a follower did not report a time.
	Since iam.Time
}

// NotKnown is later than any time.
const NotKnown = iam.Time(math.MaxInt64)

const (
	denialsTimeout = 2 * time.Second
	// maxDenials is the approximate limit on the requests returned by all followers together.
	maxDenials = 100_000
)

// Add merges other into r and retains the newest requests, limited to most.
func (r *Refusals) Add(other Refusals, most int) {
	r.Silent, r.Since = append(r.Silent, other.Silent...), max(r.Since, other.Since)
	r.Requests = append(r.Requests, other.Requests...)
	if len(r.Requests) > most {
		r.Sort()
		r.Since = max(r.Since, r.Requests[most].Time)
		clear(r.Requests[most:])
		r.Requests = slices.Clip(r.Requests[:most])
	}
}

// Sort orders the requests newest first.
func (r *Refusals) Sort() {
	slices.SortFunc(r.Requests, func(a, b Refusal) int {
		return cmp.Or(cmp.Compare(b.Time, a.Time), cmp.Compare(a.Follower, b.Follower), cmp.Compare(b.Number, a.Number))
	})
}

// denialQuery is a scatter-gather query for the denied requests of all currently connected followers.
type denialQuery struct {
	maxRequests int
	done        chan struct{} // closed when all followers have responded
	mu          sync.Mutex
	waiting     map[*network]struct{}
	got         Refusals
}

// inquiries tracks the queries in progress and the followers that can be queried.
type inquiries struct {
	mu     sync.Mutex
	nonce  uint64
	open   map[uint64]*denialQuery
	served map[*network]struct{}
	inside map[string]denialSource // by name

	insideGateways gatewayHost
}

func newInquiries() inquiries {
	return inquiries{open: make(map[uint64]*denialQuery), served: make(map[*network]struct{}), inside: make(map[string]denialSource)}
}

// denialSource returns the newest denied requests that an account can read, limited to most, and the time from
// which the account's own requests are complete.
type denialSource = func(account iam.AccountID, most int) (all []iam.RefusedRequest, since iam.Time)

// Inside registers an in-process authorizer as a source of denied requests.
func (f *Feed) Inside(name string, refusals denialSource) {
	f.inquiries.mu.Lock()
	defer f.inquiries.mu.Unlock()
	f.inquiries.inside[name] = refusals
}

// Refusals returns the newest requests that this feed's followers denied and that account can read, newest first
// and limited to most.
func (f *Feed) Refusals(ctx context.Context, account iam.AccountID, most int) Refusals {
	ctx, cancel := context.WithTimeout(ctx, denialsTimeout)
	defer cancel()
	q, nonce := f.inquiries.begin(account, most)
	defer f.inquiries.end(nonce)
	select {
	case <-q.done:
	case <-ctx.Done():
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	for silent := range q.waiting {
		q.got.Silent = append(q.got.Silent, silent.member.Name)
	}
	q.waiting = nil
	q.got.Sort()
	slices.Sort(q.got.Silent)
	return q.got
}

func (l *inquiries) begin(account iam.AccountID, most int) (*denialQuery, uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	q := &denialQuery{maxRequests: most, done: make(chan struct{}), waiting: make(map[*network]struct{}, len(l.served))}
	for name, refusals := range l.inside {
		all, since := refusals(account, most)
		q.add(name, all, since)
	}
	l.nonce++
	l.open[l.nonce] = q
	each := min(most, max(1, maxDenials/max(1, len(l.served))))
	for n := range l.served {
		q.waiting[n] = struct{}{}
		n.answer(wire.AskRefusals{Nonce: l.nonce, Most: uint32(each), Account: account})
	}
	if len(q.waiting) == 0 {
		close(q.done)
	}
	return q, l.nonce
}

func (l *inquiries) end(nonce uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.open, nonce)
}

func (l *inquiries) join(n *network) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.served[n] = struct{}{}
}

func (l *inquiries) leave(n *network) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.served, n)
}

// recordResponse records a follower's response if the follower was queried and the query is still open.
func (l *inquiries) recordResponse(n *network, a wire.Refusals) {
	l.mu.Lock()
	q := l.open[a.Nonce]
	l.mu.Unlock()
	if q == nil {
		return
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	if _, asked := q.waiting[n]; !asked {
		return
	}
	delete(q.waiting, n)
	q.add(n.member.Name, a.Requests, a.Since)
	if len(q.waiting) == 0 {
		close(q.done)
	}
}

func (q *denialQuery) add(follower string, requests []iam.RefusedRequest, since iam.Time) {
	if since == 0 {
		since = NotKnown
	}
	told := make([]Refusal, 0, len(requests))
	for _, r := range requests[:min(len(requests), q.maxRequests)] {
		told = append(told, Refusal{follower, r})
	}
	q.got.Add(Refusals{Requests: told, Since: since}, q.maxRequests)
}
