package sidecar

import (
	"slices"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// actions collects each caller's first use of an action on each day, and the paths on which it was used.
type actions struct {
	reports[iam.ActionUse]
	summary accessSummary
}

// dailyActions lists the actions that a caller used on one day. It is immutable.
type dailyActions struct {
	day     iam.Day
	actions []string
}

// recordUse records the use of the caller's key and, if counts is set, of the action. counts is false if the action was denied
// or is not what the client is doing. After the first use on a day, this costs a few comparisons.
func (i *inquiry) recordUse(action string, counts bool) {
	day, known := i.now.Day(), i.who.acted.Load()
	if counts && known != nil && known.day == day && slices.Contains(known.actions, action) {
		return // the key's use is already recorded too
	}
	i.authorizer.uses.note(i.who, i.now)
	if counts {
		i.authorizer.actions.recordFirstUse(i.view.View, i.who, known, action, day)
	}
}

// recordFirstUse records a caller's first use of an allowed action on a day. It copies action.
func (l *actions) recordFirstUse(v *state.View, c *caller, known *dailyActions, action string, day iam.Day) {
	action = ownText(action)
	next := &dailyActions{day: day, actions: []string{action}}
	if known != nil && known.day == day {
		next.actions = append(next.actions, known.actions...)
	}
	if !c.acted.CompareAndSwap(known, next) {
		return // lost the race to another request; the action is recorded on its next use
	}
	for _, holder := range c.identity.Holders() {
		holder, _ = v.UseRef(holder)
		l.add(iam.ActionUse{By: holder, Action: action, Day: day})
	}
}

// ActionsUsed removes and returns pending action uses; most is the maximum number. The caller
// must report them to the store.
func (a *Authorizer) ActionsUsed(most int) []iam.ActionUse { return a.actions.take(most) }
