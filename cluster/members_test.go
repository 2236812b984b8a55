package cluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/doorward/doorward/cluster/peer"
	"github.com/doorward/doorward/cluster/pki"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/iam/wire"
	"github.com/doorward/doorward/internal/freeport"
	"github.com/doorward/doorward/internal/seal"
	"github.com/doorward/doorward/internal/tier"
	poll "github.com/doorward/doorward/internal/wait"
	"github.com/doorward/doorward/raft"
)

// town is a cluster over TLS on this machine.
type town struct {
	t         *testing.T
	dir       string
	authority *pki.Authority
	nodes     []*started
}

func newTown(t *testing.T) *town {
	t.Helper()
	a, err := pki.NewAuthority("town", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	w := &town{t: t, dir: t.TempDir(), authority: a}
	if _, err := seal.CreateRootFile(filepath.Join(w.dir, "root.key")); err != nil {
		t.Fatal(err)
	}
	return w
}

// newAddress reserves an address, which stays free while its node restarts.
func (w *town) newAddress() string {
	w.t.Helper()
	address, err := freeport.Address()
	if err != nil {
		w.t.Fatal(err)
	}
	return address
}

// config is that of the i-th node.
func (w *town) config(i int) Config {
	c := fast(w.t, w.dir)
	c.Dir = filepath.Join(w.dir, fmt.Sprint("node", i))
	c.Listen = w.newAddress()
	if os.Getenv("TOWN_LOG") != "" {
		c.Logger = slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelDebug})).With("n", i)
	}
	c.Stable, c.ReconcileEvery, c.MeetEvery, c.CompareEvery = 0, 20*time.Millisecond, 100*time.Millisecond, 50*time.Millisecond
	// The nodes run in real time, and a busy machine must not depose the leader.
	c.Raft.Heartbeat, c.Raft.Election, c.Raft.Lease = 2*time.Second, 2*time.Second, 2*time.Second
	certificate, key, err := w.authority.Issue(pki.Node, fmt.Sprint("node", i), nil, time.Now())
	if err != nil {
		w.t.Fatal(err)
	}
	c.TLS = &pki.Files{Certificate: c.Dir + ".crt", Key: c.Dir + ".key", Authority: filepath.Join(w.dir, "ca.crt")}
	for path, text := range map[string][]byte{c.TLS.Certificate: certificate, c.TLS.Key: key, c.TLS.Authority: w.authority.Certificate()} {
		if err := os.WriteFile(path, text, 0o600); err != nil {
			w.t.Fatal(err)
		}
	}
	return c
}

// cluster starts n nodes, and waits until all are voters and have applied the log.
func (w *town) cluster(n int) {
	w.t.Helper()
	first, _ := newStore(w.t, w.config(0))
	w.nodes = []*started{first}
	for i := 1; i < n; i++ {
		s := start(w.t, w.config(i))
		if err := s.Join(w.t.Context(), []string{first.Address()}); err != nil {
			w.t.Fatal(err)
		}
		w.nodes = append(w.nodes, s)
	}
	w.until("all vote", func() bool { return w.voters() == n })
	for _, s := range w.nodes {
		w.until("the node has applied the log", s.Informed)
	}
}

// voters counts the voters of the committed configuration. The status also has those whose promotion is in progress.
func (w *town) voters() (n int) {
	if l := w.leader(); l != nil {
		members, _ := l.raft.Configuration()
		for _, m := range members {
			if m.Voter {
				n++
			}
		}
	}
	return n
}

func (w *town) leader() *started {
	for _, s := range w.nodes {
		if s.raft.IsLeader() {
			return s
		}
	}
	return nil
}

// until waits for what the nodes do by themselves.
func (w *town) until(what string, ok func() bool) {
	w.t.Helper()
	poll.Until(w.t, what, ok)
}

// agree checks that all nodes hold the same state at the newest index.
func (w *town) agree() {
	w.t.Helper()
	views := make([]*state.View, len(w.nodes))
	w.until("all nodes are at the same index", func() bool { // nodes also write by themselves
		for i, s := range w.nodes {
			var err error
			if views[i], err = s.Consistent(w.t.Context()); err != nil {
				w.t.Fatal(err)
			}
		}
		return !slices.ContainsFunc(views, func(v *state.View) bool { return v.Index() != views[0].Index() })
	})
	for i, s := range w.nodes {
		if views[i].Sum().String() != views[0].Sum().String() || s.Trouble() != "" {
			w.t.Errorf("node %s holds another state (%s)", s.ID(), s.Trouble())
		}
	}
}

