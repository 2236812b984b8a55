package replica

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/iam/wire"
)

func TestAnInvalidFeedLeavesTheViewUnchanged(t *testing.T) {
	t.Parallel()
	source := newFixture(t)
	d := source.write(keyDeletion)
	begin, chunk, end := source.snapshot()
	otherLevels := state.LevelSums(strings.Repeat("x", 16))
	type frames = []wire.Frame
	for name, row := range map[string]struct {
		frames frames
		want   string
	}{
		"a delta lacks its change":       {frames{wire.Delta{Prev: d.Prev, Index: d.Index, Sum: d.Sum, Levels: d.Levels}}, "differs"},
		"a delta differs in a new field": {frames{wire.Delta{Prev: d.Prev, Index: d.Index, Changes: d.Changes, Sum: d.Sum, Levels: otherLevels}}, "differs"},
		// The skipped delta may have replaced a secret, which changes no checksum.
		"a delta is skipped":            {frames{wire.Delta{Prev: d.Index, Index: d.Index + 1, Changes: d.Changes, Sum: d.Sum, Levels: d.Levels}}, "does not follow"},
		"a bookmark skips a change":     {frames{wire.Bookmark{Index: d.Index, Sum: d.Sum, Levels: d.Levels}}, "differs"},
		"a snapshot has another record": {frames{begin, wire.SnapshotChunk{Changes: append([]iam.Change{annsKey}, chunk.Changes[1:]...)}, end}, "differs"},
		"a snapshot lacks a chunk":      {frames{begin, end}, "were announced"},
		"a chunk has no snapshot":       {frames{chunk}, "has not begun"},
		"an end has no snapshot":        {frames{end}, "has not begun"},
		"the node is of another store":  {frames{source.hello("other"), begin, chunk, end}, "belongs to store other"},
		"the node has an earlier epoch": {frames{wire.History{Epoch: 2, Began: 99}, begin, chunk, end}, "former store"},
		"the node ends the feed":        {frames{wire.GoAway{}, d}, "disconnect"},
	} {
		f := newFixture(t)
		before := f.Current()
		if err := f.deliver(row.frames...); err == nil || !strings.Contains(err.Error(), row.want) || f.Current() != before {
			t.Errorf("%s: got %v at index %d, want %q at index %d", name, err, f.index(), row.want, before.Index())
		}
	}
	source.must(source.restart())
	if err := source.deliver(d); !errors.Is(err, errDiverged) {
		t.Errorf("a delta without a view: got %v, want errDiverged", err)
	}
}

func TestOnlyAProofOfItsOwnHistoryMakesAViewFresh(t *testing.T) {
	t.Parallel()
	for name, row := range map[string]struct {
		events func(*fixture) error
		want   error
	}{
		"the view reaches the confirmed index": {func(f *fixture) error {
			delta := f.write(keyDeletion)
			return errors.Join(f.confirm(), f.deliver(delta))
		}, nil},
		"the view stays below the confirmed index": {func(f *fixture) error {
			delta := f.write()
			f.write(keyDeletion)
			return errors.Join(f.confirm(), f.deliver(delta))
		}, ErrStale},
		"the node has another history": {func(f *fixture) error {
			return errors.Join(f.deliver(wire.History{Epoch: 1}, f.hello("test")), f.confirm())
		}, ErrStale},
		"the next node has not sent its history": {func(f *fixture) error {
			f.store.Stop()
			_ = f.followOnce(t.Context())
			return f.confirm()
		}, ErrStale},
		"no node has seen the saved state": {func(f *fixture) error {
			f.Save()
			return errors.Join(f.restart(), f.confirm())
		}, ErrStale},
		"another history reaches the confirmed index": {func(f *fixture) error {
			f.write()
			return errors.Join(f.confirm(), f.deliver(wire.History{Epoch: 1}), f.deliver(f.snapshot()))
		}, ErrStale},
		"the query was sent before the snapshot": {func(f *fixture) error {
			return errors.Join(f.deliver(f.snapshot()), f.proved(f.now.Add(-time.Second), f.index()))
		}, ErrStale},
	} {
		f := newFixture(t)
		f.now = f.now.Add(time.Hour)
		if err := row.events(f); err != nil && !errors.Is(err, errUnplaced) {
			t.Fatalf("%s: %v", name, err)
		}
		if _, err := f.Fresh(f.Current(), f.now); err != row.want {
			t.Errorf("%s: got %v, want %v", name, err, row.want)
		}
	}
}

func TestAChangeOfACredentialDropsItsSigningKeys(t *testing.T) {
	t.Parallel()
	for name, row := range map[string]struct {
		id         iam.AccessKeyID
		change     iam.Change
		isRetained bool
	}{
		"a key has a new secret": {"AKIAANN", annsKey, false},
		"a key is deleted":       {"AKIAANN", keyDeletion, false},
		"a key was only used":    {"AKIAANN", iam.Change{AccessKey: &iam.AccessKey{ID: "AKIAANN", Status: iam.Active, LastUsed: 1}}, true},
		"a session changes":      {"ASIAANN", iam.Change{Session: &iam.Session{Key: "ASIAANN"}}, false},
		"a session is revoked":   {"ASIAANN", iam.Change{Delete: &iam.Deletion{Table: iam.TableSessions, Name: "ASIAANN"}}, false},
	} {
		f := newFixture(t)
		f.must(f.deliver(signingKeyOf(row.id), f.write(row.change)))
		if got := f.hasSigningKey(row.id); got != row.isRetained {
			t.Errorf("%s: the signing key is retained: %t", name, got)
		}
	}
}

func TestASigningKeyThatIsFetchedDuringASnapshotIsNotCached(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	var delivered error
	f.keys.source = changingSource{change: func() { delivered = f.deliver(f.snapshot()) }}
	_, err := f.SigningKey(t.Context(), "AKIAANN", todaysScope)
	f.must(errors.Join(err, delivered))
	if f.hasSigningKey("AKIAANN") {
		t.Error("the signing key is cached, although the snapshot may have replaced its secret")
	}
}

// oneKeySource responds to every request with the same signing key.
type oneKeySource struct {
	Source
	key wire.SigningKey
}

func (s oneKeySource) SigningKey(context.Context, iam.AccessKeyID, wire.Scope) (wire.SigningKey, error) {
	return s.key, nil
}

func TestASigningKeyThatWasNotRequestedIsRejected(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	for _, key := range []wire.SigningKey{{AccessKey: "AKIABOB", Scope: todaysScope}, {AccessKey: "AKIAANN"}} {
		f.keys.source = oneKeySource{key: key}
		if _, err := f.SigningKey(t.Context(), "AKIAANN", todaysScope); !errors.Is(err, ErrUnconfirmed) {
			t.Errorf("the key of %s for %v: got %v, want ErrUnconfirmed", key.AccessKey, key.Scope, err)
		}
	}
}

func TestTheRequestsThatWaitForAnIndexAreLimited(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(t)
		for range 2 { // the first round must free its place
			delta := f.write()
			pin := func(ctx context.Context) error {
				_, err := f.Pin(ctx, iam.Freshness{Index: delta.Index})
				return err
			}
			first := make(chan error, 1)
			go func() { first <- pin(t.Context()) }()
			synctest.Wait()
			if second, impatient := pin(t.Context()), pin(Impatient); second != ErrOverloaded || impatient != ErrImpatient {
				t.Errorf("got %v and %v, want ErrOverloaded and ErrImpatient", second, impatient)
			}
			f.must(f.deliver(delta))
			f.must(<-first)
		}
	})
}
