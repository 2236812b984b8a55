package call

import (
	"cmp"
	"context"
	"runtime"
	"time"

	"github.com/doorward/doorward/api/form"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/turn"
)

// Abandoned returns an error if the client has disconnected. Loops over many records check it.
func (c *Request) Abandoned() error {
	if c.HTTP == nil || c.HTTP.Context().Err() == nil {
		return nil
	}
	return iam.Errorf(form.InvalidRequest, "The client disconnected: %w.", c.HTTP.Context().Err())
}

// RenewTimeout restarts the node's timeout for the store, so that the timeout applies to each step of a long call. The call must
// invoke stop when the step is done.
func (c *Call) RenewTimeout() (stop func()) { return c.renewTimeout(c.lifetime()) }

// lifetime returns the context that ends the call's work. A caller that leaves after the first commit ends nothing, because that
// could leave access in place.
func (c *Call) lifetime() context.Context {
	if c.Index != 0 {
		return context.WithoutCancel(c.Context)
	}
	return c.HTTP.Context()
}

func (c *Request) renewTimeout(parent context.Context) (stop func()) {
	outer := c.Context
	ctx, cancel := context.WithTimeout(parent, c.Node.Timeout)
	c.Context = ctx
	return func() { cancel(); c.Context = outer }
}

// LongCall is the maximum duration of a call whose work grows with an account, such as an export or the undo of an import.
const LongCall = 10 * time.Minute

// shares bounds the expensive reads that are in progress for each account, and the processors that they use. A principal has few
// places in its account's queue, so it cannot lock out the account's other principals. The zero value is ready to use.
type shares struct {
	principals limitedQueues[iam.ARN]
	accounts   limitedQueues[iam.AccountID]
	processors limitedQueues[iam.AccountID] // a read leaves this queue while it waits for other nodes; see package turn
}

const (
	// minShare lets a read proceed while another one waits for a node that is down.
	minShare = 2
	// maxPrincipalReads and maxAccountReads are the maximum numbers of running and waiting reads. The former includes unread responses.
	maxPrincipalReads, maxAccountReads = 64, 1024
)

// processorShare returns how many of a node's processors the reads of one account can use: a quarter, but at least one.
func processorShare(processors int) int { return max(1, processors/4) }

func runningReads() int { return max(minShare, processorShare(runtime.GOMAXPROCS(0))) }

// admit counts a read toward its principal's maximum. On success, the caller must leave the place.
func (s *shares) admit(principal iam.ARN) (*place, error) {
	return s.principals.admit(principal, runningReads(), maxPrincipalReads)
}

// enter waits for the turn of an admitted read. On success, the caller must call leave, which retains the place.
func (s *shares) enter(ctx context.Context, account iam.AccountID, read *place) (leave func(), err error) {
	if err := read.awaitTurn(ctx); err != nil {
		return nil, err
	}
	leaveAccount, err := s.accounts.enter(ctx, account, runningReads(), maxAccountReads)
	if err != nil {
		read.releaseTurn()
		return nil, err
	}
	return func() {
		leaveAccount()
		read.releaseTurn()
	}, nil
}

// WithinShare runs an expensive call within the share of the node that the caller's account has. Its inner calls do not wait again.
// The call counts toward its principal's reads until [Call.End], because the node holds the response until the client has read it.
func (c *Call) WithinShare(do func(*Call) (any, error)) (_ any, err error) {
	if c.isInShare {
		return do(c)
	}
	who, shares, client := c.Caller.Principal, &c.Node.shares, c.lifetime()
	if c.outermost.read == nil {
		if c.outermost.read, err = shares.admit(cmp.Or(who.RoleARN, who.ARN)); err != nil {
			return nil, err
		}
	}
	leave, err := shares.enter(client, who.Account, c.outermost.read)
	if err != nil {
		return nil, cmp.Or(c.Abandoned(), err)
	}
	defer leave()
	withTurn, end, err := turn.Take(client, func() (func(), error) {
		return shares.processors.enter(client, who.Account, processorShare(runtime.GOMAXPROCS(0)), maxAccountReads)
	})
	if err != nil {
		return nil, cmp.Or(c.Abandoned(), err)
	}
	defer end()
	defer c.renewTimeout(withTurn)() // the wait for a turn does not count
	c.isInShare = true
	defer func() { c.isInShare = false }()
	return do(c)
}
