package replica

import (
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/iam/wire"
	"github.com/doorward/doorward/sidecar/internal/memstore"
)

// fixture is a replica without goroutines. The test delivers each frame, and owns the clock.
type fixture struct {
	*Replica
	t     *testing.T
	store *memstore.Store
	path  string
	now   time.Time
}

var (
	annsKey     = iam.Change{AccessKey: &iam.AccessKey{ID: "AKIAANN", Status: iam.Active}}
	keyDeletion = iam.Change{Delete: &iam.Deletion{Table: iam.TableAccessKeys, Name: "AKIAANN"}}
	todaysScope = wire.Scope{Date: "20260304", Region: "us-east-1", Service: "s3"}
)

// newFixture returns a confirmed replica that has annsKey.
func newFixture(t *testing.T) *fixture {
	f := &fixture{t: t, store: memstore.New(), path: filepath.Join(t.TempDir(), "snapshot"), now: time.Date(2026, 3, 4, 12, 0, 0, 0, time.UTC)}
	f.store.Write(annsKey)
	f.must(f.restart())
	f.must(f.deliver(wire.History{Epoch: 1, Began: 100}, f.hello("test")))
	f.must(f.deliver(f.snapshot()))
	f.must(f.confirm())
	return f
}

// restart replaces the replica as a crash would, without a last save.
func (f *fixture) restart() error {
	f.Replica = New(Config{
		Patience: time.Second, MaxWaiting: 1, Keys: 8,
		Now:     func() time.Time { return f.now },
		Prepare: func(iam.Index) Prepared { return noCache{} },
		Keep:    &KeepConfig{Path: f.path, Key: zeroKey{}, Moment: func() Moment { return Moment{Wall: f.now} }},
	}, f.store)
	f.t.Cleanup(f.keeper.end)
	return f.Restore()
}

type noCache struct{}

func (noCache) Retire(iam.Index, *iam.Change) {}

type zeroKey struct{}

func (zeroKey) Derive(_ string, size int) []byte { return make([]byte, size) }

func (f *fixture) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f *fixture) deliver(frames ...wire.Frame) error {
	for _, frame := range frames {
		if err := f.take(frame); err != nil {
			return err
		}
	}
	return nil
}

func (f *fixture) confirm() error { return f.proved(f.now, f.store.View().Index()) }

func (f *fixture) hello(cluster string) wire.Hello {
	return wire.Hello{Cluster: cluster, Epoch: 1, TokenKeys: f.store.TokenKeys()}
}

func (f *fixture) snapshot() (wire.SnapshotBegin, wire.SnapshotChunk, wire.SnapshotEnd) {
	at := wire.PositionOf(f.store.View())
	records := state.Public(slices.Collect(f.store.View().All()))
	return wire.SnapshotBegin{Position: at, Records: uint64(len(records))}, wire.SnapshotChunk{Changes: records}, wire.SnapshotEnd{Position: at}
}

// write changes the store, and returns the frame without delivering it.
func (f *fixture) write(changes ...iam.Change) wire.Delta {
	index := f.store.Write(changes...)
	return wire.Delta{Prev: index - 1, Index: index, Changes: changes, Sum: f.store.View().Sum(), Levels: f.store.View().LevelSums()}
}

func signingKeyOf(id iam.AccessKeyID) wire.Frame {
	return wire.SigningKeys{Keys: []wire.SigningKey{{AccessKey: id, Scope: todaysScope}}}
}

func (f *fixture) hasSigningKey(id iam.AccessKeyID) bool {
	_, err := f.SigningKey(Impatient, id, todaysScope)
	if err != ErrImpatient {
		f.must(err)
	}
	return err == nil
}
