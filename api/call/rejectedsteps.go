package call

import (
	"sync"
	"time"

	"github.com/doorward/doorward/api/settle"
	"github.com/doorward/doorward/iam"
)

// rejectedSteps is the last result of [Node.FindRejectedSteps].
type rejectedSteps struct {
	sync.Mutex
	errors []error
	until  time.Time
}

// FindRejectedSteps returns the errors that keep [Node.Settle] from finishing. They follow from the state, so every node finds them.
// The search reads all users, so its result is cached for long enough that it takes at most 1% of the time.
func (n *Node) FindRejectedSteps() []error {
	last := &n.rejectedSteps
	last.Lock()
	defer last.Unlock()
	if began := n.Now(); !began.Before(last.until) {
		last.errors = settle.FindRejections(n.Store.View(), iam.At(began), n.TrustedUntil)
		last.until = began.Add(100 * n.Now().Sub(began))
	}
	return last.errors
}
