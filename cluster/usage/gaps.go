package usage

import (
	"cmp"
	"crypto/rand"
	"errors"
	"slices"

	"github.com/doorward/doorward/iam"
)

// Gap is a period for which some usage may be missing.
type Gap struct {
	From iam.Time `json:"from"`
	To   iam.Time `json:"to"`
}

// maxGaps is the maximum number of gaps of a source. Beyond it, the two oldest become one.
const maxGaps = 100

// addGap replaces Gaps, which copies of the source may share.
func (s *Source) addGap(g Gap) {
	if s.Gaps = unionOf(append(slices.Clone(s.Gaps), g)); len(s.Gaps) > maxGaps {
		s.Gaps[1].From = s.Gaps[0].From
		s.Gaps = s.Gaps[1:]
	}
}

// unionOf returns disjoint gaps that are not empty, oldest first. It reorders its argument.
func unionOf(all []Gap) (union []Gap) {
	slices.SortFunc(all, func(a, b Gap) int { return cmp.Compare(a.From, b.From) })
	for _, g := range all {
		if last := len(union) - 1; last >= 0 && g.From <= union[last].To {
			union[last].To = max(union[last].To, g.To)
		} else if g.From < g.To {
			union = append(union, g)
		}
	}
	return union
}

// Missing returns an update that records a gap of no particular source.
func Missing(g Gap) Update {
	return Update{Source: Source{ID: rand.Text(), Version: 1, Until: g.To, Stopped: true, Gaps: []Gap{g}}}
}

// Retire records which sources belong to no member. That ends the period in which they may have recorded usage without a copy.
func (t *Totals) Retire(members []string, now iam.Time) (err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for id, s := range t.sources {
		if id != t.own && s.Left == 0 && s.Version != 0 && len(members) > 0 && !slices.Contains(members, s.Node) {
			s.Left, s.saved = max(now, s.Until+1), 0
			err = errors.Join(err, t.saveIndexLocked(s))
		}
	}
	return err
}

// Gaps returns the periods within a query for which usage may be missing, oldest first. Responding and silent are the IDs of the
// other members that did and did not respond to the query.
func (t *Totals) Gaps(q iam.UsageOf, responding, silent []string, now iam.Time) []Gap {
	t.mu.Lock()
	defer t.mu.Unlock()
	var all []Gap
	uncopied := slices.Clone(silent)
	for id, s := range t.sources {
		all = append(all, s.Gaps...)
		uncopied = slices.DeleteFunc(uncopied, func(node string) bool { return node == s.Node })
		switch {
		case id == t.own || slices.Contains(responding, s.Node):
		case slices.Contains(silent, s.Node): // it may have restarted beyond a partition
			all = append(all, Gap{s.Until, now})
		case !s.Stopped:
			all = append(all, Gap{s.Until, cmp.Or(s.Left, now)})
		}
	}
	if len(uncopied) > 0 {
		all = append(all, Gap{0, now})
	}
	for i, g := range all {
		all[i] = Gap{max(g.From, q.From.Time()), min(g.To, q.To.Time(), now)}
	}
	return unionOf(all)
}
