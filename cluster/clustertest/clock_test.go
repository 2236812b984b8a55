package clustertest

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/doorward/doorward/cluster"
	"github.com/doorward/doorward/cluster/changes"
	"github.com/doorward/doorward/cluster/enrol"
	"github.com/doorward/doorward/cluster/pki"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/clockguard"
	"github.com/doorward/doorward/internal/health"
	"github.com/doorward/doorward/internal/tier"
)

const fortyDays = 40 * 24 * time.Hour

func (n *Node) setWrongClock(offset time.Duration) {
	n.SetClock(offset)
	n.world.Await("the node reports its clock", 5*time.Minute, func() bool { return n.Ailment().Condition == health.NodeClockWrong })
}

func TestANodeWithAWrongClockProposesNothing(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := New(t, 3, nil)
		for i, offset := range []time.Duration{fortyDays, -time.Hour} {
			wrong, name := w.Follower(), fmt.Sprint("user", i)
			wrong.setWrongClock(offset)
			before := w.Leader().View().Index()
			_, err := wrong.Do(t.Context(), createUser(name))
			for _, err := range []error{err, wrong.PutForwarded(t.Context(), 0)} {
				if !errors.Is(err, iam.ErrUnchanged) || !strings.Contains(err.Error(), "clock") {
					t.Fatalf("with an offset of %v, the error is %v", offset, err)
				}
			}
			if after := w.Leader().View().Index(); after != before {
				t.Errorf("the log has grown from %d to %d", before, after)
			}
			wrong.SetClock(0)
			w.Await("the node is healthy", time.Minute, func() bool { return wrong.Trouble() == "" })
			wrong.MustCreate(name)
		}
	})
}

func TestAnIrreplaceableNodeWithAWrongClockStillProposes(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := New(t, 3, nil)
		followers := w.Others(w.Leader())
		followers[0].setWrongClock(time.Hour)
		followers[1].FillDisk(0)
		w.Leader().FillDisk(0)
		w.Await("no other node is healthy", time.Minute, func() bool { return !followers[0].IsReplaceable() })
		if _, err := followers[0].Do(t.Context(), createUser("alice")); !errors.Is(err, cluster.ErrDiskFull) {
			t.Errorf("the command has not reached the leader: %v", err)
		}
	})
}

func TestALeaderWhoseClockJumpsDeletesNoValidSession(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := New(t, 3, func(c *cluster.Config) { c.ExpireEvery = 30 * time.Millisecond }) // before the node notices the jump
		leader := w.Leader()
		leader.MustCreate("alice")
		alice, _ := leader.View().User(iam.FirstAccount, "alice")
		secret, err := leader.SealSecret("ASIA1", []byte("secret"))
		leader.must(err)
		now := iam.At(time.Now())
		result, err := leader.Do(t.Context(), iam.CreateSession{Session: iam.Session{
			Key: "ASIA1", Secret: secret, Kind: iam.SessionSelf, Parent: alice.Ref(), ParentID: alice.ID, Issued: now, Expires: now.Add(20 * time.Second),
		}})
		leader.must(errors.Join(err, refusal(result)))
		time.Sleep(2500 * time.Millisecond) // between two comparisons of the clocks
		leader.setWrongClock(fortyDays)
		isDeleted := func() bool { return w.Leader().View().Len(iam.TableSessions) == 0 }
		if isDeleted() {
			t.Fatal("the valid session is deleted")
		}
		w.Await("the session expires", 2*time.Minute, isDeleted)
	})
}

// slowTimers makes long simulated times cheap.
func slowTimers(c *cluster.Config) {
	c.Raft.Heartbeat, c.Raft.Election, c.Raft.Lease = 10*time.Second, 10*time.Second, 10*time.Second
	c.Raft.CommitInterval = 2 * time.Second
	c.Raft.StallLimit, c.Raft.StallWarning = time.Minute, 30*time.Second
	c.ReconcileEvery = 10 * time.Second
	c.Timeout = time.Minute
}

