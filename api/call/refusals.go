package call

import (
	"context"
	"sync"
	"time"

	"github.com/doorward/doorward/api/backend"
	"github.com/doorward/doorward/iam"
)

// denialCache caches each account's denied requests for a second, because every caller can list its own. Accounts do not block each
// other.
type knownRefusals struct {
	mu sync.Mutex
	of map[iam.AccountID]*refusalsOf
}

type refusalsOf struct {
	mu  sync.Mutex
	at  time.Time
	all backend.Refusals
}

const (
	keepRefusals = time.Second
	// maxCachedAccounts is the capacity of the cache. One more account clears it.
	keepAccounts = 64
	// maxDenials is more than all sidecars retain for one account.
	mostRefusals = 100_000
)

func (k *knownRefusals) account(id iam.AccountID) *refusalsOf {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.of[id] == nil {
		if len(k.of)%keepAccounts == 0 {
			k.of = make(map[iam.AccountID]*refusalsOf, keepAccounts)
		}
		k.of[id] = new(refusalsOf)
	}
	return k.of[id]
}

// RecentDenials returns the requests of an account that sidecars recently denied. The result is at most a second old. It is shared,
// and must not be modified.
func (n *Node) Refusals(ctx context.Context, account iam.AccountID) backend.Refusals {
	k := n.refusals.account(account)
	k.mu.Lock()
	defer k.mu.Unlock()
	if now := n.Now(); k.at.IsZero() || now.Sub(k.at).Abs() > keepRefusals {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), n.Timeout)
		defer cancel()
		k.all, k.at = n.Sidecars.Refusals(ctx, account, mostRefusals), now
	}
	return k.all
}
