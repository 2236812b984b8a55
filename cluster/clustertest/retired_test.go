package clustertest

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/cluster"
	"github.com/doorward/doorward/cluster/mesh"
	"github.com/doorward/doorward/cluster/peer"
	"github.com/doorward/doorward/cluster/pki"
	"github.com/doorward/doorward/cluster/recovery"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/tier"
)

// retire stops a follower and removes it, and waits until its certificate is revoked.
func (w *World) retire() *Node {
	w.t.Helper()
	n := w.Follower()
	n.Stop()
	if err := w.Change(peer.Remove, n); err != nil {
		w.t.Fatal(err)
	}
	time.Sleep(5 * time.Second)
	return n
}

func (w *World) cutHost(host string, nodes ...*Node) {
	for _, n := range nodes {
		w.net.Set(host, n.host, true)
		w.net.Set(n.host, host, true)
	}
}

func TestADrillIsIsolatedWhateverItsSettings(t *testing.T) {
	tier.CI(t)
	within(t, 3, ownTLS, func(t *testing.T, w *World) {
		backup := w.Leader().backup() // it lists the retired host as a member
		retired := w.retire()
		drill := retired.cfg
		drill.Drill = true
		if err := os.RemoveAll(drill.Dir); err != nil {
			t.Fatal(err)
		}
		if _, err := cluster.Restore(drill, bytes.NewReader(backup)); err != nil {
			t.Fatal(err)
		}
		retired.cfg.Peers = []string{w.Leader().host}
		for range 2 {
			retired.start()
			retired.MustCreate("at" + time.Now().Format("150405"))
			time.Sleep(30 * time.Second)
			if conn, err := w.Carrier("s3").Dial(t.Context(), retired.host); err == nil {
				conn.Close()
				t.Error("the drill has a peer port")
			}
			if warnings := warningsOf(retired); !strings.Contains(warnings, "restore drill") {
				t.Errorf("the drill warns of %q", warnings)
			}
			retired.Stop()
			retired.Recover()
		}
		if others := w.Leader().Takeover.Past.Others(); len(others) > 0 {
			t.Errorf("the drill has contacted the store: %q", others)
		}
	})
}

// TestASidecarStaysWithAStoreThatHasALeader restores a backup on a retired host that cannot reach the store, and that the sidecar lists.
func TestASidecarStaysWithAStoreThatHasALeader(t *testing.T) {
	tier.CI(t)
	within(t, 3, ownTLS, func(t *testing.T, w *World) {
		retired := w.retire()
		store := w.Others(retired)
		tenant := w.Leader().startTenant()
		tenant.Stop()
		m := w.member("s3", store[0])
		m.caughtUp(w.Leader())
		m.config.Nodes = []string{retired.host, store[0].host}
		backup := store[0].backup()
		w.Isolate(retired)
		retired.mustRestore(backup)
		time.Sleep(5 * time.Second)
		snapshot := filepath.Join(m.config.State, "snapshot")
		restart := func(keepsState bool) {
			m.stop()
			if !keepsState {
				if err := os.Remove(snapshot); err != nil {
					t.Fatal(err)
				}
			}
			m.start(w)
			time.Sleep(20 * time.Second)
		}
		follows := func(n *Node) bool { return m.Status().Index == n.View().Index() }
		for round := range 16 { // the sidecar tries its nodes in random order
			restart(round%2 == 0)
			if !follows(store[0]) {
				t.Fatalf("after restart %d, the sidecar is at %d, and its store at %d", round, m.Status().Index, store[0].View().Index())
			}
		}

		w.cutHost("s3", store...)
		time.Sleep(time.Minute)
		if follows(retired) {
			t.Fatal("the sidecar has left its store after a network failure")
		}
		restart(true)
		if follows(retired) {
			t.Fatal("the sidecar has left its store after a restart")
		}
		restart(false)
		if !follows(retired) {
			t.Fatal("the sidecar reaches only the restored node, and does not follow it after its snapshot was deleted")
		}
		retired.Stop()
		w.Heal()
		restart(false)
		if !follows(store[0]) {
			t.Error("the sidecar does not return after its snapshot was deleted")
		}
		tenant.Check(w.Leader().forTenant())
	})
}

func TestARestoredNodeFindsTheStoreAfterAPartition(t *testing.T) {
	tier.CI(t)
	within(t, 3, ownTLS, func(t *testing.T, w *World) {
		retired := w.retire()
		store := w.Leader()
		w.Isolate(retired)
		retired.mustRestore(store.backup())
		time.Sleep(30 * time.Second)
		w.Heal()
		w.Await("both stores raise the alarm", time.Minute, func() bool {
			return strings.Contains(warningsOf(store), "split brain") && strings.Contains(warningsOf(retired), "split brain")
		})
	})
}

func TestARemovedNodeCannotRecoverBesideTheStore(t *testing.T) {
	within(t, 3, ownTLS, func(t *testing.T, w *World) {
		if _, _, err := cluster.Recover(w.retire().cfg); !errors.Is(err, recovery.ErrQuorum) {
			t.Errorf("recover: %v", err)
		}
	})
}

func TestABackupFromBeforeANewAuthorityFindsTheQuorum(t *testing.T) {
	within(t, 3, ownTLS, func(t *testing.T, w *World) {
		backup := w.Leader().backup()
		for _, step := range steps {
			if err := step.do(t.Context(), w.Leader()); err != nil {
				t.Fatal(err)
			}
			w.authorities(step.next)
		}
		n := w.Follower()
		n.Stop()
		if err := n.restore(backup); !errors.Is(err, recovery.ErrQuorum) {
			t.Errorf("restore: %v", err)
		}
	})
}

// TestOnlyReplacedNodesRaiseTheAlarm recovers twice, and then starts a node that was removed before and one that was dropped.
func TestOnlyReplacedNodesRaiseTheAlarm(t *testing.T) {
	tier.CI(t)
	within(t, 3, ownTLS, func(t *testing.T, w *World) {
		tenant := w.Leader().startTenant()
		retired := w.retire()
		recovered, dropped := w.Others(retired)[0], w.Others(retired)[1]
		dropped.Stop()
		for range 2 {
			recovered.Stop()
			recovered.Recover()
			recovered.start()
			time.Sleep(5 * time.Second)
		}
		tenant.Check(recovered.forTenant())
		retired.Restart()
		w.Await("the removed node stops", time.Minute, func() bool { return !retired.running() })
		if others := recovered.Takeover.Past.Others(); !errors.Is(retired.err, cluster.ErrRemoved) || len(others) > 0 {
			t.Errorf("the removed node stopped with %v, and the store warns of %q", retired.err, others)
		}

		caller := mesh.Config{
			ID: dropped.ID(), Cluster: func() string { return recovered.Status().Cluster }, TLS: pki.FilesIn(cluster.TLSDir(dropped.cfg.Dir)), Carrier: w.Carrier(dropped.host),
			History: func() mesh.History { return mesh.History{Epoch: 7, Began: iam.At(time.Now()), Chosen: true} },
		}
		if _, err := mesh.Dial(t.Context(), caller, mesh.RPC, "", recovered.host); err == nil || recovered.Former() != "" {
			t.Errorf("a revoked certificate claims a later store: %v; superseded: %q", err, recovered.Former())
		}

		dropped.Restart()
		w.Await("the dropped node finds its successor", time.Minute, func() bool { return dropped.Former() != "" && len(recovered.Takeover.Past.Others()) > 0 })
	})
}
