package aspect_test

// These tests run with the fields that newfield_test.go adds.

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"log/slog"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/effect"
	"github.com/doorward/doorward/api/nodeapi"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/cluster/feed"
	"github.com/doorward/doorward/cluster/mesh"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/aspect"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/iam/wire"
	"github.com/doorward/doorward/internal/wait"
	"github.com/doorward/doorward/sidecar/remote"
	"github.com/doorward/doorward/sidecar/replica"
)

var release = flag.String("release", "", "the program of the previous release")

const account = iam.FirstAccount

func user(secret, grant, restriction string) iam.Change {
	return iam.Change{User: &iam.User{
		Account: account, Name: "ann", Path: "/", ID: "AIDAANNANNANNANNANNAN", Status: iam.Active, Origin: "hidden",
		AddedSecret: secret, AddedGrant: grant, AddedRestriction: restriction,
	}}
}

func bucket(grant string) iam.Change {
	return iam.Change{Bucket: &iam.Bucket{Name: "photos", Account: account, AddedGrant: grant}}
}

var empty = state.Empty().Apply(1, []iam.Change{
	{Store: &iam.Store{ClusterID: "test", Account: account, Epoch: 1}}, {Level: &iam.Level{Number: wire.FeatureLevel}},
	{AccessKey: &iam.AccessKey{ID: "AKIAROOT", Owner: iam.Ref{Account: account, Kind: iam.KindRoot}, Secret: iam.Sealed("x"), Status: iam.Active}},
})

// node serves the feed of a view on loopback.
type node struct {
	*feed.Feed
	view    atomic.Pointer[state.View]
	address string
}

func startNode(t *testing.T, changes ...iam.Change) *node {
	n := &node{}
	n.view.Store(empty.Apply(2, changes))
	n.Feed = feed.New(feed.Config{
		Node: "n1", View: n.view.Load,
		TokenKeys:  func() [][]byte { return [][]byte{make([]byte, 32)} },
		OpenSecret: func(iam.AccessKeyID, iam.Sealed) ([]byte, error) { return []byte("secret"), nil },
		Confirm:    func(context.Context) (iam.Index, error) { return n.view.Load().Index(), nil },
	})
	n.Reset(n.view.Load())
	port, err := mesh.New(mesh.Config{
		ID: "n1", Cluster: func() string { return "test" }, History: func() mesh.History { return mesh.History{} }, Listen: "127.0.0.1:0",
		Logger: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		t.Fatal(err)
	}
	l := port.Listener(mesh.Feed)
	var serving sync.WaitGroup
	serving.Go(func() { _ = port.Run(t.Context()) })
	serving.Go(func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			serving.Go(func() { defer conn.Close(); _ = n.Serve(t.Context(), conn, feed.Peer{}) })
		}
	})
	t.Cleanup(func() { port.Close(); l.Close(); serving.Wait() })
	n.address = port.Address()
	return n
}

func (n *node) write(changes ...iam.Change) iam.Index {
	prev := n.view.Load().Index()
	v := n.view.Load().Apply(prev+1, changes)
	n.view.Store(v)
	n.Publish([]feed.Step{{Prev: prev, Index: v.Index(), Sum: v.Sum(), Levels: v.LevelSums(), Changes: changes}})
	return v.Index()
}

func (n *node) hasFollower(match func(feed.Follower) bool) bool {
	return slices.ContainsFunc(n.Followers(), match)
}

func (n *node) waitForSidecar(t *testing.T) {
	t.Helper()
	wait.Until(t, "the sidecar has the newest index", func() bool {
		return n.hasFollower(func(f feed.Follower) bool { return f.Left.IsZero() && f.Index == n.view.Load().Index() })
	})
}

func TestAReleasedSidecarSkipsGrantsAndIsRejectedByRestrictions(t *testing.T) {
	n := startNode(t, user("s", "first", ""), bucket("first"))
	readLog := startReleasedSidecar(t, *release, n.address)
	n.waitForSidecar(t)
	for _, changes := range [][]iam.Change{{user("s", "second", ""), bucket("second")}, nil, {user("", "", ""), bucket("")}, {user("", "third", "")}} {
		n.write(changes...)
		n.waitForSidecar(t)
	}
	if needs := n.Needs(n.view.Load().Index()); !n.hasFollower(func(f feed.Follower) bool { return f.FeatureLevel < needs }) {
		t.Errorf("the sidecar is not outdated for a grant of level %d", needs)
	}

	restricted := n.write(user("", "third", "restricted"))
	wait.Until(t, "the sidecar logs why it is rejected", func() bool { return strings.Contains(readLog(), "would not enforce") })
	wait.Until(t, "the sidecar is disconnected", func() bool { return !n.hasFollower(func(f feed.Follower) bool { return f.Left.IsZero() }) })
	if n.hasFollower(func(f feed.Follower) bool { return f.Index >= restricted }) {
		t.Error("the sidecar has applied the restricted record")
	}
	n.write(user("", "third", ""))
	n.waitForSidecar(t)
	if log := readLog(); strings.Contains(log, "differs") {
		t.Errorf("the sidecar found a mismatch:\n%s", log)
	}
}

