package cluster

import (
	"context"
	"sync"
	"time"

	"github.com/doorward/doorward/cluster/feed"
	"github.com/doorward/doorward/iam"
)

// maxDenials is the maximum number of denied requests that another node can query.
const maxDenials = 1000

// denialsTimeout is the timeout for another node's response. It allows for that node waiting on unresponsive sidecars.
const denialsTimeout = 4 * time.Second

// Refusals returns the newest denied requests that account can read, from the sidecars of all nodes, newest
// first and limited to most. It also returns the IDs of the nodes that did not respond.
func (n *feedServer) Refusals(ctx context.Context, account iam.AccountID, most int) (all feed.Refusals, silent []string) {
	ctx, cancel := context.WithTimeout(ctx, denialsTimeout)
	defer cancel()
	var mu sync.Mutex
	var asked sync.WaitGroup
	for _, m := range n.others() {
		asked.Go(func() {
			told, err := n.pool.Refusals(ctx, m.ID, m.Address, account, most)
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				silent = append(silent, m.ID)
			}
			all.Add(told, most)
		})
	}
	own := n.feed.Refusals(ctx, account, most)
	asked.Wait()
	all.Add(own, most)
	all.Sort()
	return all, silent
}
