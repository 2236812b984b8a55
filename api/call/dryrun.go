package call

import (
	"errors"

	"github.com/doorward/doorward/iam"
)

var errDryRun = errors.New("a call that only analyzes a change tried to commit it")

// Analyzing wraps an expensive handler that must not change anything: every commit of the call and its inner calls fails. Each account
// runs one such call at a time, in a queue that no change waits in, and within its share of the node.
func Analyzing[Answer any](answer func(*Call) (Answer, error)) func(*Call) (Answer, error) {
	return func(c *Call) (none Answer, err error) {
		leave, err := c.Node.analyses.enter(c.Context, c.Caller.Account, 1, maxInLine)
		if err != nil {
			if c.Context.Err() != nil {
				err = Unavailable(err)
			}
			return none, err
		}
		defer leave()
		c.isDryRun = true
		var result Answer
		_, err = c.WithinShare(func(c *Call) (_ any, err error) {
			result, err = answer(c)
			return nil, err
		})
		return result, err
	}
}

// Changes returns the records that the plan writes or deletes.
func (p *Plan) Changes() []iam.Change { return p.trial.Changes() }