func startReleasedSidecar(t *testing.T, program, address string) (readLog func() string) {
	dir := t.TempDir()
	log, err := os.Create(filepath.Join(dir, "log"))
	if err != nil {
		t.Fatal(err)
	}
	sidecar := exec.CommandContext(t.Context(), program, "sidecar", "--nodes", address, "--plain", "--state", "state", "--socket", "s.sock", "--http", "127.0.0.1:0")
	sidecar.Dir, sidecar.Stderr = dir, log
	if err := sidecar.Start(); err != nil {
		t.Fatal(err)
	}
	readLog = func() string { text, _ := os.ReadFile(log.Name()); return string(text) }
	t.Cleanup(func() {
		_ = sidecar.Wait() // the context has killed it
		log.Close()
		if t.Failed() {
			t.Log(readLog())
		}
	})
	return readLog
}

type nothingPrepared struct{}

func (nothingPrepared) Retire(iam.Index, *iam.Change) {}

type fileKey struct{}

func (fileKey) Derive(_ string, size int) []byte { return make([]byte, size) }

func newReplica(t *testing.T, address, file string) *replica.Replica {
	source, err := remote.New(remote.Config{Nodes: []string{address}, Name: "new", Dial: mesh.SidecarDialer("new", nil, nil)})
	if err != nil {
		t.Fatal(err)
	}
	return replica.New(replica.Config{
		Prove: time.Second, Patience: time.Minute, MaxWaiting: 1, Keys: 1, Now: time.Now, Keep: &replica.KeepConfig{Path: file, Key: fileKey{}},
		Prepare: func(iam.Index) replica.Prepared { return nothingPrepared{} },
		Events:  replica.Events{Diverged: func(at iam.Index) { t.Errorf("mismatch at index %d", at) }},
	}, source)
}

func wantFields(t *testing.T, v *replica.View, grant, restriction string) {
	t.Helper()
	u, _ := v.User(account, "ann")
	b, _ := v.Bucket("photos")
	if u == nil || b == nil || u.AddedSecret != "" || u.AddedGrant != grant || u.AddedRestriction != restriction || b.AddedGrant != grant {
		t.Errorf("the sidecar has %+v and %+v, want the grant %q and the restriction %q", u, b, grant, restriction)
	}
}

func TestANewSidecarReceivesAndSavesTheFields(t *testing.T) {
	n, file := startNode(t, user("s", "first", "first"), bucket("first")), filepath.Join(t.TempDir(), "state")
	r := newReplica(t, n.address, file)
	ctx, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { _ = r.Run(ctx) })
	for _, fields := range [][2]string{{"", "second"}, {"", ""}, {"third", ""}, {"fourth", "fourth"}} {
		wait.Until(t, "the sidecar has a view", func() bool { return r.Current() != nil })
		n.write(user("s", fields[0], fields[1]), bucket(fields[0]))
		index := n.write()
		wait.Until(t, "the sidecar has the change", func() bool { return r.Current().Index() == index })
		wantFields(t, r.Current(), fields[0], fields[1])
	}
	wait.For(t, func() error { _, err := r.Fresh(r.Current(), time.Now()); return err })
	stop()
	running.Wait()
	r.Save()
	restarted := newReplica(t, n.address, file)
	if err := restarted.Restore(); err != nil || restarted.Current() == nil {
		t.Fatalf("no state was restored: %v", err)
	}
	wantFields(t, restarted.Current(), "fourth", "fourth")
}

// greet returns the node's first frame for a follower.
func (n *node) greet(t *testing.T, from wire.Position, level uint16) wire.Frame {
	conn, err := mesh.SidecarDialer("s", nil, nil)(t.Context(), n.address)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	hello, _ := wire.AppendFrame(nil, wire.Subscribe{Name: "s", From: from, Level: level})
	if _, err := conn.Write(hello); err != nil {
		t.Fatal(err)
	}
	first, err := wire.NewFrameReader(conn).Read()
	if err != nil {
		t.Fatal(err)
	}
	return first
}