func (w *town) without(gone *started) {
	var rest []*started
	for _, s := range w.nodes {
		if s != gone {
			rest = append(rest, s)
		}
	}
	w.nodes = rest
}

func (w *town) follower() *started {
	for _, s := range w.nodes {
		if !s.raft.IsLeader() {
			return s
		}
	}
	w.t.Fatal("no follower")
	return nil
}

func TestWritesAndReadsAreTheSameAtAnyNode(t *testing.T) {
	t.Parallel()
	w := newTown(t)
	w.cluster(3)
	for i := range 30 {
		writer, reader := w.nodes[i%3], w.nodes[(i+1)%3]
		name := fmt.Sprint("u", i)
		r := writer.do(t, createUser(name))
		if r.Err != nil {
			t.Fatal(r.Err)
		}
		if _, ok := writer.View().User(iam.FirstAccount, name); !ok {
			t.Errorf("%s is not in effect where it was written", name)
		}
		v, err := reader.Consistent(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if _, ok := v.User(iam.FirstAccount, name); !ok {
			t.Errorf("a consistent read at another node misses %s", name)
		}
	}
	if r := w.follower().do(t, createUser("u1")); r.Err == nil || r.Err.Code != iam.EntityAlreadyExists || r.Err.Message == "" {
		t.Errorf("a refusal through a follower: %+v", r)
	}
	w.agree()
}

func TestLeaderLossIsSurvived(t *testing.T) {
	t.Parallel()
	w := newTown(t)
	w.cluster(3)
	gone := w.leader()
	gone.stop(t)
	w.without(gone)
	w.nodes[0].do(t, createUser("after"))
	w.agree()
}

func TestLeadershipIsHandedOver(t *testing.T) {
	t.Parallel()
	w := newTown(t)
	w.cluster(3)
	heir := w.follower()
	if err := w.nodes[0].Change(t.Context(), peer.Change{Op: peer.Transfer, ID: heir.ID()}); err != nil {
		t.Fatal(err)
	}
	w.until("the heir leads", func() bool { return heir.raft.IsLeader() })
	w.nodes[0].do(t, createUser("after"))
	w.agree()
	// To be told so twice does not keep it from handing over.
	if err := heir.raft.Transfer(t.Context(), heir.ID()); !errors.Is(err, ErrMember) {
		t.Errorf("a transfer to the leader itself: %v", err)
	}
	if err := heir.raft.Transfer(t.Context(), w.nodes[0].ID()); err != nil {
		t.Error(err)
	}
}

func TestMemberLeavesAndAnotherTakesItsVote(t *testing.T) {
	t.Parallel()
	w := newTown(t)
	w.cluster(3)
	spare := start(t, w.config(3))
	if err := spare.Join(t.Context(), []string{w.follower().Address()}); err != nil {
		t.Fatal(err)
	}
	leaver := w.leader()
	if err := leaver.Leave(t.Context(), false); err != nil {
		t.Fatal(err)
	}
	<-leaver.done
	if !errors.Is(leaver.err, ErrRemoved) {
		t.Errorf("Run of the leaver: %v", leaver.err)
	}
	leaver.err = nil
	w.without(leaver)
	w.nodes = append(w.nodes, spare)
	w.until("the spare votes", func() bool { return w.voters() == 3 })
	spare.do(t, createUser("after"))
	w.agree()
	if _, err := Open(leaver.cfg); !errors.Is(err, ErrRemoved) {
		t.Errorf("the leaver opens again: %v", err)
	}
}

// A request that times out closes the connection on which the removal waits for its response.
func TestANodeLeavesAlthoughTheResponseIsLost(t *testing.T) {
	t.Parallel()
	w := newTown(t)
	var beforeAppend atomic.Pointer[func()]
	config := w.config(0)
	config.Raft.Disk = func(op raft.DiskOp) error {
		if do := beforeAppend.Load(); do != nil && op == raft.OpAppend {
			(*do)()
		}
		return nil
	}
	leader, _ := newStore(t, config)
	leaver := start(t, w.config(1))
	if err := leaver.Join(t.Context(), []string{leader.Address()}); err != nil {
		t.Fatal(err)
	}
	expired, cancel := context.WithDeadline(t.Context(), time.Time{})
	defer cancel()
	var closed atomic.Int32
	beforeAppend.Store(new(func() {
		for range 100 { // with an expired context, about half of the requests are sent
			if _, err := leaver.pool.Health(expired, leader.ID(), leader.Address()); errors.Is(err, peer.ErrNoAnswer) {
				closed.Add(1)
				return
			}
		}
	}))
	if err := leaver.Leave(t.Context(), true); err != nil || closed.Load() == 0 {
		t.Fatalf("after %d closed connections: %v", closed.Load(), err)
	}
	beforeAppend.Store(nil)
	if <-leaver.done; !errors.Is(leaver.err, ErrRemoved) {
		t.Errorf("Run of the leaver: %v", leaver.err)
	}
	leaver.err = nil
	if members, _ := leader.raft.Configuration(); len(members) != 1 {
		t.Errorf("the members are %v", members)
	}
}

func TestMemberThatWasRemovedWhileAwayNoticesWhenItComesBack(t *testing.T) {
	t.Parallel()
	w := newTown(t)
	w.cluster(3)
	away := w.follower()
	away.stop(t)
	w.without(away)
	if err := w.nodes[0].Change(t.Context(), peer.Change{Op: peer.Remove, ID: away.ID(), Force: true}); err != nil {
		t.Fatal(err)
	}
	c := away.cfg
	c.Listen = w.newAddress()
	back := start(t, c)
	<-back.done
	if !errors.Is(back.err, ErrRemoved) {
		t.Errorf("Run: %v, want ErrRemoved", back.err)
	}
	back.err = nil
}

// TestANodeThatMovesIsNotRemovedBecauseItsLeaderIsBusy: it would never use its data directory again.
func TestANodeThatMovesIsNotRemovedBecauseItsLeaderIsBusy(t *testing.T) {
	t.Parallel()
	for refusal, removed := range map[error]bool{
		noMember("n1"): true,
		noMember("n2"): false,
		fmt.Errorf("%w: promote: configuration changed since 7 (latest is 9)", ErrMember): false,
		fmt.Errorf("%w: promote: timed out enqueuing operation", ErrMember):               false,
		peer.ErrNoAnswer: false,
	} {
		if told := fmt.Errorf("%w (at the leader: %w)", ErrMember, refusal); isNoMember(told, "n1") != removed {
			t.Errorf("%v: removed is %t", told, !removed)
		}
	}
}

func TestRemovalThatWouldStopTheClusterIsRefused(t *testing.T) {
	t.Parallel()
	w := newTown(t)
	w.cluster(3)
	down := w.follower()
	down.stop(t)
	w.without(down)
	w.until("the leader has noticed", func() bool { l := w.leader(); return l != nil && !l.health.get(down.ID()).well })
	err := w.nodes[0].Change(t.Context(), peer.Change{Op: peer.Remove, ID: w.follower().ID()})
	if !errors.Is(err, ErrMember) || !strings.Contains(err.Error(), "would be healthy") {
		t.Errorf("removing the last follower that is well: %v", err)
	}
	if err := w.nodes[0].Change(t.Context(), peer.Change{Op: peer.Remove, ID: down.ID()}); err != nil {
		t.Errorf("removing the one that is down: %v", err)
	}
	w.nodes[0].do(t, createUser("after"))
}

func TestMemberComesBackAtANewAddress(t *testing.T) {
	t.Parallel()
	w := newTown(t)
	w.cluster(3)
	mover := w.follower()
	mover.stop(t)
	w.without(mover)
	w.nodes[0].do(t, createUser("meanwhile"))
	c := mover.cfg
	c.Listen = w.newAddress()
	back := start(t, c)
	w.nodes = append(w.nodes, back)
	w.until("the configuration knows", func() bool {
		m, ok := member(w.nodes[0].Status().Log.Members, back.ID())
		return ok && m.Address == back.Address()
	})
	w.agree()
}

func TestWholeClusterMovesAtOnce(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	w := newTown(t)
	w.cluster(3)
	w.nodes[0].do(t, createUser("before"))
	configs := make([]Config, 3)
	for i, s := range w.nodes {
		configs[i] = s.cfg
		configs[i].Listen = w.newAddress()
		s.stop(t)
	}
	moved := start(t, configs[0])
	w.nodes = []*started{moved}
	for _, c := range configs[1:] {
		c.Peers = []string{moved.Address()}
		w.nodes = append(w.nodes, start(t, c))
	}
	w.agree()
	if _, ok := w.nodes[2].View().User(iam.FirstAccount, "before"); !ok {
		t.Error("a user is lost")
	}
}

func TestJoinRefusals(t *testing.T) {
	t.Parallel()
	w := newTown(t)
	w.cluster(1)
	other := w.config(1)
	other.Root.File = filepath.Join(w.dir, "other.key")
	if _, err := seal.CreateRootFile(other.Root.File); err != nil {
		t.Fatal(err)
	}
	stranger := start(t, other)
	if err := stranger.Join(t.Context(), []string{w.nodes[0].Address()}); err == nil || !strings.Contains(err.Error(), "encryption key") {
		t.Errorf("another encryption key: %v", err)
	}
	fresh := start(t, w.config(2))
	if err := fresh.Join(t.Context(), []string{stranger.Address()}); !errors.Is(err, ErrNotInitialized) {
		t.Errorf("at a node of no cluster: %v", err)
	}
	second, _ := newStore(t, w.config(3))
	if err := second.Join(t.Context(), []string{w.nodes[0].Address()}); err == nil || !strings.Contains(err.Error(), "this is cluster") {
		t.Errorf("a member of another cluster: %v", err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := fresh.Join(ctx, []string{w.nodes[0].Address()}); err == nil {
		t.Error("joined after its time")
	}
}

// TestInitAndJoinAtOnceMakeAMemberOrAnotherStore has people start a node in both ways, twice
// each, at the same moment.
func TestInitAndJoinAtOnceMakeAMemberOrAnotherStore(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	w := newTown(t)
	w.cluster(1)
	store := w.nodes[0].clusterID()
	for i := range 6 {
		n := start(t, w.config(i+1))
		born, joined := make(chan error, 2), make(chan error, 2)
		for range 2 {
			go func() { _, err := n.Init(t.Context(), Bootstrap{}); born <- err }()       // both end with
			go func() { joined <- n.Join(t.Context(), []string{w.nodes[0].Address()}) }() // their answers below
		}
		inits, joins := 0, 0
		for range 2 {
			if <-born == nil {
				inits++
			}
			if <-joined == nil {
				joins++
			}
		}
		if inits > 1 || (inits == 1) == (joins > 0) || (n.clusterID() == store) != (joins > 0) {
			t.Errorf("%d inits and %d joins; the node is of store %q, the other is %q", inits, joins, n.clusterID(), store)
		}
	}
}

// Between its first election and its first command, the first node leads a cluster that has no store.
func TestNoNodeIsAdmittedBeforeTheStoreIsCreated(t *testing.T) {
	t.Parallel()
	w := newTown(t)
	first, second := start(t, w.config(0)), start(t, w.config(1))
	<-first.Running()
	k, err := first.deriveKeys(newClusterID(), "")
	if err := errors.Join(err, first.adopt(k), first.raft.Bootstrap()); err != nil {
		t.Fatal(err)
	}
	if _, err := first.Consistent(t.Context()); err != nil {
		t.Fatal(err)
	}
	err = first.changeHere(t.Context(), peer.Change{Op: peer.Join, ID: second.ID(), Address: second.Address(), Level: wire.FeatureLevel})
	if members := first.raft.Status().Members; err == nil || len(members) != 1 {
		t.Fatalf("the members are %v, and the error is %v", members, err)
	}

	joined := make(chan error, 1)
	go func() { joined <- second.Join(t.Context(), []string{first.Address()}) }()
	if _, err := first.Init(t.Context(), Bootstrap{}); err != nil {
		t.Fatal(err)
	}
	if err := <-joined; err != nil {
		t.Errorf("the node that waited for the store: %v", err)
	}
}

func TestANodeDoesNotJoinAtItsOwnAddress(t *testing.T) {
	t.Parallel()
	w := newTown(t)
	first, second := start(t, w.config(0)), start(t, w.config(1))
	err := second.Join(t.Context(), []string{second.Address(), first.Address()})
	if !errors.Is(err, ErrNotInitialized) || strings.Contains(err.Error(), second.Address()) {
		t.Errorf("with another address: %v", err)
	}
	if err := second.Join(t.Context(), []string{second.Address()}); err == nil {
		t.Error("the node has joined itself")
	}
}

func TestNodeThatWasOnItsWayIntoAStoreDoesNotBeginAnotherOfTheSameID(t *testing.T) {
	t.Parallel()
	w := newTown(t)
	w.cluster(1)
	c := w.config(1)
	c.Level = 1 // which the store refuses
	n := start(t, c)
	if err := n.Join(t.Context(), []string{w.nodes[0].Address()}); !errors.Is(err, ErrMember) {
		t.Fatalf("a node of an old build joins: %v", err)
	}
	for range 2 {
		if _, err := n.Init(t.Context(), Bootstrap{}); !errors.Is(err, ErrInitialized) {
			t.Fatalf("it begins store %s, which there is: %v", n.clusterID(), err)
		}
		n.stop(t)
		c.Level = wire.FeatureLevel
		n = start(t, c)
	}
	if err := n.Join(t.Context(), []string{w.nodes[0].Address()}); err != nil {
		t.Errorf("once it is upgraded: %v", err)
	}
}

func TestSingleNodeBecomesAMemberOfMany(t *testing.T) {
	t.Parallel()
	w := newTown(t)
	c := w.config(0)
	c.Listen = ""
	alone, _ := newStore(t, c)
	alone.do(t, createUser("before"))
	alone.stop(t)
	c = w.config(0)
	first := start(t, c)
	if _, err := first.Consistent(t.Context()); err != nil {
		t.Fatal(err)
	}
	w.nodes = []*started{first}
	w.until("its address is known", func() bool {
		m, _ := member(first.Status().Log.Members, first.ID())
		return m.Address == first.Address()
	})
	for i := 1; i < 3; i++ {
		s := start(t, w.config(i))
		if err := s.Join(t.Context(), []string{first.Address()}); err != nil {
			t.Fatal(err)
		}
		w.nodes = append(w.nodes, s)
	}
	w.until("all vote", func() bool { return w.voters() == 3 })
	w.agree()
}

// TestANodeJoinsWithARootKeyThatIsReadOnce takes the encryption key from a variable, which goes
// when it is read.
func TestANodeJoinsWithARootKeyThatIsReadOnce(t *testing.T) {
	w := newTown(t)
	first, _ := newStore(t, w.config(0))
	key, err := os.ReadFile(filepath.Join(w.dir, "root.key"))
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("DOORWARD_TEST_ROOT_KEY", strings.TrimSpace(string(key)))
	c := w.config(1)
	c.Root = seal.Source{Env: "DOORWARD_TEST_ROOT_KEY"}
	if err := start(t, c).Join(t.Context(), []string{first.Address()}); err != nil {
		t.Fatal(err)
	}
}

func TestTheFormerMemberAtAnAddressIsNamed(t *testing.T) {
	t.Parallel()
	member := func(id, address, gone string) MemberState {
		return MemberState{Member: raft.Member{ID: id, Address: address}, Gone: gone}
	}
	members := []MemberState{member("a", "store-1:8471", ""), member("b", "store-2:8471", "refused"), member("c", "store-3:8471", "refused"), member("d", "store-3:8471", "")}
	if got := findReplaced(members); len(got) != 1 || got[0].CommandLine() != "doorward cluster remove c" {
		t.Errorf("%q, want the command that removes c", got)
	}
}

// TestANodeThatStartsAloneDoesNotTakeItsSnapshotForTheState: what the others confirmed later is not in it.
func TestANodeThatStartsAloneDoesNotTakeItsSnapshotForTheState(t *testing.T) {
	t.Parallel()
	w := newTown(t)
	w.cluster(3)
	var configs []Config
	for _, s := range w.nodes {
		configs = append(configs, s.cfg)
	}
	for _, s := range w.nodes {
		s.stop(t)
	}
	alone := start(t, configs[0])
	if alone.Informed() {
		t.Error("a node that has heard of no other knows the state")
	}
	start(t, configs[1])
	w.until("a majority knows it", alone.Informed)
}
