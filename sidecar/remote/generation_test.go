package remote

import (
	"context"
	"errors"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/doorward/doorward/iam/wire"
)

// storeConn is a connection to one generation of a store.
type storeConn struct {
	net.Conn
	epoch     uint64
	recovered time.Time // zero if the store was never recovered
	led       time.Time // when it last had a leader
}

func (c storeConn) Generation() (uint64, bool)       { return c.epoch, !c.recovered.IsZero() }
func (c storeConn) Contests(later net.Conn) bool     { return later.(storeConn).IsContestedBy(c.led) }
func (c storeConn) IsContestedBy(led time.Time) bool { return led.After(c.recovered) }

// connectTo makes each address lead to its store.
func (f *follower) connectTo(stores map[string]storeConn) {
	dial := f.config.Dial
	f.config.Dial = func(ctx context.Context, address string) (_ net.Conn, err error) {
		conn := stores[address]
		conn.Conn, err = dial(ctx, address)
		return conn, err
	}
}

func TestAStoreThatWasRecoveredBesideALeaderIsNotFollowed(t *testing.T) {
	recovered := time.Date(2026, 3, 4, 12, 0, 0, 0, time.UTC)
	before, after := recovered.Add(-time.Hour), recovered.Add(time.Hour)
	for name, row := range map[string]struct {
		epoch          uint64
		confirmed, led time.Time
		isFollowed     bool
	}{
		"the former store had no leader":    {1, before, before, true},
		"a leader confirmed the sidecar":    {1, after, before, false},
		"another node had a leader":         {1, before, after, false},
		"the sidecar has its state from it": {2, after, after, true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newFollower(t, "new")
				f.learn([]string{"former"})
				f.connectTo(map[string]storeConn{"new": {epoch: 2, recovered: recovered, led: after}, "former": {epoch: 1, led: row.led}})
				f.config.Confirmed = func() time.Time { return row.confirmed }
				done := make(chan error)
				go func() { done <- f.Follow(t.Context(), wire.Position{Epoch: row.epoch, Index: 4}, discard) }()
				frame, _ := (<-f.nodes).in.Read()
				_, hasSubscribed := frame.(wire.Subscribe)
				if err := <-done; hasSubscribed != row.isFollowed || strings.Contains(err.Error(), "had a leader") == row.isFollowed {
					t.Errorf("subscribed: %t; %v", hasSubscribed, err)
				}
			})
		})
	}
}

func TestAFeedDoesNotMoveToAnotherGeneration(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFollower(t, "far")
		f.learn([]string{"near"})
		stores := map[string]storeConn{"far": {epoch: 1}, "near": {epoch: 2}}
		f.connectTo(stores)
		f.config.Near = func(conn net.Conn) bool { return epochOf(conn) == 2 }
		n := f.subscribe(t)
		n.say(wire.History{Continues: true})
		synctest.Wait()
		if f.Node() != "far" {
			t.Errorf("moved to %q", f.Node())
		}
		stores["far"] = storeConn{epoch: 2}
		if err := f.Redial(t.Context()); !errors.Is(err, ErrLost) {
			t.Errorf("Redial returns %v, want ErrLost", err)
		}
	})
}
