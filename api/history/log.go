package history

import (
	"cmp"
	"context"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// FormatChange returns the log attributes of a change in any account, as `doorward history` shows it to the operator.
func FormatChange(n *call.Node, e *iam.HistoryEntry) []any {
	c := &call.Call{}
	c.Context, c.Node, c.View = context.Background(), n, n.Store.View()
	operator := c.View.Store().Account
	c.Caller.Identity = &authz.Identity{Principal: authz.Principal{Account: operator}}
	c.Caller.Account = cmp.Or(findAccount(e), e.Actor.Account(), operator)
	s := viewer{Call: c}
	x := describe(e)
	effects, more := s.effectsOf(s.withUnrecordedBuckets(withoutDerived(e), x.Action == "Undo", !s.createsAnyBucket(e)))
	var lines []string
	for _, effect := range effects {
		lines = append(lines, effect.Lines()...)
	}
	action := cmp.Or(x.Action, "automatic")
	return []any{"change", x.ID, "changed_at", x.Time, "account", c.Caller.Account, "caller", x.Caller, "call", action, "effects", lines, "more_effects", more}
}

// findAccount returns the account of the changed records, or "" if they belong to the store.
func findAccount(e *iam.HistoryEntry) iam.AccountID {
	for i := range e.Changed {
		if account := cmp.Or(state.AccountOf(&e.Changed[i].Is), state.AccountOf(&e.Changed[i].Was)); account != "" {
			return account
		}
	}
	return ""
}
