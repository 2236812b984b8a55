package raft

import (
	"errors"
	"sync/atomic"
	"testing"

	hraft "github.com/hashicorp/raft"

	"github.com/doorward/doorward/internal/wait"
)

// countedLog counts the entries that are read.
type countedLog struct {
	hraft.LogStore
	reads atomic.Int64
}

func (l *countedLog) GetLog(index uint64, entry *hraft.Log) error {
	l.reads.Add(1)
	return l.LogStore.GetLog(index, entry)
}

// The reads are counted in front of the library's cache. After a compaction it is empty, and each of them copies a batch from the disk.
func TestCallsThatWaitForOneEntryReadTheLogOnce(t *testing.T) {
	t.Parallel()
	l := newLedger()
	n := alone(t, t.TempDir(), l)
	n.propose(t, "first")
	counted := &countedLog{LogStore: n.logs}
	n.logs = counted

	for round := range int64(3) {
		before := n.committed()
		proposed := make(chan error)
		func() {
			l.mu.Lock() // the entry is committed, but not applied
			defer l.mu.Unlock()
			go func() {
				_, err := n.Propose(t.Context(), []byte("next"))
				proposed <- err
			}()
			wait.For(t, func() error {
				if n.committed() == before {
					return errors.New("the entry is not committed")
				}
				return nil
			})
			for range 1000 {
				if _, index := n.Leading(); index != before+1 {
					t.Fatalf("a call waits for index %d, want %d", index, before+1)
				}
			}
		}()
		if err := <-proposed; err != nil {
			t.Fatal(err)
		}
		if got := counted.reads.Load(); got != round+1 {
			t.Fatalf("%d reads of the log for %d entries", got, round+1)
		}
	}
}
