package cluster

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/doorward/doorward/cluster/recovery"
	"github.com/doorward/doorward/raft"
	"github.com/doorward/doorward/test/tenanttest"
)

func TestANodeDoesNotStartUntilAnInterruptedRestoreIsRepeated(t *testing.T) {
	t.Run("at the first write to a new directory", func(t *testing.T) { interruptRestore(t, false, ".") })
	t.Run("in the directory of an uninitialized node", func(t *testing.T) { interruptRestore(t, true, clusterFile) })
}

// interruptRestore makes the disk fail as soon as a file exists.
func interruptRestore(t *testing.T, isUsed bool, file string) {
	t.Parallel()
	w := newTown(t)
	s, _ := newStore(t, w.config(0))
	tenant := tenanttest.Start(t, s.forTenant())
	saved := backup(t, s.Node)
	s.stop(t)

	c, failing := w.config(1), w.config(1)
	if isUsed {
		start(t, c).stop(t)
	}
	failing.Raft.Disk = func(raft.DiskOp) error {
		if _, err := os.Stat(filepath.Join(c.Dir, file)); err == nil {
			return errors.New("the disk is full")
		}
		return nil
	}
	if _, err := Restore(failing, bytes.NewReader(saved)); err == nil {
		t.Fatal("the restore was not interrupted")
	}
	if _, err := Open(c); !strings.Contains(fmt.Sprint(err), "repeat `doorward backup restore`") {
		t.Fatalf("the start returns %v", err)
	}
	if _, err := Restore(c, bytes.NewReader(saved)); err != nil {
		t.Fatal(err)
	}
	tenant.Check(start(t, c).forTenant())
	if _, err := os.Stat(filepath.Join(c.Dir, recovery.Marker)); err == nil {
		t.Error("the marker remains, and would block a later rejoin")
	}
}

func TestANodeCreatesNothingBesideAHalfMovedStore(t *testing.T) {
	t.Parallel()
	c := newTown(t).config(0)
	if err := os.MkdirAll(filepath.Join(c.Dir, recovery.IncompleteAside, "log"), 0o700); err != nil {
		t.Fatal(err)
	}
	if _, err := Open(c); !strings.Contains(fmt.Sprint(err), "--replace-store") {
		t.Errorf("the start returns %v", err)
	}
	if entries, err := os.ReadDir(c.Dir); err != nil || len(entries) != 1 {
		t.Errorf("the directory has %v, %v", entries, err)
	}
}
