package call

import (
	"cmp"
	"maps"
	"slices"

	"github.com/doorward/doorward/api/effect"
	"github.com/doorward/doorward/api/guard"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/fsm"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// checkResult holds the effects of a command and their preconditions.
type verdict struct {
	changes []iam.Change
	effects []effect.Effect
	takes   bool       // it may revoke permissions, or grant some that the next request needs, so the response waits for sidecars
	parts   []iam.Part // if these parts change, the command is checked again
	refused *iam.Error // the error that the state machine will return; nil if the command succeeds
}

// checkCommand dry-runs a command and authorizes its effects with package guard. tried is an existing dry run of the command from the
// call's view, or nil.
func (c *Call) checkCommand(cmd iam.Command, tried *fsm.Rehearsal) (verdict, error) {
	if tried == nil {
		tried = fsm.Rehearse(c.View, c.Now)
		if refused := tried.Do(cmd); refused != nil {
			return verdict{refused: refused}, nil
		}
	}
	in := guard.Input{Request: *c.connectedForGuard(), After: tried.View(), Basis: c.Basis, Expires: c.until, Tags: c.Form.Tags(), S3Keys: c.S3Keys}
	after, effects := in.After, effect.Of(c.View, in.After, tried.Changes())
	allowed, err := guard.Authorize(in, c.unauthorized(effects))
	if err != nil {
		return verdict{}, err
	}
	for _, permission := range allowed.Used {
		c.NoteUse(permission)
	}
	c.until, c.gave, c.others = allowed.Until, gifts(effects, after, c.Now), others(effects, c.Caller.Account)
	v := verdict{takes: len(effects) == 0 || slices.ContainsFunc(effects, follows)} // a command without effects may be a retry after a lost response
	v.changes, v.effects, v.parts = tried.Changes(), effects, Parts(c.View, allowed.Depends)
	if c.until != 0 || slices.ContainsFunc(effects, func(e effect.Effect) bool { return e.What < effect.Key && e.Is != 0 && e.Is != effect.Forever }) {
		v.parts = append(v.parts, partsOf(c.View, tried.Changes())...) // a concurrent change may extend the expiration
	}
	if home := c.Caller.Principal.Account; slices.ContainsFunc(effects, func(e effect.Effect) bool { return e.What == effect.Session && e.Longer() && e.Who.Account != home }) {
		v.parts = append(v.parts, Parts(c.View, []authz.Record{{Table: iam.TableControls, Name: string(home)}})...) // that account may be disabled concurrently
	}
	if !v.takes || c.Basis == guard.FollowUp || !slices.ContainsFunc(effects, func(e effect.Effect) bool { return e.Who.Kind != iam.KindBucket }) {
		return v, nil
	}
	stays, err := in.KeepsAdministrator(after)
	v.parts = append(v.parts, Parts(c.View, stays)...)
	return v, err
}

// effectKey identifies an effect independently of the other effects of its command.
type effectKey struct {
	what             effect.What
	account          iam.AccountID
	kind             iam.Table
	record, name     string
	was, is          iam.Time
	oldText, newText string
}

func keyOfEffect(e *effect.Effect) effectKey {
	table, account, record := state.KeyOf(cmp.Or(e.Record.Is, e.Record.Was))
	if table == iam.TableServiceAccounts { // either of its two records can have the effect
		table = iam.TableAccessKeys
	}
	return effectKey{e.What, account, table, record, e.Name, e.Was, e.Is, e.Old, e.New}
}

// unauthorized omits the effects that the guard has already allowed for a whole plan that spans several log entries.
func (c *Call) unauthorized(effects []effect.Effect) []effect.Effect {
	if c.authorized == nil {
		return effects
	}
	return slices.DeleteFunc(slices.Clone(effects), func(e effect.Effect) bool { return c.authorized[keyOfEffect(&e)] })
}

// needsFence reports whether sidecars must apply an effect before the call returns. Sidecars query the store for unknown credentials,
// so new entities need no wait.
func follows(e effect.Effect) bool {
	switch {
	case e.Who.Kind == iam.KindProfile, e.Born, e.What == effect.SignedIn, e.What == effect.Person:
		return false
	case guard.IsCredential(e.What):
		return e.Shorter() || e.Old != "" && e.New != e.Old
	case e.What == effect.Exists:
		return e.Gone
	}
	return true
}

// preconditionsFor returns the parts of a view that contain the changed records.
func partsOf(v *state.View, changes []iam.Change) []iam.Part {
	in := map[int]bool{}
	for _, c := range changes {
		in[state.BucketOf(c)] = true
	}
	var all []iam.Part
	for _, i := range slices.Sorted(maps.Keys(in)) {
		all = append(all, iam.Part{Bucket: uint16(i), Sum: v.BucketSum(i)})
	}
	return all
}
