//go:build linux

package crashtest

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/doorward/doorward/fileserver/internal/servertest"
	"github.com/doorward/doorward/internal/tier"
)

var must = servertest.Must

// setup is a mode on a file system.
type setup struct {
	name       string
	fileSystem string
	isShared   bool
	// hasTwoDisks puts the server's own files on a second disk, whose journal is independent.
	hasTwoDisks       bool
	hasAttributeFiles bool
}

var setups = []setup{
	{name: "private on ext4", fileSystem: "ext4"},
	{name: "private on two XFS", fileSystem: "xfs", hasTwoDisks: true},
	{name: "private without extended attributes on two ext4", fileSystem: "ext4", hasTwoDisks: true, hasAttributeFiles: true},
	{name: "shared on XFS", fileSystem: "xfs", isShared: true},
	{name: "shared on two ext4", fileSystem: "ext4", isShared: true, hasTwoDisks: true},
}

// selectTier runs each mode on one disk in CI, and the other setups in the suite files.
func (s setup) selectTier(t *testing.T) {
	if s.hasTwoDisks || s.hasAttributeFiles {
		tier.Long(t, tier.Files)
	}
}

// cut is the moment and the kind of a power failure.
type cut int

const (
	afterResponse           cut = iota // only what was synced survives
	afterResponseAndJournal            // all names and attributes survive too, but no other content
	beforeSync                         // during the operation
	duringOtherWork                    // another client is at any point of its operation
	cutKinds
)

// round ends with an operation and a power failure.
type round struct {
	last operation
	cut  cut
}

// TestAcknowledgedChangesSurvive ends each operation with each kind of power failure. DOORWARD_SEED selects other sequences.
func TestAcknowledgedChangesSurvive(t *testing.T) {
	seed, err := strconv.ParseUint(cmp.Or(os.Getenv("DOORWARD_SEED"), "1"), 10, 64)
	must(t, err)
	for _, s := range setups {
		t.Run(s.name, func(t *testing.T) {
			s.selectTier(t)
			t.Parallel()
			if err := newHost(t, s, seed, "").play(); err != nil {
				t.Errorf("DOORWARD_SEED=%d: %v", seed, err)
			}
		})
	}
}

// host is a server with its disks and clients.
type host struct {
	t       *testing.T
	random  *rand.Rand
	config  childConfig
	disks   []*servertest.Disk
	server  *child
	workers []*worker
}

const userID = 61001

func newHost(t *testing.T, s setup, seed uint64, omit string) *host {
	if _, _, errno := syscall.AllThreadsSyscall(syscall.SYS_GETPID, 0, 0, 0); s.isShared && errno != 0 {
		t.Skip("NOT TESTED: the shared mode needs CGO_ENABLED=0")
	}
	dir := t.TempDir()
	h := &host{t: t, random: rand.New(rand.NewPCG(seed, 0)), config: childConfig{Dir: dir, Socket: servertest.NewSocket(t), IsShared: s.isShared, Omit: omit}}
	h.disks = []*servertest.Disk{servertest.NewDisk(t, s.fileSystem, dir)}
	if s.hasTwoDisks {
		own := filepath.Join(dir, map[bool]string{true: ".doorward", false: "backend"}[s.isShared])
		h.disks = append(h.disks, servertest.NewDisk(t, s.fileSystem, own))
		must(t, os.Chmod(own, 0o700))
	}
	if s.hasAttributeFiles {
		must(t, os.MkdirAll(filepath.Join(dir, "backend", "attribute-files"), 0o700))
	}
	must(t, os.Chmod(dir, 0o777))
	h.server = startChild(t, h.config)
	t.Cleanup(func() { h.server.kill() })
	for _, bucket := range []string{"plain", "versioned"} {
		h.addWorker(bucket, s.isShared)
	}
	for _, d := range h.disks {
		d.Sync()
	}
	return h
}

