package mesh

import (
	"cmp"
	"slices"

	"github.com/doorward/doorward/iam"
)

// Span is a period of time.
type Span struct {
	From iam.Time `json:"from"`
	To   iam.Time `json:"to"`
}

// Spans are disjoint periods, oldest first. They are never modified.
type Spans []Span

// maxSpans is the number of periods retained. They must fit into a handshake.
const maxSpans = 16

// Covers reports whether a period began before t and ended after it.
func (s Spans) Covers(t iam.Time) bool {
	return slices.ContainsFunc(s, func(one Span) bool { return one.From < t && t < one.To })
}

// Merge returns the union with other periods, without the oldest if there are too many.
func (s Spans) Merge(others ...Span) (union Spans) {
	all := slices.Concat(s, others)
	slices.SortFunc(all, func(a, b Span) int { return cmp.Compare(a.From, b.From) })
	for _, one := range all {
		if last := len(union) - 1; last >= 0 && one.From <= union[last].To {
			union[last].To = max(union[last].To, one.To)
		} else {
			union = append(union, one)
		}
	}
	return union[max(0, len(union)-maxSpans):]
}
