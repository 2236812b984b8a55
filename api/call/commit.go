package call

import (
	"errors"
	"fmt"
	"slices"

	"github.com/doorward/doorward/api/settle"
	"github.com/doorward/doorward/fsm"
	"github.com/doorward/doorward/iam"
)

// Lead has a call that writes decided on what this node has, if it leads. That is final once a command
// was committed, and is done again on a view that a majority confirms if none was: see [Call.Again].
func (c *Call) Lead() { c.led, c.term = c.Node.Store.Leading(c.Context) }

// Again reports whether the call has to be decided once more, on a view that a majority confirms: when it
// was refused, another leader was elected, or others have changed what it was decided on. Who is refused because
// too many changes wait is not made to wait for a majority.
func (c *Call) Again(err error) bool {
	if c.term == 0 && !c.overtaken(err) || errors.Is(err, errTurns) {
		return false
	}
	c.Caller, c.seen, c.Warnings, c.term, c.until = c.signer, 0, nil, 0, 0
	return true
}

// overtaken reports whether nothing but a change of others stopped the call, and not too often yet.
func (c *Call) overtaken(err error) bool {
	if c.Index != 0 || !errors.Is(err, errChanged) {
		return false
	}
	c.overtook++
	return c.overtook < commitAttempts
}

var (
	errChanged   = errors.New("another request changed the same records")
	errOvertaken = iam.Errorf(iam.ConcurrentModification, "The request was not applied, because %w. Try again.", errChanged)
)

// Propose has a command committed and moves the call to a view that holds it.
func (c *Call) Propose(cmd iam.Command) error {
	if c.plan != nil {
		return c.plan.addFor(c, cmd)
	}
	seen := c.Seen(cmd) // before others change them, also if the command is guarded again
	return c.propose(func() (iam.Command, error) {
		guarded := asGuarded(cmd)
		guarded.Seen = slices.Concat(guarded.Seen, seen)
		return guarded, nil
	}, nil)
}

// ProposeAsSeen is propose for a command that depends on the call's view: look returns it,
// guarded, and is asked again if the view has changed before the command's turn. The second argument has no meaning.
func (c *Call) ProposeAsSeen(look func() (iam.Command, error), _ bool) error {
	return c.propose(look, nil)
}

// propose is ProposeAsSeen for a command that may have been tried on the side already.
func (c *Call) propose(look func() (iam.Command, error), tried *fsm.Rehearsal) error {
	written, err := c.proposeInTurn(look, tried)
	if err != nil {
		return err
	}
	return c.FollowUp(settle.After(c.View, written)...)
}

// proposeInTurn commits one command when it is the account's turn, and returns the changes of its dry run.
func (c *Call) proposeInTurn(look func() (iam.Command, error), tried *fsm.Rehearsal) ([]iam.Change, error) {
	if err := c.auditable(); err != nil {
		return nil, err
	}
	if err := c.Node.turns.take(c.Context, c.Caller.Account); err != nil {
		return nil, Unavailable(fmt.Errorf("%w: too many pending changes: %w", iam.ErrUnchanged, err))
	}
	defer c.Node.turns.give()
	before := c.Node.Store.View()
	result, checked, err := c.commit(look, tried)
	if err != nil {
		return nil, err
	}
	if result.Err != nil {
		return nil, result.Err
	}
	c.Index, c.takes, c.Touched = result.Index, c.takes || checked.takes, c.Touched+result.Count
	c.View = c.Node.Store.View()
	if c.travels = c.carried; c.travels {
		return checked.changes, nil
	}
	if c.before == "" {
		c.before = digest(before)
	}
	c.after = digest(c.View)
	return checked.changes, nil
}

// commitAttempts is how often a command is proposed whose guard does not hold, because
// what it had looked at changed before its turn.
const commitAttempts = 5