// expiringAudit is an empty audit log with one old file.
type expiringAudit struct {
	cluster.AuditLog
	file string
}

func (expiringAudit) Open() error              { return nil }
func (expiringAudit) Sync() error              { return nil }
func (expiringAudit) IsProgressing() bool      { return false }
func (expiringAudit) Close() error             { return nil }
func (expiringAudit) Place() iam.AuditHead     { return iam.AuditHead{} }
func (a expiringAudit) Expire(time.Time) error { return os.RemoveAll(a.file) }

func TestANodePostponesDeletionByAge(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := New(t, 3, func(c *cluster.Config) {
			slowTimers(c)
			c.History = changes.New(filepath.Join(c.Dir, "history"), changes.Retention{Age: time.Minute})
			c.Audit = expiringAudit{file: filepath.Join(c.Dir, "old-audit")}
		})
		right, wrong := w.Leader(), w.Follower()
		right.MustCreate("alice")
		oldFiles := []string{"old-audit", "usage/1990-01-01", "usage/sizes/1990-01-01"}
		for _, n := range []*Node{right, wrong} {
			for _, name := range oldFiles {
				path := filepath.Join(n.cfg.Dir, name)
				n.must(os.MkdirAll(filepath.Dir(path), 0o700))
				n.must(os.WriteFile(path, nil, 0o600))
			}
		}
		wantRetained := func(when string, n *Node, want bool) {
			for _, name := range oldFiles {
				if _, err := os.Stat(filepath.Join(n.cfg.Dir, name)); (err == nil) != want {
					t.Errorf("%s: %s exists: %v", when, name, !want)
				}
			}
			if (n.History().Oldest() != 0) != want {
				t.Errorf("%s: the history has entries: %v", when, !want)
			}
		}
		wrong.setWrongClock(fortyDays)
		time.Sleep(5 * time.Minute)
		wantRetained("after the start", right, true)
		time.Sleep(clockguard.Delay)
		wantRetained("an hour later", right, false)
		wantRetained("with a wrong clock", wrong, true)
	})
}

// renewAt renews a sidecar's certificate at the first of the nodes that issues one.
func (m *member) renewAt(w *World, hosts ...string) {
	w.t.Helper()
	if err := enrol.Renew(w.t.Context(), enrol.Config{Dir: m.config.State, Carrier: m.config.Carrier, Addresses: func() []string { return hosts }}); err != nil {
		w.t.Fatal(err)
	}
}

func (m *member) hasValidCertificate() bool {
	_, from, _, err := pki.FilesIn(m.config.State).Identity()
	return err == nil && from.Before(time.Now())
}

func TestASidecarRenewsACertificateFromTheFuture(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := New(t, 1, func(c *cluster.Config) {
			ownTLS(c)
			slowTimers(c)
		})
		n := w.Leader()
		m := w.member("s1", n)
		m.caughtUp(n)
		time.Sleep(time.Minute)
		for _, wrongFor := range []time.Duration{0, 20 * time.Minute} {
			n.SetClock(fortyDays)
			m.renewAt(w, n.host)
			time.Sleep(wrongFor)
			if m.hasValidCertificate() {
				t.Fatal("the certificate is not from the future")
			}
			n.SetClock(0)
			time.Sleep(3 * time.Minute) // the sidecar serves for 15
			if !m.hasValidCertificate() {
				t.Fatalf("no renewal after the clock was wrong for %v", wrongFor)
			}
		}
		n.MustCreate("alice")
		m.caughtUp(n)
	})
}

func TestANodeWithAWrongClockIssuesNoCertificate(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := New(t, 3, ownTLS)
		m := w.member("s1", w.Leader())
		m.stop()
		wrong := w.Follower()
		wrong.setWrongClock(fortyDays)
		m.renewAt(w, wrong.host, w.Leader().host)
		if !m.hasValidCertificate() {
			t.Error("the certificate is from the future")
		}
	})
}
