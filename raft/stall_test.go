package raft

import (
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestAWriteOfTheStateMachineStallsUnlessItComputes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := &Node{cfg: DefaultConfig(), log: slog.New(slog.DiscardHandler), disk: newDisk(nil, nil, nil), changes: newNotifier()}
		go n.watchStalls(t.Context())
		want := func(isStalled bool, after time.Duration) {
			t.Helper()
			time.Sleep(after)
			if n.isStalled() != isStalled {
				t.Errorf("stalled: %t", !isStalled)
			}
		}
		var isComputing atomic.Bool
		n.TimeWrite("history", func() {
			isComputing.Store(true)
			want(false, time.Minute)
			isComputing.Store(false)
			want(false, n.cfg.StallLimit/2)
			want(true, n.cfg.StallLimit)
		}, isComputing.Load)
		want(false, time.Second)
	})
}

func TestTheAverageHasOnlyTheAppendsOfTheLastMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := &Node{disk: newDisk(nil, nil, nil)}
		for i, step := range []struct {
			op          DiskOp
			takes, want time.Duration
		}{
			{OpAppend, 3 * time.Second, 3 * time.Second},
			{OpSnapshotWrite, 40 * time.Second, 3 * time.Second},
			{OpAppend, time.Second, 2 * time.Second},
			{OpSnapshotWrite, 40 * time.Second, time.Second},
			{OpSnapshotWrite, 40 * time.Second, 0},
		} {
			_ = n.disk.timed(step.op, func() error {
				time.Sleep(step.takes)
				return nil
			})
			if got := n.AverageAppend(); got != step.want {
				t.Errorf("after step %d: %v, want %v", i, got, step.want)
			}
		}
	})
}
