package clustertest

import (
	"testing"
	"time"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/tier"
)

const shortStaleness = 30 * time.Second

func (w *World) shortenStaleness() {
	if _, err := w.Leader().Do(w.t.Context(), iam.PutSettings{Settings: iam.Settings{MaxStaleness: uint32(shortStaleness / time.Second)}}); err != nil {
		w.t.Fatal(err)
	}
	time.Sleep(time.Second)
}

func TestANodeThatIsBehindForMaxStalenessIsStale(t *testing.T) {
	tier.CI(t)
	within(t, 3, nil, func(t *testing.T, w *World) {
		w.shortenStaleness()
		for name, harm := range map[string]func(*Node){"partitioned": w.Isolate, "with a full disk": func(n *Node) { n.FillDisk(fewBytes) }} {
			behind := w.Follower()
			harm(behind)
			time.Sleep(2 * time.Second)
			w.Leader().MustCreate(name[:4])
			time.Sleep(shortStaleness / 2)
			if behind.Stale() != nil {
				t.Errorf("%s, before max_staleness: %v", name, behind.Stale())
			}
			time.Sleep(shortStaleness)
			if behind.Stale() == nil || w.Leader().Stale() != nil {
				t.Errorf("%s, after max_staleness: %v; the leader: %v", name, behind.Stale(), w.Leader().Stale())
			}
			w.Heal()
			behind.FillDisk(plentyOfRoom)
			w.Await("it serves again", 30*time.Second, func() bool { return behind.Stale() == nil })
		}
	})
}

// TestSidecarsOfASilentNodeMayServeForMaxStaleness also after that node is removed, at the leader and at a follower.
func TestSidecarsOfASilentNodeMayServeForMaxStaleness(t *testing.T) {
	tier.CI(t)
	within(t, 3, nil, func(t *testing.T, w *World) {
		far := w.Follower()
		servesUntil := func(n *Node) time.Time {
			return n.Feed().ServesUntil(n.LastUnseenContact(t.Context(), n.Sidecars(t.Context()).Silent))
		}
		if until := servesUntil(w.Leader()); until.After(time.Now()) {
			t.Errorf("all nodes respond, and unknown sidecars serve until %v", until)
		}
		w.Isolate(far)
		earliest := time.Now().Add(iam.DefaultMaxStaleness * time.Second)
		w.shortenStaleness() // the far sidecars do not receive this setting
		time.Sleep(2 * time.Minute)
		for _, n := range w.Others(far) {
			if until := servesUntil(n); until.Before(earliest) || until.After(earliest.Add(30*time.Second)) {
				t.Errorf("%s reports %v, want shortly after %v", n.host, until, earliest)
			}
		}
		if err := w.Change("remove", far); err != nil {
			t.Fatal(err)
		}
		if until := servesUntil(w.Leader()); until.Before(earliest) {
			t.Errorf("after the removal: %v, want %v or later", until, earliest)
		}
	})
}
