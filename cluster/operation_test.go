package cluster

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/doorward/doorward/api/audit"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/wire"
	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/test/tenanttest"
)

// operated gives a node an audit log that records operations.
func operated(c Config) Config {
	c = recording(c)
	c.EncodeOperation = func(o Operation) []byte {
		text, _ := json.Marshal(struct {
			Sequence  uint64 `json:"sequence,omitempty"`
			Operation Operation
		}{o.Sequence, o})
		return text
	}
	return c
}

// operations returns the operations in a node's audit log, after verifying that log.
func (s *started) operations(t *testing.T) (all []Operation) {
	t.Helper()
	s.whole(t)
	entries, err := audit.Read(audit.StoreDir(filepath.Join(s.cfg.Dir, "audit")), 0, 1000)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		var r struct{ Operation *Operation }
		if err := json.Unmarshal(e.Record, &r); err != nil {
			t.Fatal(err)
		}
		if r.Operation != nil {
			all = append(all, *r.Operation)
		}
	}
	return all
}

// stoppedWithRecords returns the configuration and a backup of a stopped node that has five audit records and a tenant.
func stoppedWithRecords(t *testing.T, w *town) (c Config, backup []byte, tenant *tenanttest.Tenant) {
	t.Helper()
	c = w.config(0)
	c.Raft.TrailingLogs = 1
	s, _ := newStore(t, operated(c))
	tenant = tenanttest.Start(t, s.forTenant())
	s.records(t, 5)
	var saved bytes.Buffer
	if err := errors.Join(s.WriteSnapshot(t.Context(), &saved, false), s.raft.TakeSnapshot(t.Context())); err != nil {
		t.Fatal(err)
	}
	s.stop(t)
	return c, saved.Bytes(), tenant
}

// The joining node cannot encode operations, like a node of an earlier release.
func TestEveryNodeHasTheRecordOfARestoreOrRecovery(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	for _, action := range []string{"Restore", "Recover"} {
		t.Run(action, func(t *testing.T) {
			t.Parallel()
			w := newTown(t)
			c, backup, tenant := stoppedWithRecords(t, w)
			var err error
			if action == "Restore" {
				c = w.config(1)
				_, err = Restore(operated(c), bytes.NewReader(backup))
			} else {
				_, _, err = Recover(operated(c))
			}
			if err != nil {
				t.Fatal(err)
			}
			start(t, operated(c)).stop(t) // a restart neither repeats nor loses the record
			first, second := start(t, operated(c)), start(t, recording(w.config(2)))
			tenant.Check(first.forTenant())
			first.records(t, 1)
			if err := second.Join(t.Context(), []string{first.Address()}); err != nil {
				t.Fatal(err)
			}
			second.records(t, 1)
			w.until("both nodes have the same log", func() bool {
				return first.Audit().Place().Sequence == 8 && second.Audit().Place() == first.Audit().Place()
			})
			for _, s := range []*started{first, second} {
				got := s.operations(t)
				if len(got) != 1 || got[0].Action != action || got[0].Sequence != 6 || got[0].Until == 0 || got[0].Missing != 0 || s.whole(t) != 8 {
					t.Errorf("%d records with the operations %+v", s.whole(t), got)
				}
			}
		})
	}
}

func TestARepeatedRecoveryHasOneRecord(t *testing.T) {
	t.Parallel()
	c, _, tenant := stoppedWithRecords(t, newTown(t))
	failing := operated(c)
	disk := &smallDisk{AuditLog: failing.Audit}
	disk.full.Store(true)
	failing.Audit = disk
	failing.EncodeOperation = func(Operation) []byte { return []byte(`{"sequence":6,"interrupted":true}`) }
	if _, _, err := Recover(failing); !errors.Is(err, syscall.ENOSPC) {
		t.Fatalf("a recovery whose record is not durable: %v", err)
	}
	if _, _, err := Recover(operated(c)); err != nil {
		t.Fatal(err)
	}
	s := start(t, operated(c))
	tenant.Check(s.forTenant())
	s.records(t, 1)
	if got := s.operations(t); len(got) != 1 || got[0].Sequence != 6 || s.whole(t) != 7 {
		t.Errorf("%d records with the operations %+v", s.whole(t), got)
	}
}

func TestTheRecordOfARecoveryCountsTheRecordsThatTheNodeLacks(t *testing.T) {
	t.Parallel()
	c, _, tenant := stoppedWithRecords(t, newTown(t))
	dir := filepath.Join(c.Dir, "audit")
	if err := os.RemoveAll(dir); err != nil {
		t.Fatal(err)
	}
	if _, _, err := Recover(operated(c)); err != nil {
		t.Fatal(err)
	}
	s := start(t, operated(c))
	tenant.Check(s.forTenant())
	s.records(t, 1)
	if got := s.operations(t); len(got) != 1 || got[0].Missing != 5 {
		t.Errorf("the operations are %+v", got)
	}
	if found, err := audit.Verify(dir); err != nil || found.FirstSequence != 6 || found.Records != 2 {
		t.Errorf("%+v, %v", found, err)
	}
}

func TestTheRootKeyIsReplacedWithARecordIfTheClusterHasAnAuditLog(t *testing.T) {
	t.Parallel()
	shared := wire.LevelOf(iam.PutRecords{})
	for _, level := range []uint16{shared - 1, shared} {
		c := operated(fast(t, t.TempDir()))
		c.Level = level
		s, _ := newStore(t, c)
		(&town{t: t}).until("the store has the level", func() bool { return s.View().Level() == level })
		key, err := s.ReplaceRootKey(t.Context())
		if err != nil {
			t.Fatalf("at level %d: %v", level, err)
		}
		if level < shared {
			continue
		}
		if got := s.operations(t); len(got) != 1 || got[0].Node != s.ID() || len(got[0].Issued) != 1 || got[0].Issued[0] != key.ID {
			t.Errorf("the operations are %+v", got)
		}
	}
}
