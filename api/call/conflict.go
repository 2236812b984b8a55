package call

import (
	"errors"
	"math/rand/v2"
	"time"

	"github.com/doorward/doorward/api/guard"
	"github.com/doorward/doorward/iam"
)

var (
	errChanged  = errors.New("another request changed the same records")
	errConflict = iam.Errorf(iam.ConcurrentModification, "The request was not applied, because %w. Try again.", errChanged)
)

// Conflict returns the error with which a handler that has committed nothing has the whole call repeated.
func Conflict() error { return errConflict }

// ShouldRetry reports whether the call must be repeated on a view that a quorum confirms, and resets the call if so. That is the case
// if the call used an unconfirmed leader's view, for example because it was denied or the leader changed, or if it conflicted with a
// concurrent change. A call that failed because the queue is full is not repeated.
func (c *Call) ShouldRetry(err error) bool {
	if c.term == 0 && !c.retryConflict(err) || errors.Is(err, errQueueFull) || c.hasTimedOutElsewhere(err) {
		return false
	}
	c.Caller, c.seen, c.Warnings, c.term, c.until = c.signer, nil, nil, 0, 0
	c.OnFailure = nil
	return true
}

// callAttempts is how often a call is attempted while concurrent changes overtake it. The pauses take about 3 seconds in total.
const callAttempts = 20

// retryConflict pauses after a conflict with a concurrent change, and reports whether attempts remain. It returns false for other errors,
// and after a commit.
func (c *Call) retryConflict(err error) bool {
	if c.Index != 0 || !errors.Is(err, errChanged) {
		return false
	}
	c.conflicts++
	if c.conflicts >= callAttempts {
		return false
	}
	select { // without jitter, the same calls would collide again
	case <-time.After(rand.N(2 * time.Millisecond << min(c.conflicts, 8))):
		return true
	case <-c.Context.Done():
		return false
	}
}

// isRepeatable reports whether a conflict repeats the whole call, including its authorization. SCIM calls and follow-up steps have
// retry loops of their own.
func (c *Call) isRepeatable() bool { return c.Index == 0 && c.Basis&(guard.SCIM|guard.FollowUp) == 0 }
