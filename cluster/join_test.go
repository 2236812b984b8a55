package cluster

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/cluster/peer"
	"github.com/doorward/doorward/internal/tier"
)

func TestAJoinSurvivesTheTimeoutOfAnotherRequest(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	w := newTown(t)
	w.cluster(1)
	leader, joiner := w.nodes[0], start(t, w.config(1))
	leader.changing <- struct{}{} // all changes of the membership now wait
	joined := make(chan error, 1)
	go func() { joined <- joiner.Join(t.Context(), []string{leader.Address()}) }()
	w.until("the node has met the leader", func() bool { return joiner.clusterID() != "" })

	ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
	defer cancel()
	if err := joiner.pool.Change(ctx, leader.ID(), leader.Address(), peer.Change{Op: peer.Announce}); err == nil {
		t.Error("the other request has not timed out")
	}
	<-leader.changing
	if err := <-joined; err != nil {
		t.Fatal(err)
	}
	if members, _ := leader.raft.Configuration(); len(members) != 2 {
		t.Errorf("the members are %v", members)
	}
}

// The next address of the list would otherwise never be tried.
func TestAJoinStopsAskingAMemberThatIsGone(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	w := newTown(t)
	joiner := start(t, w.config(0))
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	err := joiner.requestJoin(ctx, "gone", w.newAddress(), peer.Change{Op: peer.Join})
	if !errors.Is(err, peer.ErrUnreachable) || ctx.Err() != nil {
		t.Errorf("the request ends with %v, and its context with %v", err, ctx.Err())
	}
}

func TestAJoinNamesTheAddressThatTheLeaderCannotReach(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	w := newTown(t)
	w.cluster(1)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	c := w.config(1)
	c.Advertise = w.newAddress()
	c.Timeout = time.Second
	c.Logger = slog.New(slog.NewTextHandler(io.Discard, &slog.HandlerOptions{Level: slog.LevelError, ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == "address" && a.Value.String() == c.Advertise {
			cancel()
		}
		return a
	}}))
	err := start(t, c).Join(ctx, []string{w.nodes[0].Address()})
	if !errors.Is(err, context.Canceled) || !strings.Contains(err.Error(), "reach this node at "+c.Advertise) {
		t.Errorf("the join must log its address while it waits, and repeat it in the error: %v", err)
	}
}
