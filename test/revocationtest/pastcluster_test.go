package revocationtest

import (
	"bytes"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/doorward/doorward/api"
	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/cluster"
	"github.com/doorward/doorward/cluster/changes"
	"github.com/doorward/doorward/cluster/clustertest"
	"github.com/doorward/doorward/internal/race"
	"github.com/doorward/doorward/internal/tier"
)

// use makes a node the one that the site calls, once it has caught up. Its API's clock is wrong by skew.
func (s *site) use(w *clustertest.World, n *clustertest.Node, skew time.Duration) {
	w.Await("the node's history", 2*time.Minute, func() bool {
		v, err := n.Consistent(s.t.Context())
		_, to := n.History().Reach()
		return err == nil && to >= v.Index()
	})
	s.clock.Store(max(s.clock.Load(), time.Now().UnixMilli()))
	var err error
	s.node = n.Node
	s.api, err = api.New(call.Config{
		Store: n.Node, Secrets: n.Node, Tokens: n.Node, History: n.History(), Limits: call.Limits{Requests: -1},
		Now: func() time.Time { return s.now().Add(skew) },
	})
	s.check(err)
}

// startChronicle runs a test in virtual time, with one node that takes snapshots early.
func startChronicle(t *testing.T, test func(*clustertest.World, *chronicle)) {
	tier.CI(t)
	if race.Enabled {
		t.Skip("the race detector needs one thread for virtual time: see package clustertest")
	}
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := clustertest.New(t, 1, func(c *cluster.Config) {
			clustertest.ShortLogs(c)
			clustertest.WithHistory(c)
		})
		key, err := w.Leader().ReplaceRootKey(t.Context())
		s := &site{t: t, root: credential{id: string(key.ID), secret: string(key.Secret.Reveal())}}
		s.check(err)
		s.use(w, w.Leader(), 0)
		test(w, newChronicle(s.newTenant(""), 7))
	})
}

// awaitClock lets the nodes' own clocks reach that of the API.
func (c *chronicle) awaitClock() { time.Sleep(time.Until(c.now()) + time.Second) }

// wantEarliest returns the time that the error for an earlier time names, and checks that it can be answered.
func (c *chronicle) wantEarliest(at time.Time, reason string) time.Time {
	c.t.Helper()
	r := c.tryPast(at, at)
	earliest, err := time.Parse(time.RFC3339, regexp.MustCompile(`\d{4}-[\d-]+T[\d:.]+Z`).FindString(r.body))
	if r.status != http.StatusBadRequest || !strings.Contains(r.body, reason) || err != nil {
		c.t.Fatalf("want an error with %q: %d %s", reason, r.status, r.body)
	}
	c.must(c.tryPast(earliest, earliest))
	return earliest
}

func TestPastAccessOnThreeNodes(t *testing.T) {
	startChronicle(t, func(w *clustertest.World, c *chronicle) {
		c.play(30)
		c.awaitClock()
		w.Leader().AwaitSnapshot()
		w.Join(w.Add())
		late := w.Add()
		w.Join(late)
		w.AwaitVoters(3)
		c.use(w, late, 0)
		c.verify()

		w.Node(1).Crash()
		c.use(w, w.Node(0), 0)
		c.play(10)
		w.Node(1).Restart()
		c.use(w, w.Node(1), 0)
		c.verify()

		c.pass(5 * time.Minute)
		c.use(w, w.Node(0), 0)
		c.query(c.admin, "CreateGroup", "GroupName", "punctual")
		c.pass(time.Minute)
		c.use(w, late, -4*time.Minute)
		c.query(c.admin, "CreateGroup", "GroupName", "misdated")
		c.use(w, w.Node(0), 0)
		misdated := c.now()
		c.pass(time.Minute)
		c.query(c.admin, "CreateGroup", "GroupName", "next")
		for _, at := range []time.Time{c.moments[0].at, misdated.Add(-3 * time.Minute), misdated.Add(-time.Second)} {
			if earliest := c.wantEarliest(at, "clock was wrong"); earliest.Before(misdated) {
				t.Errorf("%v can be answered, although the misdated change is from %v", earliest, misdated)
			}
		}
		c.moments = nil
		c.play(10)
		c.verify()

		var backup bytes.Buffer
		c.check(late.WriteSnapshot(c.t.Context(), &backup, false))
		c.play(3)
		c.awaitClock()
		for i := range 3 {
			w.Node(i).Stop()
		}
		c.check(os.RemoveAll(late.Config().Dir))
		_, err := cluster.Restore(*late.Config(), &backup)
		c.check(err)
		late.Restart()
		time.Sleep(time.Minute) // until it has found that no node has the earlier history
		late.MustCreate("first")
		c.use(w, late, 0)
		lost := c.moments[len(c.moments)-1].at
		if earliest := c.wantEarliest(lost, ""); !earliest.After(lost) {
			t.Errorf("%v can be answered after a restore", earliest)
		}
		c.moments, c.erased = nil, map[string]time.Time{}
		c.play(10)
		c.verify()
	})
}

func TestARestoredDataDirectoryGivesAnUnknownRow(t *testing.T) {
	startChronicle(t, func(w *clustertest.World, c *chronicle) {
		n, copied := w.Node(0), filepath.Join(c.t.TempDir(), "copy")
		dir := n.Config().Dir
		early := c.now()
		c.pass(time.Minute)
		c.query(c.admin, "CreateUser", "UserName", "saved")
		n.Stop()
		c.check(os.CopyFS(copied, os.DirFS(dir)))
		n.Restart()
		c.use(w, n, 0)
		c.createUser("lost", allow("", "s3:*"))
		c.pass(time.Minute)
		lost := c.now()
		c.wantStatus(c.tryPast(lost, lost), http.StatusOK, `"lost`)
		c.awaitClock()
		n.Stop()
		c.check(os.RemoveAll(dir))
		c.check(os.Rename(copied, dir))
		c.check(changes.RecordRestore(filepath.Join(dir, "history"), time.Now()))
		n.Restart()
		time.Sleep(time.Second)
		c.use(w, n, 0)
		c.query(c.admin, "CreateUser", "UserName", "new")
		for at, isLost := range map[time.Time]bool{early: false, lost: true, c.now(): false} {
			if body := c.must(c.tryPast(at, at)).body; strings.Contains(body, `"kind":"unknown","name":"changes that a restore has lost"`) != isLost {
				t.Errorf("at %v, want a row for the restore: %v, in %s", at, isLost, body)
			}
		}
	})
}
