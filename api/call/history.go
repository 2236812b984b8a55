package call

import (
	"errors"
	"time"

	"github.com/doorward/doorward/iam"
)

// WaitForHistory waits until the node's history has caught up with the call's view.
func (c *Request) WaitForHistory() error {
	for range 200 {
		if _, to := c.Node.History.Reach(); to >= c.View.Index() {
			return nil
		}
		select {
		case <-time.After(5 * time.Millisecond):
		case <-c.Context.Done():
			return Unavailable(c.Context.Err())
		}
	}
	return Unavailable(errors.New("the history of this node is not complete yet; try another node, or check `doorward status`"))
}

// ChangesAt returns the changes that the caller has made in a log entry, as far as the node's history has them.
func (c *Request) ChangesAt(index iam.Index) (all []iam.Changed) {
	if c.Node.History == nil || c.WaitForHistory() != nil {
		return nil
	}
	for e, err := range c.Node.History.Backward(index + 1) {
		if err != nil || e.Index < index {
			break
		}
		if e.Actor == c.Caller.ARN {
			all = append(all, e.Changed...)
		}
	}
	return all
}
