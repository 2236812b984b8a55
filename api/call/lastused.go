package call

import (
	"context"
	"sync"
	"time"

	"github.com/doorward/doorward/api/nodeapi"
	"github.com/doorward/doorward/iam"
)

// useCache caches the nodes' last-used data for a minute, because clients query it role by role.
type useCache struct {
	mu   sync.Mutex
	at   time.Time
	uses nodeapi.LastUses
}

const useCacheTTL = time.Minute

// LastUses returns the last-used data of all nodes for an account. The data of other nodes is at most a minute old; this node's is
// current.
func (n *Node) LastUses(ctx context.Context, account iam.AccountID) nodeapi.LastUses {
	k := &n.uses
	k.mu.Lock()
	defer k.mu.Unlock()
	if now := n.Now(); k.uses.Of == nil || now.Sub(k.at).Abs() > useCacheTTL {
		k.uses, k.at = n.Activity.Known(context.WithoutCancel(ctx)), now
	}
	return k.uses.For(account)
}
