package call

import (
	"strings"

	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/internal/cache"
)

// documentBytes is the maximum memory of a node's parsed policies.
const documentBytes = 32 << 20

var documentSeed = cache.NewSeed()

// Document parses a stored policy, or returns it from the cache.
func (n *Node) Document(kind policy.Kind, source string) *policy.Document {
	hash := documentSeed.Hash(source) + uint64(kind) // so one text never has the same hash for two kinds
	if d, ok := n.documents.Get(hash, source); ok {
		return d
	}
	// The source can be a part of a large request, which the cache must not retain.
	return n.documents.Add(hash, strings.Clone(source), func(text string) *policy.Document { return policy.ParseStored([]byte(text), kind) })
}
