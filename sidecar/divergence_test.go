package sidecar

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/wire"
)

// lossySource drops the changes of every delta. Each snapshot waits for a value from snapshots.
type lossySource struct {
	Source
	snapshots chan struct{}
}

func (s lossySource) Follow(ctx context.Context, from wire.Position, sink func(wire.Frame) error) error {
	return s.Source.Follow(ctx, from, func(frame wire.Frame) error {
		switch f := frame.(type) {
		case wire.Delta:
			f.Changes = nil
			return sink(f)
		case wire.SnapshotEnd:
			<-s.snapshots
		}
		return sink(frame)
	})
}

func TestASidecarThatDivergesReportsItAndLoadsASnapshot(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		k := newKept(t)
		source := lossySource{k.store, make(chan struct{}, 1)}
		defer close(source.snapshots)
		source.snapshots <- struct{}{}
		var divergedAt atomic.Uint64
		a, _ := k.startWithSource(source, func(c *Config) {
			c.Events.Diverged = func(index iam.Index) { divergedAt.Store(uint64(index)) }
		})
		k.caughtUp(a)
		verified := a.Status().Index

		k.store.Write(iam.Change{Delete: &iam.Deletion{Table: iam.TableAccessKeys, Name: "AKIAALICE"}})
		synctest.Wait()
		if iam.Index(divergedAt.Load()) != verified || a.Status().Index != verified {
			t.Errorf("reported a divergence at index %d and serves index %d, want %d", divergedAt.Load(), a.Status().Index, verified)
		}
		k.want(k.ask(a, cred("AKIAALICE"), "GET", "/bucket/x"), "") // as during an outage
		k.pass(time.Hour)
		if _, err := a.replica.Newest(t.Context()); err != nil {
			t.Fatal(err)
		}
		k.want(k.ask(a, cred("AKIAALICE"), "GET", "/bucket/x"), iam.ServiceUnavailable)

		source.snapshots <- struct{}{}
		k.caughtUp(a)
		k.want(k.ask(a, cred("AKIAALICE"), "GET", "/bucket/x"), sigv4.InvalidAccessKeyID)
	})
}
