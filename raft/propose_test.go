package raft

import "testing"

// TestAnEntryFillsWhileAnotherIsInFlight proposes commands one by one while an entry is on
// its way, and then more than fit into one.
func TestAnEntryFillsWhileAnotherIsInFlight(t *testing.T) {
	t.Parallel()
	cfg := DefaultConfig()
	cfg.BatchCommands = 4
	q := newQueue(cfg)
	propose := func(n int) {
		for range n {
			q.add(newWave(0, [][]byte{[]byte("command")}))
		}
	}
	take := func(want int) []*proposal {
		t.Helper()
		batch := q.take(1)
		if len(batch) != want {
			t.Fatalf("an entry of %d commands, want %d", len(batch), want)
		}
		return batch
	}
	propose(1)
	lone := take(1)
	propose(3)
	take(0)
	propose(2)
	full := take(4)
	take(0)
	q.forget(lone)
	take(0)
	<-q.filled
	q.forget(full)
	if len(q.filled) != 1 {
		t.Error("nobody is told that the entry is no longer in flight")
	}
	take(1)
}