// commit has a command committed, looking again at what it depends on if that has
// changed meanwhile.
func (c *Call) commit(look func() (iam.Command, error), tried *fsm.Rehearsal) (result iam.Result, checked verdict, err error) {
	for attempt := range commitAttempts {
		cmd, err := look()
		if err == nil {
			err = c.unmatched()
		}
		if err != nil {
			return result, checked, err
		}
		guarded := asGuarded(cmd)
		if checked, err = c.checkCommand(cmd, tried); err != nil {
			return result, checked, err
		}
		if checked.refused != nil && len(guarded.Seen) > 0 && checked.refused.Code == iam.EntityTemporarilyUnmodifiable {
			return result, checked, errOvertaken
		}
		if checked.refused != nil {
			result, err = c.refused(checked.refused, guarded, attempt)
			return result, checked, err
		}
		guarded.Parts, tried = slices.Concat(guarded.Parts, checked.parts), nil
		if result, err = c.proposed(guarded, attempt); err != nil {
			return result, checked, err
		}
		if len(guarded.Seen) > 0 && result.Err != nil && result.Err.Code == iam.EntityTemporarilyUnmodifiable {
			return result, checked, errOvertaken
		}
		if result.Err == nil || result.Err.Code != iam.ConcurrentModification {
			break
		}
		c.View = c.Node.Store.View()
	}
	return result, checked, nil
}

// refused answers for a command that the log would refuse. It is proposed for the client that asks again and has to hear what it
// was told before: as a command that cannot take effect, because nobody has judged what it would do by then.
func (c *Call) refused(why *iam.Error, cmd iam.Guarded, attempt int) (result iam.Result, err error) {
	if c.Token == "" {
		return iam.Result{Err: why}, nil
	}
	never := c.View.BucketSum(0)
	never[0]++
	cmd.Seen, cmd.Parts = nil, []iam.Part{{Sum: never}}
	if result, err = c.proposed(cmd, attempt); err == nil && result.Err != nil && result.Err.Code == iam.ConcurrentModification {
		result.Err = why
	}
	return result, err
}

// asGuarded returns a command as a guarded one.
func asGuarded(cmd iam.Command) iam.Guarded {
	guarded, is := cmd.(iam.Guarded)
	if !is {
		guarded.Command = cmd
	}
	return guarded
}

// proposed proposes a command with the record of the call.
func (c *Call) proposed(guarded iam.Guarded, attempt int) (iam.Result, error) {
	c.sign(&guarded)
	cmd := iam.Command(guarded)
	if len(guarded.Parts)+len(guarded.Seen) == 0 && guarded.By == (iam.Signer{}) {
		cmd = guarded.Command
	}
	cmd, err := c.Recorded(cmd)
	if err != nil {
		return iam.Result{}, err
	}
	result, err := c.proposeOnce(iam.Envelope{
		Command: cmd, Request: c.requestKey(c.overtook*commitAttempts + attempt), Actor: c.Caller.ARN, Time: c.Now,
	})
	if err != nil {
		return result, Unavailable(err)
	}
	return result, nil
}

// sign has a command take effect only while the key that signed the request may be used. What a call has begun it
// finishes: the first of its commands may have taken that key away.
func (c *Call) sign(cmd *iam.Guarded) {
	if c.Caller.KeyID == "" || c.Index != 0 || c.View.Level() < seenLevel {
		return
	}
	cmd.By.Key = c.Caller.KeyID
	if key := c.Caller.Key; key != nil {
		cmd.By.Secret = key.Created
	}
}

func (c *Call) proposeOnce(e iam.Envelope) (iam.Result, error) {
	if c.term == 0 {
		return c.Node.Store.Propose(c.Context, e)
	}
	result, err := c.Node.Store.ProposeIn(c.Context, c.term, e)
	if !errors.Is(err, iam.ErrOutdated) {
		c.term = 0
	}
	return result, err
}

// Unavailable is what a client is told when the store did not answer: the outcome
// is not known, and asking again is safe with the same client token; or it is known
// that nothing happened, and then the client is told when to ask again.
func Unavailable(err error) error {
	if errors.Is(err, iam.ErrUnchanged) {
		return iam.Errorf(iam.ServiceUnavailable, "The store cannot process the request now: %w. Try again shortly.", err)
	}
	return iam.Errorf(iam.ServiceUnavailable, "The store did not respond in time: %w. Try again.", err)
}

// ProposeSecret proposes a command that carries a fresh secret. A retry makes
// another secret, so it must not pass for the same command.
func (c *Call) ProposeSecret(cmd iam.Command) error {
	c.Token = ""
	return c.Propose(cmd)
}
