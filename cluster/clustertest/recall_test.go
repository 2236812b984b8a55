package clustertest

import (
	"testing"
	"time"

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
