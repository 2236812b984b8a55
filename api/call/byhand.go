package call

import (
	"cmp"

	"github.com/doorward/doorward/api/effect"
	"github.com/doorward/doorward/fsm"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// MayByHand refuses a command unless the caller may do each thing that it does by a call about just that. Calls that are about many
// things, whatever these are, ask so before they propose. Tried is a rehearsal of the command from the call's view.
func (c *Call) MayByHand(cmd iam.Command, tried *fsm.Rehearsal) error {
	after := tried.View()
	for _, e := range effect.Of(c.View, after, tried.Changes()) {
		if err := c.needByHand(&e, after); err != nil {
			return err
		}
	}
	_, err := c.judge(cmd, tried)
	return err
}

// needByHand asks for the permissions of which the table of causes says that the call has asked for them.
func (c *Authorization) needByHand(e *effect.Effect, after *state.View) error {
	options, byCall := needed(e)
	if e.What == effect.Place { // as UpdateUser and UpdateGroup ask: on the old ARN, and on the new one
		from := c.targetOf(e, after)
		to := from
		from.ARN, to.ARN = iam.ARN(e.Old), iam.ARN(e.New)
		return cmp.Or(c.Need(options[0], from), c.Need(options[0], to))
	}
	if !byCall {
		return nil
	}
	permission, on := options[0], c.targetOf(e, after)
	switch e.Who.Kind {
	case iam.KindBucket:
		on = Target{ARN: iam.ARN("arn:aws:s3:::" + e.Who.Name)}
		if e.What == effect.Exists || e.Who.Account != c.Caller.Account {
			permission = "doorward:AssignBucket"
		}
	case iam.KindRoot:
		if e.Who.Account != c.Caller.Account {
			on = c.AccountTarget(e.Who.Account)
		}
	case iam.KindServiceAccount:
		if sa, ok := after.ServiceAccount(iam.AccessKeyID(e.Who.Name)); ok && c.isOwn(sa.ParentRef(), after) {
			return c.ForbiddenOn(permission, on)
		}
	case 0:
		switch {
		case e.Name == iam.TableLimits.Noun():
			permission = "doorward:SetLimits"
		case e.Name != "settings":
			permission = "doorward:UpdateAccount"
		}
	}
	if err := c.Reserved(permission); err != nil {
		return err
	}
	return c.Need(permission, on)
}
