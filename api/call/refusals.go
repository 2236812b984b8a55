package call

import (
	"context"
	"sync"
	"time"

	"github.com/doorward/doorward/api/nodeapi"
	"github.com/doorward/doorward/iam"
)

// denialCache caches each account's denied requests for a second, because every caller can list its own. Accounts do not block each
// other.
type denialCache struct {
	mu sync.Mutex
	of map[iam.AccountID]*accountDenials
}

type accountDenials struct {
	mu  sync.Mutex
	at  time.Time
	all nodeapi.Refusals
}

const (
	denialCacheTTL = time.Second
	// maxCachedAccounts is the capacity of the cache. One more account clears it.
	maxCachedAccounts = 64
	// maxDenials is more than all sidecars retain for one account.
	maxDenials = 100_000
)

func (k *denialCache) account(id iam.AccountID) *accountDenials {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.of[id] == nil {
		if len(k.of)%maxCachedAccounts == 0 {
			k.of = make(map[iam.AccountID]*accountDenials, maxCachedAccounts)
		}
		k.of[id] = new(accountDenials)
	}
	return k.of[id]
}

// RecentDenials returns the requests of an account that sidecars recently denied. The result is at most a second old. It is shared,
// and must not be modified.
func (n *Node) RecentDenials(ctx context.Context, account iam.AccountID) nodeapi.Refusals {
	k := n.denials.account(account)
	k.mu.Lock()
	defer k.mu.Unlock()
	if now := n.Now(); k.at.IsZero() || now.Sub(k.at).Abs() > denialCacheTTL {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), n.Timeout)
		defer cancel()
		k.all, k.at = n.Sidecars.Refusals(ctx, account, maxDenials), now
	}
	return k.all
}