func TestOnlyAFollowerWithAllItsFieldsContinues(t *testing.T) {
	n := startNode(t, user("", "granted", ""))
	whole := wire.PositionOf(n.view.Load())
	skipped := whole
	skipped.Levels = whole.Levels.UpTo(wire.FeatureLevel - 1)
	continues := func(from wire.Position, level uint16) bool { return n.greet(t, from, level).(wire.History).Continues }
	if !continues(whole, wire.FeatureLevel) || !continues(skipped, wire.FeatureLevel-1) {
		t.Error("a follower with the state of its level gets a snapshot")
	}
	if continues(skipped, wire.FeatureLevel) {
		t.Error("an upgraded sidecar continues without the fields that it had skipped")
	}
	n.write(user("", "", "restricted"))
	if first, ok := n.greet(t, skipped, wire.FeatureLevel-1).(wire.GoAway); !ok {
		t.Errorf("an older sidecar is served: %+v", first)
	}
	n.write(user("", "", ""))
	if continues(skipped, wire.FeatureLevel-1) {
		t.Error("an older sidecar replays a restriction that it would skip")
	}
}

func TestNodesStoreAndCompareTheFields(t *testing.T) {
	plain := empty.Apply(2, []iam.Change{user("", "", "")})
	for _, c := range []iam.Change{user("x", "", ""), user("", "x", ""), user("", "", "x")} {
		v, isReplicated := plain.Apply(3, []iam.Change{c}), c.User.AddedSecret == ""
		part := state.BucketOf(c)
		if v.Sum() != plain.Sum() || v.SecretSum() == plain.SecretSum() || (v.LevelSums() != "") != isReplicated || (v.BucketSum(part) != plain.BucketSum(part)) != isReplicated {
			t.Errorf("%+v counts in the wrong sums", c.User)
		}
		var snapshot bytes.Buffer
		if err := wire.WriteSnapshot(&snapshot, wire.Header{}, v, 0, slices.Values([]wire.Request{})); err != nil {
			t.Fatal(err)
		}
		s, err := wire.ReadSnapshot(&snapshot, state.InTurn)
		if err != nil || !reflect.DeepEqual(s.View.Inverse(c), c) || s.View.RequiredLevel() != v.RequiredLevel() {
			t.Errorf("%+v is not in the snapshot: %v", c.User, err)
		}
		if entry, _ := wire.AppendEntry(nil, iam.Envelope{Command: iam.CreateUser{User: *c.User}}); wire.EntryLevel(entry) != wire.FeatureLevel {
			t.Errorf("an entry with %+v has level %d", c.User, wire.EntryLevel(entry))
		}
		if effects := effect.Diff(plain, v, []iam.Change{c}); len(effects) != 1 || effects[0].Aspect != aspect.Added {
			t.Errorf("%+v has the effects %+v", c.User, effects)
		}
	}
}

// store counts the commands that reach it.
type store struct {
	nodeapi.Store
	nodeapi.NoSidecars
	sidecar  nodeapi.Sidecar
	proposed int
}

func (s *store) View() *state.View { return empty }

func (s *store) Propose(context.Context, iam.Envelope) (iam.Result, error) {
	s.proposed++
	return iam.Result{Index: 2}, nil
}

func (s *store) Sidecars(context.Context) nodeapi.Sidecars {
	return nodeapi.Sidecars{Sidecars: []nodeapi.Sidecar{s.sidecar}}
}

// The overlay has a rule for the added aspect of users, and none for that of buckets.
func TestACallNeedsARuleAndSidecarsThatEnforceIt(t *testing.T) {
	old, current := nodeapi.Sidecar{Connected: true, Level: wire.FeatureLevel - 1}, nodeapi.Sidecar{Connected: true, Level: wire.FeatureLevel}
	for _, row := range []struct {
		name    string
		command iam.Command
		sidecar nodeapi.Sidecar
		want    string
	}{
		{"a grant beside an old sidecar", iam.CreateUser{User: *user("", "x", "").User}, old, "<nil>"},
		{"a restriction beside a new sidecar", iam.CreateUser{User: *user("", "", "x").User}, current, "<nil>"},
		{"a restriction beside an old sidecar", iam.CreateUser{User: *user("", "", "x").User}, old, "too old to enforce"},
		{"a bucket without the field", iam.PutBucket{Bucket: *bucket("").Bucket}, current, "<nil>"},
		{"a field without a rule", iam.PutBucket{Bucket: *bucket("x").Bucket}, current, "no permission is known"},
	} {
		s := &store{sidecar: row.sidecar}
		node, err := call.NewNode(call.Config{Store: s, Sidecars: s, Secrets: struct{ nodeapi.Secrets }{}, Tokens: struct{ nodeapi.Tokens }{}, Now: time.Now}, nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		root, _ := authz.Resolve(empty, "AKIAROOT")
		c := node.NewCall(t.Context(), httptest.NewRequest("POST", "/", nil), "1")
		c.View, c.Caller = empty, call.Caller{KeyID: "AKIAROOT", Account: account, ARN: root.Principal.ARN, Identity: root}
		if err := c.Propose(row.command); !strings.Contains(fmt.Sprint(err), row.want) || (err == nil) != (s.proposed > 0) {
			t.Errorf("%s: %v, after %d proposals", row.name, err, s.proposed)
		}
	}
}
