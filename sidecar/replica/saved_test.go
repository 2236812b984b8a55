package replica

import (
	"errors"
	"math"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/doorward/doorward/iam/wire"
)

func TestARevokedKeyStaysRevokedAfterSettleAndACrash(t *testing.T) {
	t.Parallel()
	for name, revoke := range map[string]func(*fixture) error{
		"by a snapshot": func(f *fixture) error {
			f.write(keyDeletion)
			return f.deliver(f.snapshot())
		},
		"before the first save of a process": func(f *fixture) error {
			return errors.Join(f.restart(), f.deliver(f.write(keyDeletion)))
		},
		"while writes fail": func(f *fixture) error {
			return errors.Join(f.keeper.file.Close(), f.deliver(f.write(keyDeletion)))
		},
		"while only syncs fail": func(f *fixture) error {
			written := f.keeper.file
			t.Cleanup(func() { written.Close() })
			f.keeper.file = nil // keeper.out still writes
			return f.deliver(f.write(keyDeletion))
		},
	} {
		f := newFixture(t)
		f.Save()
		f.must(revoke(f))
		f.must(f.Settle())
		if err := f.restart(); err != nil || f.Current() != nil {
			t.Errorf("%s: started at index %d with the error %v, want no saved state", name, f.index(), err)
		}
	}
}

func TestSettleFailsIfAnOutdatedStateCannotBeRemoved(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.must(os.MkdirAll(filepath.Join(f.path, "obstacle"), 0o700))
	if f.Settle() == nil {
		t.Error("Settle succeeds, so the change would be acknowledged")
	}
}

func TestAnUnverifiableSavedStateIsDiscarded(t *testing.T) {
	t.Parallel()
	saveWithOnly := func(f *fixture, record []byte) error {
		f.proven.Store(nil)
		f.Save()
		return f.keeper.append(append([]byte{chunkProof}, record...))
	}
	for name, save := range map[string]func(*fixture) error{
		"its proof is truncated": func(f *fixture) error { return saveWithOnly(f, nil) },
		"its proof is for a later index": func(f *fixture) error {
			return saveWithOnly(f, appendProof(nil, proof{f.now, f.index() + 1}, f.now, Moment{Wall: f.now}))
		},
		"its age overflows": func(f *fixture) error {
			return saveWithOnly(f, appendProof(nil, proof{f.now.Add(-math.MaxInt64), f.index()}, f.now, Moment{Wall: f.now.Add(-time.Hour)}))
		},
		"it has records outside its snapshot": func(f *fixture) error {
			f.Save()
			return f.keeper.append([]byte{chunkPacked})
		},
		"another epoch was settled": func(f *fixture) error {
			f.Save()
			return os.WriteFile(f.keeper.settledPath(), position{2, 1}.encode(), 0o600)
		},
		"the settled position has a wrong checksum": func(f *fixture) error {
			f.Save()
			damaged := position{1, f.index()}.encode()
			clear(damaged[8:16])
			return os.WriteFile(f.keeper.settledPath(), damaged, 0o600)
		},
	} {
		f := newFixture(t)
		f.must(f.deliver(signingKeyOf("AKIAANN")))
		f.must(save(f))
		if err := f.restart(); err == nil || f.Current() != nil || f.hasSigningKey("AKIAANN") {
			t.Errorf("%s: started at index %d with the error %v; has the signing key: %t", name, f.index(), err, f.hasSigningKey("AKIAANN"))
		}
	}
}

// Frames that arrive while a new file begins are appended to a snapshot that may include them already.
func TestAReplayedDeltaDropsTheSigningKeyOfAFormerSecret(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	rotation := f.write(annsKey)
	f.must(f.deliver(rotation))
	f.Save()
	f.keeper.took(signingKeyOf("AKIAANN"))
	f.keeper.took(rotation)
	f.must(f.Settle())
	f.must(f.restart())
	if f.index() != rotation.Index || f.hasSigningKey("AKIAANN") {
		t.Errorf("started at index %d, want %d; has the signing key: %t", f.index(), rotation.Index, f.hasSigningKey("AKIAANN"))
	}
}

func TestTheTimeOfARestoreIsSaved(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.Save()
	f.must(f.deliver(wire.History{Epoch: 1, Began: 100, Continues: true, Forked: 50}))
	f.Save()
	f.must(f.restart())
	if v := f.Current(); v.Began != 100 || v.Forked != 50 {
		t.Errorf("Began is %d and Forked is %d, want 100 and 50", v.Began, v.Forked)
	}
}
