package feed

import (
	"fmt"
	"reflect"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"github.com/doorward/doorward/iam"
)

func drawFollower(t *rapid.T) Follower {
	return Follower{
		Name:      rapid.SampledFrom([]string{"a", "b", "c"}).Draw(t, "name"),
		Instance:  rapid.Uint64Range(0, 2).Draw(t, "instance"),
		Enrolment: rapid.SampledFrom([]string{"", "e1", "e2"}).Draw(t, "enrolment"),
		Address:   rapid.SampledFrom([]string{"127.0.0.1:1", "10.0.0.1:1", "10.0.0.2:1"}).Draw(t, "address"),
		Index:     iam.Index(rapid.Uint64Range(0, 2).Draw(t, "index")),
		Since:     rapid.SampledFrom([]time.Time{noon, noon.Add(time.Hour)}).Draw(t, "since"),
		Left:      rapid.SampledFrom([]time.Time{{}, noon.Add(time.Minute), noon.Add(2 * time.Hour)}).Draw(t, "left"),
		Rejected:  rapid.Bool().Draw(t, "rejected"),
	}
}

func TestLatestAgreesWithComparingAllPairs(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		all := rapid.SliceOfN(rapid.Custom(drawFollower), 8, 30).Draw(t, "followers")
		got := Latest(all) // also sorts all
		var want []Follower
		for _, f := range all {
			isListed := slices.ContainsFunc(want, func(other Follower) bool {
				return f.Name == other.Name && f.Instance == other.Instance && (f.Instance != 0 || f.Enrolment == other.Enrolment)
			})
			if !isListed && !slices.ContainsFunc(all, f.replacedBy) {
				want = append(want, f)
			}
		}
		if !reflect.DeepEqual(got, want) {
			t.Errorf("got %+v, want %+v", got, want)
		}
	})
}

// A comparison of all pairs would not finish.
func TestLatestListsAVeryLargeFleet(t *testing.T) {
	const size = 100_000
	all := make([]Follower, 0, 2*size)
	for i := range uint64(size) {
		all = append(all, Follower{Name: "shared certificate", Instance: i + 1}, Follower{Name: fmt.Sprint("left-", i), Left: noon})
	}
	if got := len(Latest(all)); got != 2*size {
		t.Errorf("%d followers are listed, want %d", got, 2*size)
	}
}

// startFence returns a function that reports whether the fence has ended.
func (w *world) startFence(t *testing.T, index iam.Index) (hasEnded func() bool) {
	result := make(chan []Follower, 1)
	go func() { result <- w.Fence(t.Context(), index) }()
	return func() bool {
		synctest.Wait()
		return len(result) > 0
	}
}

func TestAFenceDoesNotListTheFleetForEachAcknowledgment(t *testing.T) {
	const size = 200
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 0)
		var fleet []*follower
		for i := range size {
			fleet = append(fleet, w.followers.join(Follower{Name: fmt.Sprintf("s%03d", i), Instance: 1, Serves: true}))
		}
		var index iam.Index
		allocations := testing.AllocsPerRun(1, func() {
			index++
			hasEnded := w.startFence(t, index)
			for _, m := range fleet {
				if hasEnded() {
					t.Fatalf("the fence did not wait for %s", m.Name)
				}
				w.followers.reached(m, index)
			}
			if !hasEnded() {
				t.Fatal("the fence waits although all have the index")
			}
		})
		if allocations > 3*size {
			t.Errorf("%v allocations for %d acknowledgments", allocations, size)
		}
	})
}

func TestAFenceFollowsTheConnectionsOfASidecar(t *testing.T) {
	sidecar := Follower{Name: "s", Instance: 1, Serves: true}
	for name, row := range map[string]struct {
		event   func(g *followers, first *follower)
		wantEnd bool
	}{
		"it leaves":                      {func(g *followers, first *follower) { g.leave(first) }, true},
		"it reports an older index":      {func(g *followers, first *follower) { g.reached(first, 1) }, false},
		"it reports on a new connection": {func(g *followers, _ *follower) { g.reached(g.join(sidecar), 2) }, true},
		"it reconnects without a report": {func(g *followers, first *follower) {
			g.join(sidecar)
			g.leave(first)
		}, false},
		"another instance of its name reports": {func(g *followers, _ *follower) {
			g.reached(g.join(Follower{Name: "s", Instance: 2}), 2)
		}, false},
		"it reports after another has connected": {func(g *followers, first *follower) {
			g.join(Follower{Name: "late", Instance: 2, Serves: true})
			g.reached(first, 2)
		}, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t, 0)
			first := w.followers.join(sidecar)
			hasEnded := w.startFence(t, 2)
			synctest.Wait()
			row.event(w.followers, first)
			if got := hasEnded(); got != row.wantEnd {
				t.Errorf("%s: the fence has ended: %v, want %v", name, got, row.wantEnd)
			}
		})
	}
}

func TestAFenceEndsAfterAnAcknowledgmentOnAConnectionThatHasClosed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 0)
		w.followers.join(Follower{Name: "s", Instance: 1, Serves: true}) // lost, which the node has not noticed
		hasEnded := w.startFence(t, 2)
		if hasEnded() {
			t.Fatal("the fence did not wait")
		}
		w.followers.leave(w.followers.join(Follower{Name: "s", Instance: 1, Serves: true, Index: 2}))
		time.Sleep(time.Second)
		if !hasEnded() {
			t.Error("the fence waits for the lost connection")
		}
	})
}

func TestOnlyAStoppedProcessIsReplacedFromAnotherAddress(t *testing.T) {
	left := Follower{Name: "s3-0", Instance: 1, Address: "10.0.0.1:1", Since: noon, Left: noon.Add(time.Minute)}
	for name, row := range map[string]struct {
		next Follower
		want int
	}{
		"it has stopped":          {Follower{Name: "s3-0", Stopped: []uint64{7, 1}}, 1},
		"it may still serve":      {Follower{Name: "s3-0", Stopped: []uint64{7}}, 2},
		"another host reports it": {Follower{Name: "s3-1", Stopped: []uint64{1}}, 2},
	} {
		row.next.Instance, row.next.Address, row.next.Since = 2, "10.0.0.2:1", noon.Add(time.Hour)
		if got := Latest([]Follower{left, row.next}); len(got) != row.want {
			t.Errorf("%s: the followers are %v", name, got)
		}
	}
}
