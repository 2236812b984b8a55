package feed

import (
	"context"
	"time"

	"github.com/doorward/doorward/iam"
)

// relistInterval is how often a waiting fence lists the followers again. Only the list shows an acknowledgment on a connection that has closed.
const relistInterval = 250 * time.Millisecond

// Fence waits until every follower that is connected and serves has applied index, or until
// ctx is done, and returns them all: those whose Index is lower have not, and serve
// until Proved and the store's max staleness. Those that left are among them and not
// waited for.
func (f *Feed) Fence(ctx context.Context, index iam.Index) []Follower {
	for ctx.Err() == nil { // others can connect during the wait
		behind := f.followers.listBehind(index)
		if len(behind) == 0 {
			break
		}
		round, cancel := context.WithTimeout(ctx, relistInterval)
		for _, key := range behind {
			f.followers.await(round, key, index)
		}
		cancel()
	}
	all := f.Followers()
	for i := 0; index != 0 && i < len(all); i++ {
		all[i].Status = iam.SidecarStatus{} // every revocation would transfer it between the nodes
	}
	return all
}

// listBehind returns the connected instances that serve, and have not applied an index.
func (g *followers) listBehind(index iam.Index) (behind []instanceKey) {
	for _, f := range g.list() {
		if f.Serves && f.Left.IsZero() && f.Index < index {
			behind = append(behind, f.key())
		}
	}
	return behind
}

// await waits until an instance has applied an index or has left, or until ctx is done.
func (g *followers) await(ctx context.Context, key instanceKey, index iam.Index) {
	for {
		changed, isBehind := g.watch(key, index)
		if !isBehind {
			return
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}

// watch reports whether an instance is connected and behind an index. If so, the channel is closed when any follower advances or leaves.
func (g *followers) watch(key instanceKey, index iam.Index) (changed <-chan struct{}, isBehind bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, m := range g.connections[key] {
		if m.Index >= index {
			return nil, false
		}
		isBehind = isBehind || m.Serves
	}
	if isBehind && g.changed == nil {
		g.changed = make(chan struct{})
	}
	return g.changed, isBehind
}
