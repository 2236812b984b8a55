package raft

// This file replaces a snapshot that is damaged while its node runs. The state in memory is intact, so the node writes a new snapshot
// from it. Otherwise no follower that needs the snapshot could catch up, and the node could not restart.

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	hraft "github.com/hashicorp/raft"

	"github.com/doorward/doorward/internal/durable"
	"github.com/doorward/doorward/internal/platform"
)

const (
	// damagedDir is the folder of a data directory to which damaged snapshots are moved.
	damagedDir = "damaged-snapshots"
	// stateFile is the library's name for the content of a snapshot.
	stateFile = "state.bin"
	// scrubInterval is how often the whole newest snapshot is read, to verify its checksum.
	scrubInterval = time.Hour
)

// snapshotDamage describes a snapshot that cannot be used.
type snapshotDamage struct {
	id  string
	err error
}

// DamagedSnapshot returns the folder of a snapshot that is damaged or missing and has not been replaced yet, or "". It does not
// access the disk.
func (n *Node) DamagedSnapshot() string {
	if d := n.snaps.damage.Load(); d != nil {
		return filepath.Join(n.snaps.dir, d.id)
	}
	return ""
}

// List returns only the newest snapshot. The library skips one that it cannot read, and would start from an older state, or from none.
func (s *snapshotStore) List() ([]*hraft.SnapshotMeta, error) {
	last := s.last.Load()
	list, err := s.SnapshotStore.List()
	if err == nil && last > 0 && (len(list) == 0 || list[0].Index < last) {
		return nil, newUnlistedError(s.dir, s.newestID())
	}
	return list[:min(len(list), 1)], err
}

// newUnlistedError describes a snapshot that the library has skipped. The library has logged the cause.
func newUnlistedError(dir, id string) error {
	return &fs.PathError{Op: "read", Path: filepath.Join(dir, id, metaFile), Err: errors.New("failed; the log has the cause")}
}

// Open verifies and opens a snapshot, and records if the newest one is damaged.
func (s *snapshotStore) Open(id string) (*hraft.SnapshotMeta, io.ReadCloser, error) {
	if d := s.damage.Load(); d != nil && d.id == id { // the library retries without a pause
		return nil, nil, d.err
	}
	if id == s.newestID() {
		if err := s.checkFiles(id); err != nil {
			return nil, nil, err
		}
	}
	meta, r, err := s.SnapshotStore.Open(id)
	return meta, r, s.recordDamage(id, err)
}

func (s *snapshotStore) newestID() string {
	id, _ := s.newest.Load().(string)
	return id
}

// checkFiles verifies the description of a snapshot, and that its content exists.
func (s *snapshotStore) checkFiles(id string) error {
	_, err := os.Stat(filepath.Join(s.dir, id, stateFile))
	if err == nil {
		err = checkMeta(s.dir, id)
	}
	return s.recordDamage(id, err)
}

// recordDamage returns err. An older snapshot does not count: the library may just have removed it.
func (s *snapshotStore) recordDamage(id string, err error) error {
	if err != nil && !platform.IsShortage(err) && id == s.newestID() {
		s.damage.CompareAndSwap(nil, &snapshotDamage{id, err})
	}
	return err
}

// verifyNewest checks the files of the newest snapshot. With scrub, it reads the content too.
func (s *snapshotStore) verifyNewest(scrub bool) {
	id := s.newestID()
	if id == "" || s.checkFiles(id) != nil || !scrub {
		return
	}
	if _, r, err := s.Open(id); err == nil {
		r.Close()
	}
}

// repairLoop verifies the newest snapshot, and replaces it if it is damaged.
func (n *Node) repairLoop(ctx context.Context) {
	tick := time.NewTicker(sizeCheckInterval)
	defer tick.Stop()
	scrubbed := time.Now()
	var logged *snapshotDamage
	for {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
		scrub := time.Since(scrubbed) >= scrubInterval
		if scrub {
			scrubbed = time.Now()
		}
		n.snaps.verifyNewest(scrub)
		d := n.snaps.damage.Load()
		if d == nil {
			continue
		}
		if d != logged {
			logged = d
			n.log.Error("the newest snapshot is damaged; writing a new one", "folder", n.DamagedSnapshot(), "error", d.err)
		}
		if err := n.replaceSnapshot(ctx, d.id); err != nil {
			n.log.Debug("cannot replace the snapshot yet", "error", err)
			continue
		}
		n.snaps.damage.Store(nil)
		n.log.Info("damaged snapshot replaced", "moved_to", filepath.Join(n.cfg.Dir, damagedDir, d.id))
	}
}

// replaceSnapshot moves a damaged snapshot away only after there is a new one. After a crash in between, the node would otherwise start
// from an older state.
func (n *Node) replaceSnapshot(ctx context.Context, id string) error {
	if id == n.snaps.newestID() {
		if err := await(ctx, n, n.raft.Snapshot()); err != nil {
			return fmt.Errorf("raft: snapshot: %w", err)
		}
	}
	aside := filepath.Join(n.cfg.Dir, damagedDir)
	if err := os.MkdirAll(aside, 0o700); err != nil {
		return fmt.Errorf("raft: %w", err)
	}
	if err := removeOldest(aside, n.cfg.SnapshotsKept-1); err != nil { // a disk that damages every snapshot must not fill up
		return fmt.Errorf("raft: %w", err)
	}
	if err := durable.Rename(filepath.Join(n.snaps.dir, id), filepath.Join(aside, id)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return durable.SyncDir(n.snaps.dir)
}

// removeOldest removes the snapshots in a folder, except for the newest ones.
func removeOldest(dir string, keep int) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	folders := snapshotFolders(entries)
	for _, name := range folders[:max(len(folders)-keep, 0)] {
		if err := os.RemoveAll(filepath.Join(dir, name)); err != nil {
			return err
		}
	}
	return nil
}
