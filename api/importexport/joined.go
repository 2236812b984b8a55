package importexport

import (
	"slices"

	"github.com/doorward/doorward/api/effect"
	"github.com/doorward/doorward/api/entity"
	"github.com/doorward/doorward/api/portable"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/compare"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/fsm"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// isForeign reports whether a set of files changes an identity that it has neither created nor adopted.
// The set can add to such an identity, but cannot remove anything from it.
func (w *plannedItem) isForeign() bool { return w.i.Files() && w.whole == nil && !w.owned() }

// checkAdditive rejects a change that would remove anything from a foreign identity.
func (w *plannedItem) checkAdditive(detail string, c iam.Command) {
	if w.err != nil || !w.isForeign() {
		return
	}
	before := w.trial.View()
	side := fsm.Rehearse(before, w.Now)
	if side.Do(c) != nil {
		return // the item is rejected with that error later
	}
	if slices.ContainsFunc(effect.Diff(before, side.View(), side.Changes()), func(e effect.Effect) bool { return !w.isAdditive(&e, side.View()) }) {
		kind, name := w.item.Kind, w.item.Name
		owner, flags := w.i.Source, "--adopt"
		if portable.SetOf(owner) == "" {
			owner, flags = "an apply without a set", "--set NAME --adopt"
		}
		w.err = iam.Errorf(iam.EntityAlreadyExists,
			"The %s %s was not created by %s, which can only add to it and cannot make this change: %s. To let the files change it, adopt it: %s '%s/%s'.",
			kind, name, owner, detail, flags, kind, name)
	}
}

// isAdditive reports whether an effect is certain to remove nothing. after is the view with the effect applied.
func (w *plannedItem) isAdditive(e *effect.Effect, after *state.View) bool {
	if e.Shortens() {
		return false
	}
	switch e.Aspect {
	case effect.Enabled, effect.Version:
		return true
	case effect.Key, effect.ServiceAccount:
		return e.OldValue == ""
	case effect.Tag:
		return e.OldExpiry == 0
	case effect.Attached:
		p, ok := after.Policy(iam.ARN(e.Name))
		return ok && !hasDeny(p.DefaultDocument())
	case effect.Member:
		g, err := entity.Lookup(w.Call, iam.KindGroup, e.Name)
		return err == nil && !slices.ContainsFunc(entity.PoliciesOfGroup(w.Call, g), func(p authz.Policy) bool { return hasDeny(p.Document) })
	case effect.SSOMapping: // a new claim suspends the users who lack it
		return w.addsNoClaim(iam.ARN(e.NewValue), after) && w.isAdditive(&effect.Effect{Aspect: effect.Member, Name: e.Subject.Name}, after)
	case effect.Inline, effect.Document:
		return e.OldValue == "" && !hasDeny(e.NewValue) || e.OldValue != "" && allowsAllOf(policy.Identity, e.OldValue, e.NewValue)
	case effect.Trust:
		return allowsAllOf(policy.Trust, e.OldValue, e.NewValue)
	case effect.Details, effect.POSIX, effect.SessionDuration:
		return preservesDetails(e.Subject, w.trial.View(), after)
	}
	return false
}

// preservesDetails reports whether a user had no POSIX IDs before, or a role's maximum session duration did not decrease.
func preservesDetails(who iam.Ref, before, after *state.View) bool {
	if who.Kind == iam.KindUser {
		u, ok := before.User(who.Account, who.Name)
		return ok && u.POSIX == nil
	}
	was, ok := before.Role(who.Account, who.Name)
	is, still := after.Role(who.Account, who.Name)
	return who.Kind == iam.KindRole && ok && still && is.MaxSession >= was.MaxSession
}

// hasDeny reports whether a policy can reduce the permissions of its holder.
func hasDeny(document string) bool {
	return policy.ParseStored([]byte(document), policy.Identity).Denies()
}

// allowsAllOf reports whether the new policy is certain to allow everything that the old policy allows,
// regardless of other policies.
func allowsAllOf(kind policy.Kind, old, new string) bool {
	verdict := compare.Compare(policy.ParseStored([]byte(old), kind), policy.ParseStored([]byte(new), kind)).Verdict
	return verdict == compare.Equal || verdict == compare.Wider
}
