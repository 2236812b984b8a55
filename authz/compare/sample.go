package compare

import "github.com/doorward/doorward/authz/policy"

// maxSampled is the maximum number of steps in a search for samples.
const maxSampled = 50_000

// Samples returns strings that match shape, shortest first: one for each combination of patterns that such a string can
// match. It returns false if there may be more combinations. Neither shape nor patterns may contain variables.
func Samples(shape policy.Pattern, patterns []policy.Pattern) (texts []string, complete bool) {
	exprs := make([]expr, 0, 1+len(patterns))
	for _, p := range append([]policy.Pattern{shape}, patterns...) {
		exprs = append(exprs, expr{items: symbols{}.items(p, 0, false)})
	}
	complete = newMachine(exprs).explore(&budget{left: maxSampled}, func(text string, _ []bool) { texts = append(texts, text) })
	return texts, complete
}
