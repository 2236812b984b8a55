package raft

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/cespare/xxhash/v2"
	hraft "github.com/hashicorp/raft"

	"github.com/doorward/doorward/internal/durable"
)

// The folder of a data directory that holds the snapshots, and the file in each
// that describes it.
const (
	snapshotDir = "snapshots"
	metaFile    = "meta.json"
)

// snapshotStore keeps snapshots on disk and the log in agreement with them.
type snapshotStore struct {
	hraft.SnapshotStore
	dir  string // of the snapshots
	disk *disk
	log  *logStore
	last atomic.Uint64 // entry of the newest, zero if there is none

	creating   sync.Mutex // held by Create
	completing sync.Mutex // a snapshot of this node and one of the leader can be completed at once

	newest atomic.Value                   // string: its ID
	damage atomic.Pointer[snapshotDamage] // nil: none is known

	configurations *configurations // hears of those in snapshots
}

// Create begins a snapshot.
func (s *snapshotStore) Create(version hraft.SnapshotVersion, index, term uint64, servers hraft.Configuration, serversIndex uint64, t hraft.Transport) (hraft.SnapshotSink, error) {
	s.creating.Lock()
	defer s.creating.Unlock()
	sink, err := s.SnapshotStore.Create(version, index, term, servers, serversIndex, t)
	if err != nil {
		return nil, errors.Join(err, s.removeStatelessLocked(index, term))
	}
	return &snapshotSink{sink, s, index, term, configuration{serversIndex, servers.Servers}}, nil
}

// removeStatelessLocked deletes the folder of a failed Create, whose name the library does not return. The folder of a
// snapshot in progress has a state file, which the library creates last.
func (s *snapshotStore) removeStatelessLocked(index, term uint64) error {
	names, err := fs.Glob(os.DirFS(s.dir), fmt.Sprintf("%d-%d-*.tmp", term, index))
	for _, name := range names {
		if folder := filepath.Join(s.dir, name); isMissing(filepath.Join(folder, stateFile)) {
			err = errors.Join(err, os.RemoveAll(folder))
		}
	}
	return err
}

type snapshotSink struct {
	hraft.SnapshotSink
	store       *snapshotStore
	index, term uint64
	members     configuration
}

// Write appends to the snapshot. A failure costs the snapshot, not the node.
func (k *snapshotSink) Write(p []byte) (n int, err error) {
	err = k.store.disk.timed(OpSnapshotWrite, func() error {
		n, err = k.SnapshotSink.Write(p)
		return err
	})
	return n, err
}

// Cancel deletes the unfinished snapshot. The library leaves its folder if it cannot write, as on a full disk.
func (k *snapshotSink) Cancel() error {
	err := k.SnapshotSink.Cancel()
	folder := filepath.Join(k.store.dir, k.ID()+".tmp")
	_ = os.Truncate(filepath.Join(folder, stateFile), 0) // frees the space even if the library has left the file open
	return errors.Join(err, os.RemoveAll(folder))
}

// Close makes the snapshot valid and durable.
func (k *snapshotSink) Close() error {
	if err := k.store.disk.timed(OpSnapshotClose, k.SnapshotSink.Close); err != nil {
		return errors.Join(err, k.Cancel())
	}
	if err := sumMeta(k.store.dir, k.ID()); err != nil {
		return err
	}
	dropped, err := dropConflict(k.store.log, k.index, k.term)
	if err != nil {
		return err
	}
	if !k.store.setNewest(k.index, k.ID()) {
		return errSuperseded
	}
	k.store.configurations.saw(k.members.index, k.members.servers)
	if dropped {
		k.store.disk.fail(fmt.Errorf("%w: the snapshot at %d replaced a log that had diverged", ErrRestart, k.index))
	}
	return nil
}

// errSuperseded keeps the library from taking an older snapshot for its newest.
var errSuperseded = errors.New("a newer snapshot was completed in the meantime")

// setNewest records a completed snapshot, unless there is a newer one.
func (s *snapshotStore) setNewest(index uint64, id string) bool {
	s.completing.Lock()
	defer s.completing.Unlock()
	if index < s.last.Load() {
		return false
	}
	s.last.Store(index)
	s.newest.Store(id)
	return true
}

// covered returns the last entry that the newest snapshot has and the state machine
// too; zero if there is none.
func (n *Node) covered() uint64 {
	select {
	case <-n.running:
	case <-n.stopping:
		return 0
	}
	last := n.snaps.last.Load()
	// A snapshot that came from elsewhere is durable before it is in effect. The state machine's index omits changes of the members.
	if last > n.raft.AppliedIndex() {
		return 0
	}
	return last
}

// hasEntry reads the log first, because a snapshot is completed before its entries are compacted.
func (n *Node) hasEntry(index, term uint64) bool {
	var entry hraft.Log
	if n.entries.read(index, &entry) == nil && entry.Term == term {
		return true
	}
	return index <= n.covered()
}

// dropConflict empties a log that contradicts a durable snapshot: its entry at the
// snapshot's index is of another term, so it was never committed. The library
// keeps such a log, then finds that what follows the snapshot does not fit, and
// asks for the snapshot again, for ever (hashicorp/raft#697). What it has in memory
// about its log cannot be corrected from outside; hence the restart.
func dropConflict(log *logStore, index, term uint64) (bool, error) {
	var entry hraft.Log
	switch err := log.read(index, &entry); {
	case err == hraft.ErrLogNotFound:
		return false, nil
	case err != nil:
		return false, err
	case entry.Term == term:
		return false, nil
	}
	first, err := log.FirstIndex()
	if err != nil {
		return false, err
	}
	last, err := log.LastIndex()
	if err != nil {
		return false, err
	}
	return true, log.DeleteRange(first, last)
}

