package clustertest

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/doorward/doorward/cluster/peer"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/tier"
)

// TestDecisionOfEarlierTermIsRejected has a node lead again after another one has
// made a change that the decision does not know of.
func TestDecisionOfEarlierTermIsRejected(t *testing.T) {
	t.Parallel()
	in(t, 3, nil, func(t *testing.T, w *World) {
		first := w.Leader()
		first.MustCreate("anna")
		_, term := first.Leading(t.Context())
		if term == 0 {
			t.Fatal("the leader does not lead")
		}
		for _, next := range []*Node{w.Others(first)[0], first} {
			w.Await("another leader", time.Minute, func() bool {
				w.Change(peer.Transfer, next) // refused until it has caught up
				return w.Leader() == next
			})
			next.MustCreate("by " + next.host)
		}
		e := iam.Envelope{Command: createUser("dora"), Request: w.load.request(), Actor: iam.FirstAccount.Root(), Time: iam.At(time.Now())}
		if r, err := first.ProposeIn(t.Context(), term, e); !errors.Is(err, iam.ErrOutdated) {
			t.Errorf("%+v, %v", r, err)
		}
	})
}

// TestAnswersOfBeforeAnElectionProveNothing holds back what the others answer a leader until
// there is another one, as a leader meets it whose process was paused.
func TestAnswersOfBeforeAnElectionProveNothing(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	in(t, 3, nil, func(t *testing.T, w *World) {
		unaware := 0
		for round := range 30 {
			former := w.Leader()
			next, name := w.Others(former)[0], fmt.Sprint("new", round)
			go w.Change(peer.Transfer, next)
			time.Sleep(2*latency + time.Duration(round%8)*latency/4) // so that the others have begun, and the leader does not know
			for _, other := range w.Others(former) {
				w.CutOneWay(other, former)
			}
			time.Sleep(50 * time.Millisecond)
			if next.Status().Log.Role == "Leader" && former.Status().Log.Role == "Leader" {
				unaware++
				next.MustCreate(name)
				read := make(chan bool)
				go func() {
					v, err := former.Consistent(t.Context())
					if err != nil {
						t.Error(err)
					}
					_, exists := v.User(iam.FirstAccount, name)
					read <- exists
				}()
				time.Sleep(latency)
				w.Heal()
				if !<-read {
					t.Errorf("round %d: the former leader lacks what its successor has done", round)
				}
			}
			w.Heal()
			time.Sleep(300 * time.Millisecond)
		}
		if unaware < 3 {
			t.Errorf("a former leader was unaware of its successor %d times only", unaware)
		}
	})
}
