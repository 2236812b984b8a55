package call

import (
	"errors"
	"time"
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
	return Unavailable(errors.New("the history of this node is not complete yet; try another node"))
}
