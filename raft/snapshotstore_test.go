package raft

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestTheOnlySnapshotIsNotToBeMovedAway(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for i, want := range []string{"has to be restored from a backup", "fall back on the snapshot before it"} {
		if err := os.Mkdir(filepath.Join(dir, "1-"+strings.Repeat("1", i+1)+"-1"), 0o700); err != nil {
			t.Fatal(err)
		}
		if got := snapshotRemedy(dir); !strings.Contains(got, want) {
			t.Errorf("with %d snapshots: %s", i+1, got)
		}
	}
}

// rejecting is a machine that finds its snapshot damaged, although the checksum of the file matches.
type rejecting struct{ *ledger }

func (rejecting) Restore(io.Reader) (uint64, error) {
	return 0, fmt.Errorf("%w: the sums differ", ErrCorrupt)
}

func TestASnapshotThatTheMachineRejectsIsNamedWithItsRemedy(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		trailing   uint64
		snapshots  int
		remedy     string
		canBeMoved bool
	}{
		"the log is complete":               {1000, 1, "move that folder away, and start", true},
		"an older snapshot reaches the log": {15, 2, "fall back on the snapshot before it", true},
		"only the snapshot has the state":   {1, 1, "leave it there", false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cfg := fast(t.TempDir())
			cfg.TrailingLogs, cfg.LogStore = c.trailing, LogBolt
			s := open(t, cfg, newLedger())
			if err := s.Bootstrap(); err != nil {
				t.Fatal(err)
			}
			s.lead(t)
			for snapshot := range c.snapshots {
				for i := range 10 {
					s.propose(t, fmt.Sprint(snapshot, "-", i))
				}
				if err := s.TakeSnapshot(t.Context()); err != nil {
					t.Fatal(err)
				}
			}
			s.stop(t)

			n, err := Open(cfg, rejecting{newLedger()})
			if err != nil {
				t.Fatal(err)
			}
			err = n.Run(t.Context())
			corrupt, ok := errors.AsType[*CorruptError](err)
			if !ok || corrupt.Path != filepath.Join(cfg.Dir, snapshotDir, s.snaps.newestID()) || !strings.Contains(corrupt.Remedy, c.remedy) {
				t.Fatalf("Run: %v", err)
			}
			if !c.canBeMoved {
				return
			}
			if err := os.Rename(corrupt.Path, filepath.Join(t.TempDir(), "moved")); err != nil {
				t.Fatal(err)
			}
			if got, want := open(t, cfg, newLedger()).lead(t).ledger.len(), 10*c.snapshots; got != want {
				t.Errorf("after the remedy, the node has %d of %d commands", got, want)
			}
		})
	}
}
