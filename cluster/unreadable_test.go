package cluster

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/doorward/doorward/cluster/changes"
	"github.com/doorward/doorward/fsm"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/glob"
	poll "github.com/doorward/doorward/internal/wait"
	"github.com/doorward/doorward/test/tenanttest"
)

func TestASingleNodeRetainsItsHistoryWhenWritesFail(t *testing.T) {
	for name, restarts := range map[string]bool{"the disk recovers": false, "the node restarts": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := fast(t, t.TempDir())
			dir := filepath.Join(c.Dir, "history")
			c.History, c.ReconcileEvery = changes.New(dir, changes.Retention{}), 20*time.Millisecond
			c.History.SetFileSize(1)
			s, _ := newStore(t, c)
			s.do(t, createUser("alice"))
			var blockers []string // folders with the names that the next file can have
			for i := range iam.Index(20) {
				blockers = append(blockers, filepath.Join(dir, fmt.Sprintf("changes-%016d", s.View().Index()+i)))
				failOnError(t, os.Mkdir(blockers[i], 0o700))
			}
			s.do(t, createUser("bob"))
			poll.Until(t, "the node finds no other source", s.replica.Lost.Load)
			if err := s.raft.TakeSnapshot(t.Context()); err == nil || s.Faults().HistoryError == "" {
				t.Errorf("the snapshot returns %v, and the faults are %+v", err, s.Faults())
			}
			if restarts {
				s.stop(t)
			}
			for _, path := range blockers {
				failOnError(t, os.Remove(path))
			}
			if restarts {
				s = start(t, c)
			}
			poll.Until(t, "the write is repeated", func() bool { return s.Faults().HistoryError == "" })
			s.do(t, createUser("carol"))
			failOnError(t, s.raft.TakeSnapshot(t.Context()))
			users := ""
			for e, err := range c.History.Backward(^iam.Index(0)) {
				failOnError(t, err)
				if u := e.Changed[0].Is.User; u != nil {
					users += u.Name + " "
				}
			}
			if !strings.HasPrefix(users, "carol bob alice ") {
				t.Errorf("the history has %q", users)
			}
		})
	}
}

func failOnError(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func TestAnUnreadableFileStopsTheStartAndStays(t *testing.T) {
	t.Parallel()
	c, now := fast(t, t.TempDir()), time.Now()
	c.Now = func() time.Time { return now }
	s, _ := newStore(t, c)
	failOnError(t, s.raft.TakeSnapshot(t.Context()))
	s.stop(t)
	for _, pattern := range []string{
		"server-id", "cluster.json", "history.json", "last-backup", "last-whole-backup", "actions-used", "access-summary",
		"raft.db", "log/*.log", "snapshots/*/meta.json", "snapshots/*/state.bin", "snapshots/*.sum",
		"usage/source", "usage/stored", "usage/totals/*/index.json", "usage/" + now.UTC().Format(time.DateOnly),
		"usage/" + now.UTC().Format(time.DateOnly) + ".damaged",
	} {
		path, aside := filepath.Join(c.Dir, pattern), filepath.Join(t.TempDir(), "aside")
		found, err := glob.In(c.Dir, pattern)
		if len(found) > 0 {
			path = found[0]
			err = os.Rename(path, aside)
		}
		failOnError(t, err, os.Symlink(path, path)) // not even root can open a link to itself
		n, err := Open(c)
		if err == nil {
			failOnError(t, n.Close())
		}
		if text := fmt.Sprint(err); !strings.Contains(text, path) || !strings.Contains(text, "check the disk") || strings.Contains(text, "away") {
			t.Errorf("%s: the start returns %v", pattern, err)
		}
		if _, err := os.Readlink(path); err != nil {
			t.Fatalf("%s was moved or replaced: %v", pattern, err)
		}
		failOnError(t, os.Remove(path))
		if len(found) > 0 {
			failOnError(t, os.Rename(aside, path))
		}
	}
	start(t, c)
}

func TestAFailedReadDoesNotConnectADrill(t *testing.T) {
	c := Config{Dir: t.TempDir(), Listen: "127.0.0.1:1"}
	failOnError(t, os.Symlink(clusterFile, filepath.Join(c.Dir, clusterFile)))
	if err := c.isolateDrill(); err == nil {
		t.Errorf("the node may be a drill, and would listen at %q", c.Listen)
	}
}

// unsyncedAudit is an audit log on a failed disk.
type unsyncedAudit struct{ AuditLog }

func (unsyncedAudit) Sync() error { return syscall.EIO }

func TestARecoveryThatCannotWriteItsRecordsCanBeRepeated(t *testing.T) {
	t.Parallel()
	c := newTown(t).config(0)
	s, _ := newStore(t, recording(remembering(c)))
	tenant := tenanttest.Start(t, s.forTenant())
	s.makes(t, 0, 3)
	s.records(t, 1)
	want := s.remembers(t)
	s.stop(t)
	failing := recording(remembering(c))
	failing.Audit = unsyncedAudit{failing.Audit}
	if _, _, err := Recover(failing); !strings.Contains(fmt.Sprint(err), syscall.EIO.Error()) {
		t.Fatalf("the recovery returns %v", err)
	}
	_, _, err := Recover(recording(remembering(c)))
	failOnError(t, err)
	s = start(t, recording(remembering(c)))
	if changed, records := s.remembers(t), s.whole(t); changed != want || want < 3 || records == 0 {
		t.Errorf("the node has %d of %d changes, and %d audit records", changed, want, records)
	}
	tenant.Check(s.forTenant())
}

func TestARecoveryTakesNoSnapshotWhileItsHistoryIsUnwritten(t *testing.T) {
	r := &recovering{Writer: changes.Writer{History: changes.New(os.DevNull, changes.Retention{}), Logger: slog.New(slog.DiscardHandler)}}
	entry := iam.HistoryEntry{Index: 1, Changed: []iam.Changed{{Was: iam.Change{Bucket: &iam.Bucket{}}, Is: iam.Change{Bucket: &iam.Bucket{}}}}}
	r.Record([]fsm.Applied{{Index: 1, History: []iam.HistoryEntry{entry}}})
	if _, err := r.Snapshot(); !errors.Is(err, syscall.ENOTDIR) {
		t.Errorf("the error is %v", err)
	}
}