// The description of a snapshot names the members of the cluster and has no
// checksum, so it gets one in a file beside the snapshot's folder.
const sumSuffix = ".sum"

func sumMeta(dir, id string) error {
	text, err := os.ReadFile(filepath.Join(dir, id, metaFile))
	if err != nil {
		return fmt.Errorf("raft: %w", err)
	}
	return durable.Write(filepath.Join(dir, id+sumSuffix), fmt.Appendf(nil, "%016x\n", xxhash.Sum64(text)))
}

// removeUnfinished deletes what crashes left behind: snapshots that were never
// finished, which the library passes over and keeps; older ones that it had begun
// to remove, and so are without a description; and checksums without a snapshot.
func removeUnfinished(dir string) error {
	entries, err := os.ReadDir(dir)
	if os.IsNotExist(err) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("raft: %w", err)
	}
	newest := ""
	if folders := snapshotFolders(entries); len(folders) > 0 {
		newest = folders[len(folders)-1]
	}
	for _, e := range entries {
		path := filepath.Join(dir, e.Name())
		if strings.HasSuffix(e.Name(), ".tmp") || isOrphan(path) || e.IsDir() && e.Name() != newest && isMissing(filepath.Join(path, metaFile)) {
			if err := os.RemoveAll(path); err != nil {
				return fmt.Errorf("raft: remove unfinished snapshot: %w", err)
			}
		}
	}
	return nil
}

// isOrphan reports whether path is a checksum whose snapshot is gone.
func isOrphan(path string) bool {
	snapshot, isSum := strings.CutSuffix(path, sumSuffix)
	return isSum && isMissing(snapshot)
}

func isMissing(path string) bool {
	_, err := os.Stat(path)
	return os.IsNotExist(err)
}

// snapshotFolders returns the finished snapshots, ordered by the term, index and time that their names consist of.
func snapshotFolders(entries []os.DirEntry) (names []string) {
	positions := map[string][]uint64{}
	for _, e := range entries {
		at := make([]uint64, 3)
		if n, _ := fmt.Sscanf(e.Name(), "%d-%d-%d", &at[0], &at[1], &at[2]); n != 3 || !e.IsDir() || strings.HasSuffix(e.Name(), ".tmp") {
			continue
		}
		positions[e.Name()] = at
		names = append(names, e.Name())
	}
	slices.SortFunc(names, func(a, b string) int { return slices.Compare(positions[a], positions[b]) })
	return names
}

// checkSnapshots reads the newest snapshot through, checksum included, and returns
// its description; zero if there is none. The library would fall back on an older
// one, which is right only if the log still reaches back that far: so a person
// decides.
func checkSnapshots(dir string, store hraft.SnapshotStore) (newest hraft.SnapshotMeta, err error) {
	folders, err := checkSnapshotMeta(dir)
	if err != nil || len(folders) == 0 {
		return newest, err
	}
	list, err := store.List()
	if err != nil {
		return newest, err
	}
	if last := folders[len(folders)-1]; !slices.ContainsFunc(list, func(m *hraft.SnapshotMeta) bool { return m.ID == last }) {
		return newest, newUnlistedError(dir, last)
	}
	_, r, err := store.Open(list[0].ID)
	if err != nil {
		return newest, newCorruptError(filepath.Join(dir, list[0].ID), err, snapshotRemedy(dir))
	}
	defer r.Close()
	if _, err := io.Copy(io.Discard, r); err != nil {
		return newest, fmt.Errorf("raft: read snapshot: %w", err)
	}
	return *list[0], nil
}

// explainUnreadSnapshot adds the folder and the remedy to the reason why the state machine has rejected the newest snapshot.
func (n *Node) explainUnreadSnapshot(cause error) error {
	folder := filepath.Join(n.snaps.dir, n.snaps.newestID())
	if !errors.Is(cause, ErrCorrupt) { // such as the snapshot of a later release
		return fmt.Errorf("cannot load the snapshot %s: %w", folder, cause)
	}
	if first, _ := n.entries.FirstIndex(); first == 1 {
		return newCorruptError(folder, cause, "move that folder away, and start the node again: its log is complete")
	}
	return newCorruptError(folder, cause, snapshotRemedy(n.snaps.dir))
}

// snapshotRemedy says what to do about a damaged snapshot. If it is the only one, the log behind it
// may be empty, and a node without both would begin a store without users.
func snapshotRemedy(dir string) string {
	entries, _ := os.ReadDir(dir)
	there := 0
	for _, e := range entries {
		if e.IsDir() && !strings.HasSuffix(e.Name(), ".tmp") {
			there++
		}
	}
	if there < 2 {
		return "it is the only snapshot, so leave it there: " + logRemedy
	}
	return "move that folder away to fall back on the snapshot before it and the log, or, in a cluster, remove this node (doorward cluster remove), move the whole data directory away and join again"
}

// checkSnapshotMeta finds snapshots that the library would pass over because their
// description is unreadable, or would believe though it has changed. It returns
// all snapshots, the newest last.
func checkSnapshotMeta(path string) (folders []string, err error) {
	entries, err := os.ReadDir(path)
	if err != nil {
		return nil, fmt.Errorf("raft: %w", err)
	}
	for _, e := range entries {
		if !e.IsDir() || strings.HasSuffix(e.Name(), ".tmp") {
			continue
		}
		if err := checkMeta(path, e.Name()); err != nil {
			return nil, newCorruptError(filepath.Join(path, e.Name(), metaFile), err, snapshotRemedy(path))
		}
	}
	return snapshotFolders(entries), nil
}
