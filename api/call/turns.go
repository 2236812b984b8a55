package call

import (
	"cmp"
	"math"

	"github.com/doorward/doorward/iam"
)

// turnQueues are the queues of [InTurn]. Each account has at most one call in that of the node, which is in order of arrival.
type turnQueues struct {
	accounts limitedQueues[iam.AccountID]
	node     limitedQueues[struct{}]
}

// InTurn wraps the handler of a read that needs much memory. A node runs one such call at a time, and the accounts take turns. A call
// retains its place in the account's queue until [Call.End], because the node holds the response until the client has read it.
func InTurn[Answer any](answer func(*Call) (Answer, error)) func(*Call) (Answer, error) {
	return func(c *Call) (none Answer, err error) {
		queues, client := &c.Node.inTurn, c.HTTP.Context()
		if c.outermost.read == nil {
			if c.outermost.read, err = queues.accounts.admit(c.Caller.Account, 1, maxInLine); err != nil {
				return none, err
			}
		}
		if err := c.outermost.read.awaitTurn(client); err != nil {
			return none, cmp.Or(c.Abandoned(), err)
		}
		defer c.outermost.read.releaseTurn()
		leave, err := queues.node.enter(client, struct{}{}, 1, math.MaxInt)
		if err != nil {
			return none, cmp.Or(c.Abandoned(), err)
		}
		defer leave()
		defer c.RenewTimeout()() // the wait does not count
		return answer(c)
	}
}
