package call

import (
	"cmp"
	"maps"
	"slices"

	"github.com/doorward/doorward/api/effect"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/fsm"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// verdict is what a command would do, and on what that depends.
type verdict struct {
	takes   bool       // it may take authority away, or give some that the next request needs: sidecars follow first
	parts   []iam.Part // that have to stay as they are, or the command is judged again
	refused *iam.Error // what the log will answer; nil: the command takes effect
}

// judge works a command out on the side and refuses it if the caller may not do what it does, whatever the call is called.
// Tried is a rehearsal of the command from the call's view, nil if there is none yet.
func (c *Call) judge(cmd iam.Command, tried *fsm.Rehearsal) (verdict, error) {
	if tried == nil {
		tried = fsm.Rehearse(c.View, c.Now)
		if refused := tried.Do(cmd); refused != nil {
			return verdict{refused: refused}, nil
		}
	}
	after := tried.View()
	effects := effect.Of(c.View, after, tried.Changes())
	deeds := c.deeds(cmd, effects, after)
	if err := cmp.Or(c.mayCause(deeds, after), c.keepEnds(deeds, after)); err != nil {
		return verdict{}, err
	}
	c.gave, c.others = gifts(effects, after, c.Now), others(effects, c.Caller.Account)
	v := verdict{takes: len(effects) == 0 || slices.ContainsFunc(effects, follows)} // a change may be repeated because its first answer was lost
	if c.until != 0 || slices.ContainsFunc(effects, func(e effect.Effect) bool { return e.What < effect.Key && e.Is != 0 && e.Is != effect.Forever }) {
		v.parts = partsOf(c.View, tried.Changes()) // others may have had it for longer by then
	}
	if home := c.Caller.Principal.Account; slices.ContainsFunc(effects, func(e effect.Effect) bool { return e.What == effect.Session && e.Longer() && e.Who.Account != home }) {
		v.parts = append(v.parts, Parts(c.View, []authz.Record{{Table: iam.TableControls, Name: string(home)}})...) // which may be disabled
	}
	if !v.takes || !slices.ContainsFunc(effects, func(e effect.Effect) bool { return e.Who.Kind != iam.KindBucket }) {
		return v, nil
	}
	stays, err := c.staying(after)
	v.parts = append(v.parts, Parts(c.View, stays)...)
	return v, err
}

// follows reports whether sidecars have to know of an effect before the call is answered. They ask for what they do not know, so
// that nobody waits for what is new.
func follows(e effect.Effect) bool {
	switch {
	case e.Who.Kind == iam.KindProfile, e.Born:
		return false
	case credential(e.What):
		return e.Shorter() || e.Old != "" && e.New != e.Old
	case e.What == effect.Exists:
		return e.Gone
	}
	return true
}

// partsOf are the parts of a view in which changes are.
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
