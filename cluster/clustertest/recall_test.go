package clustertest

import (
	"bytes"
	"log/slog"
	"sync/atomic"
	"testing"
	"time"

	"github.com/doorward/doorward/cluster"
	"github.com/doorward/doorward/iam"
)

func TestARolledBackNodeWaitsForASlowPeer(t *testing.T) {
	within(t, 3, nil, func(t *testing.T, w *World) {
		intact := w.Leader()
		rolledBack, late := w.Others(intact)[0], w.Others(intact)[1]
		rolledBack.Stop()
		disk := rolledBack.Copy()
		rolledBack.Restart()
		late.Stop()
		time.Sleep(noticed)
		intact.MustCreate("acknowledged")
		time.Sleep(noticed)
		rolledBack.Stop()
		rolledBack.PutBack(disk)
		time.Sleep(noticed)

		w.Cut(intact, late)
		w.net.Delay(intact.host, rolledBack.host, 400*time.Millisecond)
		late.Restart()
		rolledBack.start()
		time.Sleep(5 * time.Second)
		w.net.Delay(intact.host, rolledBack.host, 0)
		w.Heal()
		time.Sleep(noticed)
		if _, exists := late.View().User(iam.FirstAccount, "acknowledged"); !exists {
			t.Error("an acknowledged change is lost")
		}
	})
}

func TestAPeerThatIsDownDoesNotDelayAnElection(t *testing.T) {
	for name, isSilent := range map[string]bool{"its port is closed": false, "its host is off": true} {
		t.Run(name, func(t *testing.T) {
			within(t, 3, nil, func(t *testing.T, w *World) {
				for _, n := range w.nodes {
					n.Stop()
				}
				if isSilent {
					w.Isolate(w.Node(2))
				}
				w.Node(0).Restart()
				w.Node(1).Restart()
				term := max(w.Node(0).Status().Log.Term, w.Node(1).Status().Log.Term)
				// In simulated time, and less than the wait for a slow peer. A term begins only after both nodes' pre-votes.
				w.Await("an election begins", 1900*time.Millisecond, func() bool { return w.Node(0).Status().Log.Term > term })
				w.Leader().MustCreate("afterwards")
			})
		})
	}
}

// rollbackCounter is a log that counts the reports of a rolled-back disk.
type rollbackCounter struct{ atomic.Int32 }

func (c *rollbackCounter) Write(line []byte) (int, error) {
	if bytes.Contains(line, []byte("was rolled back to an older copy")) {
		c.Add(1)
	}
	return len(line), nil
}

func TestOnlyARolledBackDiskIsLogged(t *testing.T) {
	var reports rollbackCounter
	tune := func(c *cluster.Config) {
		c.Logger = slog.New(slog.NewTextHandler(&reports, nil))
		c.ReconcileEvery, c.MeetEvery = 50*time.Millisecond, 50*time.Millisecond
	}
	within(t, 3, tune, func(t *testing.T, w *World) {
		leader := w.Leader()
		restarted, slow := w.Others(leader)[0], w.Others(leader)[1]
		restarted.Stop()
		disk := restarted.Copy()
		leader.MustCreate("missed")
		w.net.Delay(restarted.host, slow.host, 200*time.Millisecond) // the node catches up before this peer responds
		restarted.start()
		time.Sleep(noticed)
		if reports.Load() != 0 {
			t.Error("an orderly restart is logged as a rollback")
		}

		w.net.Delay(restarted.host, slow.host, 0)
		restarted.Stop()
		restarted.PutBack(disk)
		w.Cut(restarted, leader)
		restarted.start()
		time.Sleep(noticed)
		if reports.Load() == 0 {
			t.Error("a rollback is not logged")
		}
	})
}