func (h *host) addWorker(bucket string, isShared bool) {
	w := &worker{
		Client: servertest.NewClient(h.t, h.config.Socket).As(userID, userID).In(bucket), random: rand.New(rand.NewPCG(h.random.Uint64(), 0)),
		isShared: isShared, hasHistory: bucket == "versioned" && !isShared,
		acknowledged: newState(), contents: map[string]string{}, uploadIDs: map[string]string{}, dates: map[string]time.Time{},
	}
	if h.config.Omit != "" { // a missing sync leaves damaged files
		w.ExpectFaults()
	}
	must(h.t, w.MakeBucket())
	if isShared {
		dropBox := filepath.Join(h.config.Dir, bucket, filepath.Dir(dropKey))
		must(h.t, errors.Join(os.Mkdir(dropBox, 0o700), os.Chmod(dropBox, 0o733)))
	}
	if w.hasHistory {
		must(h.t, w.run(operation{"versioning", (*worker).switchVersioning}, func() {}))
	}
	h.workers = append(h.workers, w)
}

// play returns the first loss.
func (h *host) play() error {
	var rounds []round
	for _, op := range operations {
		for c := range cutKinds {
			rounds = append(rounds, round{op, c})
		}
	}
	h.random.Shuffle(len(rounds), func(i, j int) { rounds[i], rounds[j] = rounds[j], rounds[i] })
	for i, r := range rounds {
		if err := h.playRound(r); err != nil {
			return fmt.Errorf("round %d, cut %d at %s: %w", i, r.cut, r.last.name, err)
		}
	}
	for _, w := range h.workers {
		if err := w.completeUploads(); err != nil {
			return err
		}
	}
	return nil
}

func (h *host) playRound(r round) error {
	first := h.random.IntN(2)
	main, other := h.workers[first], h.workers[1-first]
	for range h.random.IntN(3) {
		if err := main.run(main.randomOperation(), func() {}); err != nil {
			return err
		}
	}
	var background sync.WaitGroup
	if r.cut == duringOtherWork {
		background.Go(func() {
			for other.run(other.randomOperation(), func() {}) == nil {
			}
		})
	}
	sync := 1 + h.random.IntN(1+h.random.IntN(8))
	err := main.run(r.last, func() {
		if r.cut == beforeSync {
			h.server.endAtSync(sync)
		}
	})
	h.server.kill()
	background.Wait()
	if err != nil && r.cut != beforeSync {
		return fmt.Errorf("%w\n%s", err, &h.server.log)
	}
	h.restart(r.cut)
	return errors.Join(main.check(), other.check())
}

func (h *host) restart(c cut) {
	for _, d := range h.disks {
		d.CutPower(c != afterResponse && (c == afterResponseAndJournal && len(h.disks) == 1 || h.random.IntN(3) > 0))
	}
	for _, d := range slices.Backward(h.disks) {
		d.Unmount()
	}
	for _, d := range h.disks {
		d.Mount()
	}
	h.server = startChild(h.t, h.config)
	for _, w := range h.workers {
		w.CloseConnections()
	}
}

func (w *worker) randomOperation() operation {
	for {
		if op := operations[w.random.IntN(len(operations))]; op.name != "completion of two parts" { // it is slow
			return op
		}
	}
}

// check compares the server's state with what it has acknowledged, and continues with the server's state.
func (w *worker) check() error {
	after, interrupted := w.acknowledged.clone(), w.pending
	w.pending = nil
	if interrupted != nil {
		interrupted.apply(after)
	}
	observed, err := w.observe()
	if err == nil {
		err = observed.compare(w.acknowledged, after)
	}
	if err != nil {
		return fmt.Errorf("bucket %s: %w", *w.Bucket, err)
	}
	if interrupted == nil || !interrupted.isRetried {
		w.acknowledged = w.acknowledged.adopt(observed, after)
		return nil
	}
	if err := interrupted.send(); err != nil {
		return fmt.Errorf("bucket %s: the retry: %w", *w.Bucket, err)
	}
	w.acknowledged = after
	return w.check()
}

// completeUploads shows that the parts have survived with their content.
func (w *worker) completeUploads() error {
	for _, key := range slices.Sorted(maps.Keys(w.acknowledged.uploads)) {
		if len(w.acknowledged.uploads[key]) == 0 {
			continue
		}
		if err := w.run(operation{"last completion", func(w *worker) change { return w.completion(key) }}, func() {}); err != nil {
			return err
		}
	}
	return w.check()
}
