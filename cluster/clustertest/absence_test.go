package clustertest

import (
	"bytes"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/doorward/doorward/cluster"
)

const oneYear = 366 * 24 * time.Hour

// TestStoreAndSidecarThatWereOffForAYearComeBack lets all certificates expire while nothing
// runs. The store then starts as it was, or from a backup of that time.
func TestStoreAndSidecarThatWereOffForAYearComeBack(t *testing.T) {
	t.Parallel()
	for name, restored := range map[string]bool{"as they were": false, "from a backup": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := New(t, 3, ownTLS)
				m := w.member("s1", w.Node(0))
				m.caughtUp(w.Leader())
				m.stop()
				tenant := w.Leader().startTenant()
				tenant.Stop()
				var backup bytes.Buffer
				if err := w.Leader().WriteSnapshot(t.Context(), &backup, false); err != nil {
					t.Fatal(err)
				}
				for _, n := range w.nodes {
					n.Stop()
				}
				time.Sleep(oneYear)
				first := w.Node(0)
				if restored {
					if err := os.RemoveAll(first.cfg.Dir); err != nil {
						t.Fatal(err)
					}
					if _, err := cluster.Restore(first.cfg, &backup); err != nil {
						t.Fatal(err)
					}
					first.Restart()
				} else {
					for _, n := range w.nodes {
						n.Restart()
					}
				}
				w.Leader().MustCreate("a year later")
				tenant.Check(w.Leader().forTenant())
				m.start(w)
				m.caughtUp(w.Leader())
			})
		})
	}
}

// TestFirstNodeWhoseClockWasAheadLetsOthersJoin makes a store by a clock that is hours ahead
// and then set right.
func TestFirstNodeWhoseClockWasAheadLetsOthersJoin(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var ahead atomic.Int64
		ahead.Store(int64(70 * time.Hour))
		w := New(t, 1, func(c *cluster.Config) {
			ownTLS(c)
			if right := c.Now; filepath.Base(c.Dir) == "host0" {
				c.Now = func() time.Time { return right().Add(time.Duration(ahead.Load())) }
			}
		})
		ahead.Store(0)
		time.Sleep(time.Minute)
		for range 2 {
			n := w.Add()
			w.enroll(n)
			if err := n.Join(t.Context(), []string{w.nodes[0].host}); err != nil {
				t.Fatal(err)
			}
		}
		w.AwaitVoters(3)
		m := w.member("s1", w.Node(1))
		m.caughtUp(w.Leader())
	})
}
