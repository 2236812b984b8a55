package clustertest

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/cluster"
	"github.com/doorward/doorward/cluster/mesh"
	"github.com/doorward/doorward/cluster/peer"
	"github.com/doorward/doorward/cluster/pki"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/sidecar"
	"github.com/doorward/doorward/sidecar/protocol"
	"github.com/doorward/doorward/sidecar/remote"
)

// host is a host with a sidecar.
type host struct {
	*sidecar.Authorizer
	world  *World
	name   string
	source *remote.Source
	cancel context.CancelFunc
	done   chan struct{}

	mu        sync.Mutex
	confirmed int
	restored  int
	lost      int
}

// sidecar starts a sidecar on a host of its own, which knows one node only.
func (w *World) sidecar(name string, knows *Node, change ...func(*sidecar.Config)) *host {
	w.t.Helper()
	return w.sidecarAt("", name, knows, change...)
}

// sidecarAt starts one that prefers the nodes of a site.
func (w *World) sidecarAt(site, name string, knows *Node, change ...func(*sidecar.Config)) *host {
	w.t.Helper()
	h := &host{world: w, name: name, done: make(chan struct{})}
	member := mesh.Config{ID: name, Cluster: func() string { return "" }, Carrier: carrier{w.net, name}}
	source, err := remote.New(remote.Config{
		Nodes: []string{knows.host}, Name: name, Version: "test", Near: mesh.AtSite(site),
		Settle: func() error { return h.Settle() },
		Refusals: func(account iam.AccountID, most int) ([]iam.RefusedRequest, iam.Time) {
			return h.RefusalsOf(account, most)
		},
		Dial: func(ctx context.Context, address string) (net.Conn, error) {
			return mesh.Dial(ctx, member, mesh.Feed, "", address)
		},
	})
	if err != nil {
		w.t.Fatal(err)
	}
	h.source = source
	config := sidecar.DefaultConfig()
	config.Callers, config.Keys = 1<<10, 1<<10
	count := func(n *int) { h.mu.Lock(); defer h.mu.Unlock(); *n++ }
	config.Events.Confirmed = func(time.Duration, error) { count(&h.confirmed) }
	config.Events.Restored = func(iam.Index, uint64) { count(&h.restored) }
	config.Events.SourceLost = func(error, time.Duration) { count(&h.lost) }
	for _, c := range change {
		c(&config)
	}
	if h.Authorizer, err = sidecar.New(config, source); err != nil {
		w.t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	h.cancel = cancel
	// Ended by end, at the latest with the test.
	go func() { defer close(h.done); h.Run(ctx) }()
	w.t.Cleanup(h.end)
	return h
}

func (h *host) end() { h.cancel(); <-h.done }

func (h *host) count(n *int) int { h.mu.Lock(); defer h.mu.Unlock(); return *n }

// caughtUp waits until the sidecar has what the node has.
func (h *host) caughtUp(n *Node) time.Duration {
	h.world.t.Helper()
	want := n.View().Index()
	return h.world.Await(h.name+" has caught up", time.Minute, func() bool {
		s := h.Status()
		return s.Err == nil && s.Index >= want
	})
}

// within runs a scenario on a cluster of n without load.
func within(t *testing.T, n int, tune func(*cluster.Config), scenario func(*testing.T, *World)) {
	synctest.Test(t, func(t *testing.T) {
		w := New(t, n, tune)
		scenario(t, w)
		w.Heal()
		time.Sleep(10 * time.Second) // for what still waits for an answer
	})
}

func TestSidecarFollowsOverTheNetworkAndGoesToAnotherNode(t *testing.T) {
	within(t, 3, nil, func(t *testing.T, w *World) {
		h := w.sidecar("s1", w.Node(0))
		h.caughtUp(w.Leader())
		w.Leader().MustCreate("one")
		if took := h.caughtUp(w.Leader()); took > 100*time.Millisecond {
			t.Errorf("a change took %v", took)
		}
		for i := range 3 {
			followed := w.at(h.source.Node())
			followed.Crash()
			other := w.Others(followed)[0]
			other.MustCreate(fmt.Sprint("after", i))
			if took := h.caughtUp(other); took > 5*time.Second {
				t.Errorf("round %d: caught up at another node after %v", i, took)
			}
			followed.Restart()
			w.AwaitVoters(3)
		}
		if n := h.count(&h.restored); n != 1 {
			t.Errorf("the sidecar took %d snapshots; one is enough, the rest is resumed", n)
		}
	})
}

func TestSidecarFailsOverToNodesThatJoinedAfterItConnected(t *testing.T) {
	within(t, 1, nil, func(t *testing.T, w *World) {
		h := w.sidecar("s1", w.Node(0))
		h.caughtUp(w.Leader())
		w.Join(w.Add())
		w.Join(w.Add())
		w.AwaitVoters(3)
		time.Sleep(10 * time.Second)
		w.Node(0).Crash()
		w.Leader().MustCreate("after")
		h.caughtUp(w.Leader())
	})
}

// at returns the node at an address.
func (w *World) at(address string) *Node {
	for _, n := range w.nodes {
		if n.host == address {
			return n
		}
	}
	w.t.Fatalf("nobody lives at %q", address)
	return nil
}

func TestSidecarLeavesANodeThatIsCutOffFromTheOthers(t *testing.T) {
	within(t, 3, nil, func(t *testing.T, w *World) {
		h := w.sidecar("s1", w.Node(0))
		h.caughtUp(w.Leader())
		alone := w.at(h.source.Node())
		w.Isolate(alone)
		w.Others(alone)[0].MustCreate("elsewhere")
		if took := h.caughtUp(w.Others(alone)[0]); took > 20*time.Second {
			t.Errorf("left the node that cannot tell what is current after %v", took)
		}
	})
}

// TestStoreStoppedForAnHourIsServedUntilMaxStalenessAndBackWithinASecond asks for
// decisions every second of an hour without the store, and after it.
func TestStoreStoppedForAnHourIsServedUntilMaxStalenessAndBackWithinASecond(t *testing.T) {
	within(t, 3, nil, func(t *testing.T, w *World) {
		s := newStorm(w, 1)
		c, session, idle := s.credential(w.Leader(), 0), s.credential(w.Leader(), 1), s.credential(w.Leader(), 2)
		h := s.sidecar("s1", w.Node(0))
		h.caughtUp(w.Leader())
		if d := s.ask(h, c); !d.Allowed() {
			t.Fatalf("with the store: %s %s", d.Code(), d.Message())
		}
		for _, n := range w.nodes {
			n.Stop()
		}
		stopped, served, told := time.Now(), time.Duration(0), 0
		for _, first := range []sigv4.Credentials{session, idle} {
			if d := s.ask(h, first); !d.Allowed() {
				t.Errorf("%s, which asks here for the first time: %s %s", first.AccessKeyID, d.Code(), d.Message())
			}
		}
		for ; time.Since(stopped) < time.Hour; time.Sleep(time.Second) {
			if h.Status().Trouble() != "" {
				told++
			}
			switch d := s.ask(h, c); {
			case d.Allowed() && served == 0:
			case d.Status() == 503:
				if served == 0 {
					served = time.Since(stopped)
				}
			default:
				t.Fatalf("%v without the store, having served for %v: %d %s", time.Since(stopped), served, d.Status(), d.Code())
			}
		}
		if told < 880 || told > 900 {
			t.Errorf("for %d seconds it told that the store is away", told)
		}
		if served < 890*time.Second || served > 902*time.Second {
			t.Errorf("without the store it served for %v, want 15 minutes", served)
		}
		for _, n := range w.nodes {
			n.Restart()
		}
		w.Leader().MustCreate("back")
		if took := h.caughtUp(w.Leader()); took > time.Second {
			t.Errorf("back %v after the store", took)
		}
		if d := s.ask(h, c); !d.Allowed() {
			t.Errorf("with the store again: %s %s", d.Code(), d.Message())
		}
	})
}

func TestAnyNodeTellsWhatTheSidecarsOfAllNodesRefused(t *testing.T) {
	within(t, 3, nil, func(t *testing.T, w *World) {
		for i := range 5 {
			h := w.sidecar(fmt.Sprint("s", i), w.Node(i%3))
			h.caughtUp(w.Leader())
			var d sidecar.Decision
			for key := range 3 {
				h.Authorize(t.Context(), &sidecar.Request{Method: "GET", Target: fmt.Sprintf("/bucket/%d", key), Headers: []protocol.Pair{{Name: "Host", Value: "s3"}}}, &d)
				time.Sleep(time.Millisecond)
			}
		}
		all, silent := w.Node(1).Refusals(t.Context(), iam.FirstAccount, 4)
		var got []string
		for _, r := range all.Requests {
			got = append(got, r.Follower+" "+r.Resource)
		}
		want := []string{"s4 arn:aws:s3:::bucket/2", "s4 arn:aws:s3:::bucket/1", "s4 arn:aws:s3:::bucket/0", "s3 arn:aws:s3:::bucket/2"}
		if !slices.Equal(got, want) || len(silent)+len(all.Silent) > 0 {
			t.Errorf("got %q, without an answer %q and %q; want %q", got, silent, all.Silent, want)
		}
		w.Node(0).Stop()
		if _, silent := w.Node(1).Refusals(t.Context(), iam.FirstAccount, 4); !slices.Equal(silent, []string{w.Node(0).ID()}) {
			t.Errorf("without an answer: %q, want the node that has stopped", silent)
		}
	})
}

func TestFenceWaitsForSidecarsOfAllNodesAndNamesThoseThatDoNotFollow(t *testing.T) {
	tier.CI(t)
	within(t, 3, nil, func(t *testing.T, w *World) {
		var hosts []*host
		for i := range 8 {
			hosts = append(hosts, w.sidecar(fmt.Sprint("s", i), w.Node(i%3)))
		}
		for _, h := range hosts {
			h.caughtUp(w.Leader())
		}
		w.Leader().MustCreate("one")
		at := w.Node(1).View().Index()
		began := time.Now()
		all := w.Node(1).Fence(t.Context(), at, 5*time.Second)
		if took := time.Since(began); took > 200*time.Millisecond {
			t.Errorf("the fence took %v", took)
		}
		if len(all.Followers) != 8 || len(all.Silent) != 0 {
			t.Fatalf("%d sidecars, silent nodes %v: %+v", len(all.Followers), all.Silent, all.Followers)
		}
		for _, f := range all.Followers {
			if f.Index < at || f.Version != "test" {
				t.Errorf("after the fence: %+v", f)
			}
		}

		// The host that is cut off is named, with the time until which it may serve.
		for _, n := range w.nodes {
			w.net.Set(n.host, "s3", true)
			w.net.Set("s3", n.host, true)
		}
		cut := time.Now()
		w.Leader().MustCreate("two")
		at = w.Leader().View().Index()
		behind := func(all cluster.Sidecars) (names []string, until time.Time) {
			for _, f := range all.Followers {
				if f.Index < at {
					names, until = append(names, f.Name), f.Proved.Add(15*time.Minute)
				}
			}
			return names, until
		}
		names, until := behind(w.Leader().Fence(t.Context(), at, 5*time.Second))
		if len(names) != 1 || names[0] != "s3" || until.Before(cut.Add(14*time.Minute)) || until.After(cut.Add(16*time.Minute)) {
			t.Errorf("behind: %v until %v after the cut, want s3 until 15 minutes after it", names, until.Sub(cut))
		}
		// It is still named when the node has noticed that it is gone, but not waited for.
		time.Sleep(2 * time.Minute)
		began = time.Now()
		if names, _ = behind(w.Leader().Fence(t.Context(), at, 5*time.Second)); len(names) != 1 {
			t.Errorf("two minutes later, behind: %v", names)
		}
		if took := time.Since(began); took > time.Second {
			t.Errorf("a sidecar that has gone is waited for: %v", took)
		}
		for hosts[3].Status().Err == nil {
			time.Sleep(time.Second)
		}
		if time.Now().After(until.Add(2 * time.Second)) {
			t.Errorf("it served until %v after the cut, %v was promised", time.Since(cut), until.Sub(cut))
		}
		time.Sleep(time.Minute)
		if names, _ = behind(w.Leader().Fence(t.Context(), at, 5*time.Second)); len(names) != 0 {
			t.Errorf("named although it serves no more: %v", names)
		}
	})
}

func TestSidecarThatIsTakenOutIsSentAwayAndNotLetInAgain(t *testing.T) {
	tier.CI(t)
	within(t, 3, ownTLS, func(t *testing.T, w *World) {
		stays, goes := w.member("stays", w.Node(0)), w.member("goes", w.Node(1))
		for _, m := range []*member{stays, goes} {
			m.caughtUp(w.Leader())
		}
		connected := func() (names []string) {
			for _, f := range w.Leader().Sidecars(t.Context()).Followers {
				if f.Left.IsZero() {
					names = append(names, f.Name)
				}
			}
			return names
		}
		time.Sleep(5 * time.Second)
		if names := connected(); !slices.Equal(names, []string{"goes", "stays"}) {
			t.Fatalf("%v follow, want both", names)
		}
		for e := range w.Leader().View().Enrolments() {
			if e.Name == "goes" {
				if r, err := w.Leader().Do(t.Context(), iam.DeleteEnrolment{ID: e.ID}); err != nil || r.Err != nil {
					t.Fatal(err, r.Err)
				}
			}
		}
		time.Sleep(2 * time.Second)
		for range 60 {
			if names := connected(); !slices.Equal(names, []string{"stays"}) {
				t.Fatalf("%v follow after one was taken out", names)
			}
			time.Sleep(time.Second)
		}
		again := mesh.SidecarDialer("goes", pki.FilesIn(goes.config.State), w.Carrier("goes"))
		if _, err := again(t.Context(), w.Leader().Host()); !errors.Is(err, mesh.ErrRefused) || !strings.Contains(err.Error(), `"goes" was removed from the cluster`) {
			t.Errorf("it is told %v", err)
		}
	})
}

// TestASidecarAcceptsNoRemovedNode has somebody with its certificate at the address of a node that was removed.
func TestASidecarAcceptsNoRemovedNode(t *testing.T) {
	tier.CI(t)
	within(t, 3, ownTLS, func(t *testing.T, w *World) {
		gone := w.Follower()
		follower := w.member("s3", gone)
		follower.caughtUp(w.Leader())
		thief := pki.FilesIn(t.TempDir())
		for _, path := range []string{thief.Key, thief.Authority} {
			text, err := os.ReadFile(filepath.Join(cluster.TLSDir(gone.cfg.Dir), filepath.Base(path)))
			if err = errors.Join(err, os.WriteFile(path, text, 0o600)); err != nil {
				t.Fatal(err)
			}
		}
		if err := w.Change(peer.Remove, gone); err != nil {
			t.Fatal(err)
		}
		gone.Stop()
		w.Leader().MustCreate("after")
		follower.caughtUp(w.Leader())
		time.Sleep(5 * time.Second)
		m, err := mesh.New(mesh.Config{
			ID: "thief", Cluster: func() string { return w.Leader().View().Store().ClusterID }, Listen: gone.host, Carrier: w.Carrier(gone.host), TLS: thief,
		})
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		followed := make(chan struct{})
		go m.Run(ctx) // ends with the test
		go func() {
			if c, err := m.Listener(mesh.Feed).Accept(); err == nil {
				c.Close()
				close(followed)
			}
		}()
		for _, n := range w.nodes {
			if n != gone {
				w.net.Set("s3", n.host, true)
				w.net.Set(n.host, "s3", true)
			}
		}
		time.Sleep(time.Minute)
		select {
		case <-followed:
			t.Error("the sidecar follows whoever has the certificate")
		default:
		}
		cancel()
		w.Heal()
	})
}

// TestFenceNamesASidecarThatIsCutOffThoughItsNodeRestarts: the node that it followed knows
// nothing of it any more, but that it is a member.
func TestFenceNamesASidecarThatIsCutOffThoughItsNodeRestarts(t *testing.T) {
	tier.CI(t)
	within(t, 3, ownTLS, func(t *testing.T, w *World) {
		const serves = time.Minute
		if _, err := w.Leader().Do(t.Context(), iam.PutSettings{Settings: iam.Settings{MaxStaleness: uint32(serves.Seconds())}}); err != nil {
			t.Fatal(err)
		}
		away, near := w.member("away", w.Node(0)), w.member("near", w.Node(0))
		away.caughtUp(w.Leader())
		near.caughtUp(w.Leader())
		time.Sleep(time.Second)
		for _, n := range w.nodes {
			w.net.Set(n.host, "away", true)
			w.net.Set("away", n.host, true)
		}
		for _, n := range w.nodes {
			n.Crash()
			n.Restart()
			w.AwaitVoters(3)
		}
		restarted := time.Now()
		w.Leader().MustCreate("after") // or near has all there is before it has come back
		near.caughtUp(w.Leader())
		behind := func() (names []string, until time.Time) {
			w.Leader().MustCreate(fmt.Sprint("at", time.Now().UnixNano()))
			at := w.Leader().View().Index()
			all := w.Leader().Fence(t.Context(), at, 5*time.Second)
			if len(all.Followers) > 2 {
				t.Errorf("one is there twice: %+v", all.Followers)
			}
			for _, f := range all.Followers {
				if f.Index < at {
					names, until = append(names, f.Name), f.Proved.Add(serves)
				}
			}
			return names, until
		}
		if names, until := behind(); !slices.Equal(names, []string{"away"}) || until.Before(restarted.Add(serves/2)) {
			t.Errorf("behind: %v until %v after the restart", names, until.Sub(restarted))
		}
		w.Heal()
		away.caughtUp(w.Leader())
		if names, _ := behind(); len(names) != 0 {
			t.Errorf("behind though all are there: %v", names)
		}
		away.stop()
		time.Sleep(serves + time.Second)
		if names, _ := behind(); len(names) != 0 {
			t.Errorf("named though it serves no more: %v", names)
		}
	})
}
