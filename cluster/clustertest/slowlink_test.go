package clustertest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/cluster"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/tier"
)

// createLargeUsers adds size bytes to the log and to the state, in count entries.
func createLargeUsers(n *Node, count, size int) {
	for i := range count {
		c := createUser(fmt.Sprint("large", i)).(iam.CreateUser)
		c.User.Inline = []iam.InlinePolicy{{Name: "p", Document: strings.Repeat(" ", size/count) + "{}"}}
		r, err := n.Do(n.world.t.Context(), c)
		n.must(err)
		n.must(refusal(r))
	}
}

func TestANodeCatchesUpOverASlowLink(t *testing.T) {
	tier.CI(t)
	within(t, 3, func(c *cluster.Config) { ownTLS(c); c.Raft.LogSegment = 16 << 20 }, func(t *testing.T, w *World) {
		leader, slow := w.Leader(), w.Follower()
		slow.Stop()
		createLargeUsers(leader, 100, 2_000_000)
		w.net.LimitRate(slow.host, Megabit)
		w.net.Delay(leader.host, slow.host, distance)
		slow.Restart()
		goal := leader.View().Index()
		w.Await("the node catches up", time.Minute, func() bool { return slow.View().Index() >= goal })
	})
}
