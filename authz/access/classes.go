package access

import (
	"github.com/doorward/doorward/authz/compare"
	"github.com/doorward/doorward/authz/policy"
)

// Classes returns one text for each class of texts that begin with prefix and that the patterns distinguish. If longer is set, the
// prefix itself is not such a text. It returns false if there may be more classes. The patterns must not contain variables.
func Classes(prefix string, longer bool, patterns []policy.Pattern) (texts []string, complete bool) {
	var distinguishing []policy.Pattern
	for _, pattern := range patterns {
		if pattern = joinLiterals(pattern); isDistinguishing(pattern, prefix) {
			distinguishing = append(distinguishing, pattern)
		}
	}
	if texts, ok := samplePrefixes(prefix, distinguishing); ok {
		return texts, true
	}
	shape := policy.Pattern{{Kind: policy.Literal, Text: prefix}}
	if longer {
		shape = append(shape, policy.Part{Kind: policy.One})
	}
	return compare.Samples(append(shape, policy.Part{Kind: policy.Any}), distinguishing)
}
