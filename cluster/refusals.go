package cluster

import (
	"context"
	"time"

	"github.com/doorward/doorward/cluster/feed"
	"github.com/doorward/doorward/cluster/peer"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/raft"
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
	var responses peer.Responses[feed.Refusals]
	SideBySide(func() { all.Add(n.feed.Refusals(ctx, account, most), most) }, func() {
		responses = peer.QueryAll(ctx, n.others(), denialsTimeout, func(ctx context.Context, m raft.Member) (feed.Refusals, error) {
			return n.pool.Refusals(ctx, m.ID, m.Address, account, most)
		})
	})
	for _, theirs := range responses.Values() {
		all.Add(theirs, most)
	}
	all.Sort()
	return all, responses.Failed()
}
