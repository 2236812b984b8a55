package call

import (
	"cmp"
	"context"
	"errors"

	"github.com/doorward/doorward/api/guard"
	"github.com/doorward/doorward/api/settle"
	"github.com/doorward/doorward/iam"
)

// FollowUp commits follow-up steps on behalf of the call. They need no permission; the guard limits what they can do.
func (c *Call) FollowUp(steps ...settle.Step) error {
	if len(steps) == 0 {
		return nil
	}
	defer func(basis guard.Basis, touched int, token string) {
		c.Basis, c.Touched, c.Token = basis, touched, token
		c.settledAt = c.View.Index()
	}(c.Basis, c.Touched, c.Token)
	c.Basis, c.Token = guard.FollowUp, "" // no deduplication: a retry computes the remaining steps from the state
	return c.Node.runSteps(steps, func(step settle.Step) error {
		c.View = c.Node.Store.View()
		if step(c.View, c.Now) == nil { // the usual case, which skips the queue
			return errSettled
		}
		_, err := c.proposeInTurn(func() (iam.Command, error) {
			if cmd := step(c.View, c.Now); cmd != nil {
				return cmd, nil
			}
			return nil, errSettled
		}, nil)
		return err
	})
}

// Settle commits all outstanding follow-up steps on behalf of the store. The leader calls it periodically, because sign-ins expire,
// and a node can crash between a commit and its follow-up steps.
func (n *Node) Settle(ctx context.Context) error {
	return n.Run(ctx, settle.All(n.Store.View(), iam.At(n.Now()), n.TrustedUntil)...)
}

// Run commits steps on behalf of the store.
func (n *Node) Run(ctx context.Context, steps ...settle.Step) error {
	return n.runSteps(steps, func(step settle.Step) error {
		v, now := n.Store.View(), iam.At(n.Now())
		cmd := step(v, now)
		if cmd == nil {
			return errSettled
		}
		result, err := n.Store.Propose(ctx, iam.Envelope{Command: cmd, Actor: v.Store().Account.Root(), Time: now})
		switch {
		case err != nil:
			return Unavailable(err)
		case result.Err != nil:
			return result.Err
		}
		return nil
	})
}

var errSettled = errors.New("nothing is left to do")

// maxStepCommands limits the commands of one step, including those that fail because of concurrent changes.
const maxStepCommands = 1000

// runSteps repeats each step until nothing is left. A rejected step does not prevent the others from running.
func (n *Node) runSteps(steps []settle.Step, commitNext func(settle.Step) error) (first error) {
	for _, step := range steps {
		err := n.runStep(step, commitNext)
		if errors.Is(err, &iam.Error{Code: iam.ServiceUnavailable}) {
			return err
		}
		if !errors.Is(err, errSettled) {
			first = cmp.Or(first, err)
		}
	}
	return first
}

func (n *Node) runStep(step settle.Step, commitNext func(settle.Step) error) error {
	for range maxStepCommands {
		err := commitNext(step)
		if err == nil {
			continue
		}
		if errors.Is(err, errSettled) || errors.Is(err, &iam.Error{Code: iam.ServiceUnavailable}) {
			return err
		}
		if rejection := step.Rejection(n.Store.View(), iam.At(n.Now())); rejection != nil || !isOutdated(err) {
			return cmp.Or(rejection, err)
		}
	}
	return errConflict
}

func isOutdated(err error) bool {
	return errors.Is(err, &iam.Error{Code: iam.NoSuchEntity}) || errors.Is(err, &iam.Error{Code: iam.ConcurrentModification})
}
