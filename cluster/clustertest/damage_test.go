package clustertest

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/doorward/doorward/cluster"
	"github.com/doorward/doorward/cluster/peer"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/tier"
)

// faultsOf returns the faults of a member, as another node reports them.
func (n *Node) faultsOf(member *Node) peer.Faults {
	for _, m := range n.Survey(n.world.t.Context()).Members {
		if m.Member.ID == member.ID() {
			return m.Faults
		}
	}
	return peer.Faults{}
}

func TestAStalledNodeIsNotReadyAndResumes(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	for role, choose := range map[string]func(*World) *Node{"leader": (*World).Leader, "follower": (*World).Follower} {
		t.Run(role, func(t *testing.T) {
			in(t, 3, nil, func(t *testing.T, w *World) {
				stalled := choose(w)
				release := stalled.StallDisk()
				if stalled.Unready() == "" || stalled.Unwritable() == "" {
					t.Error("the node is ready")
				}
				began := time.Now()
				_, readErr := stalled.Consistent(t.Context())
				_, err := stalled.Do(t.Context(), createUser("rejected"))
				if !errors.Is(err, iam.ErrUnchanged) || !errors.Is(readErr, iam.ErrUnchanged) || time.Since(began) > 0 {
					t.Errorf("a client cannot use another node at once: %v, %v", err, readErr)
				}
				w.Others(stalled)[0].MustCreate("meanwhile")
				time.Sleep(20 * time.Second)
				for _, n := range w.nodes {
					survey := n.Survey(t.Context())
					for _, m := range survey.Members {
						if m.Faults.StalledSince.IsZero() == (m.Member.ID == stalled.ID()) || m.Link != "" || survey.CutOff != "" {
							t.Errorf("%s reports of %s: %+v, %q, %q", n.host, m.Address, m.Faults, m.Link, survey.CutOff)
						}
					}
				}
				release()
				w.Await("the node has caught up", time.Minute, func() bool {
					_, err := stalled.Consistent(t.Context())
					return err == nil && stalled.Trouble() == "" && stalled.Unwritable() == ""
				})
				if _, found := stalled.View().User(iam.FirstAccount, "rejected"); found {
					t.Error("the rejected write was applied")
				}
			})
		})
	}
}

func TestAPauseOfEveryDiskEndsNoNode(t *testing.T) {
	t.Parallel()
	for _, size := range []int{1, 3} {
		in(t, size, nil, func(t *testing.T, w *World) {
			var releases []func()
			for _, n := range w.nodes {
				releases = append(releases, n.HangDisk())
			}
			time.Sleep(20 * time.Second)
			for i, n := range w.nodes {
				if !n.running() || n.Unwritable() == "" {
					t.Fatalf("%s of %d has ended (%v), or is ready for writes", n.host, size, n.err)
				}
				if _, err := n.Consistent(t.Context()); size == 1 && (err != nil || n.Unready() != "") {
					t.Errorf("the only node serves no reads: %v", err)
				}
				releases[i]()
			}
			w.Leader()
			time.Sleep(time.Second)
			w.Leader().MustCreate("after")
		})
	}
}

func TestAStalledLeaderStaysIfNoOtherNodeCanLead(t *testing.T) {
	t.Parallel()
	within(t, 3, nil, func(t *testing.T, w *World) {
		leader := w.Leader()
		w.Follower().Stop()
		time.Sleep(2 * time.Second)
		defer leader.StallDisk()()
		time.Sleep(10 * time.Second)
		if _, err := leader.Consistent(t.Context()); err != nil {
			t.Error(err)
		}
	})
}

func TestAHistoryFileIsFetchedFromAnotherNode(t *testing.T) {
	t.Parallel()
	within(t, 3, WithHistory, func(t *testing.T, w *World) {
		w.FillHistory()
		n := w.Follower()
		want, _ := w.Leader().ReadHistory()
		whole := func() bool { got, err := n.ReadHistory(); return err == nil && got == want }
		for name, harm := range map[string]func() string{"damaged": n.DamageHistory, "deleted": n.DeleteHistory} {
			w.Isolate(n)
			path := harm()
			if _, err := n.ReadHistory(); err == nil {
				t.Errorf("%s: the history is read without an error", name)
			}
			time.Sleep(15 * time.Second) // a copy ends after ten silent seconds
			if d := n.Faults().DamagedHistory; len(d) != 1 || d[0].Path != path || d[0].RepairError == "" || d[0].Missing != (name == "deleted") {
				t.Errorf("%s: the node reports %+v", name, d)
			}
			w.Heal()
			w.Await("the repair", time.Minute, func() bool { return len(n.Faults().DamagedHistory) == 0 })
			if !whole() {
				t.Errorf("%s: the repaired history is incomplete", name)
			}
		}
		if kept := n.files("history/damaged/*"); len(kept) != 1 {
			t.Errorf("the copies of damaged files are %v", kept)
		}
		n.Stop()
		n.DeleteHistory()
		WithHistory(&n.cfg)
		n.Restart()
		time.Sleep(15 * time.Second)
		if !whole() {
			t.Error("a file that was deleted while the node was stopped is not fetched")
		}
	})
}

func TestALostHistoryFileIsReportedUntilItsLossIsAccepted(t *testing.T) {
	t.Parallel()
	within(t, 1, WithHistory, func(t *testing.T, w *World) {
		w.FillHistory()
		n := w.Node(0)
		path := n.DamageHistory()
		w.Await("the node finds it without a reader", time.Minute, func() bool { return len(n.faultsOf(n).DamagedHistory) == 1 })
		time.Sleep(30 * time.Second)
		newer, err := n.ReadHistory()
		if d := n.Faults().DamagedHistory; err == nil || len(d) != 1 || d[0].RepairError == "" {
			t.Fatalf("%v; the node reports %+v", err, d)
		}
		n.AcceptHistoryLoss(path)
		w.Await("the fault clears", time.Minute, func() bool { return len(n.Faults().DamagedHistory) == 0 })
		begins, _ := n.History().Reach()
		if got, err := n.ReadHistory(); err != nil || got != newer || begins == 0 || len(n.files("history/damaged/*")) != 1 {
			t.Errorf("%d of %d changes after index %d: %v", got, newer, begins, err)
		}
	})
}

func TestALeaderReplacesItsDamagedSnapshot(t *testing.T) {
	t.Parallel()
	for name, harm := range map[string]func(n *Node, folder string){
		"content":     func(n *Node, folder string) { n.flipBit(filepath.Join(folder, "state.bin")) },
		"description": func(n *Node, folder string) { n.flipBit(filepath.Join(folder, "meta.json")) },
		"deleted":     func(n *Node, folder string) { n.must(os.RemoveAll(folder)) },
	} {
		t.Run(name, func(t *testing.T) {
			within(t, 1, ShortLogs, func(t *testing.T, w *World) {
				leader := w.Leader()
				folder := leader.AwaitSnapshot()
				release := leader.FailSnapshots()
				harm(leader, folder)
				joiner := w.Add()
				go joiner.Join(t.Context(), []string{leader.host}) // ends after the time of a command
				time.Sleep(15 * time.Second)
				if got := leader.faultsOf(leader).DamagedSnapshot; got != folder || joiner.View().Index() != 0 {
					t.Errorf("the leader reports %q, want %q; the new node is at %d", got, folder, joiner.View().Index())
				}
				release()
				w.Await("the new node has the state", time.Minute, func() bool {
					return joiner.View().Index() == leader.View().Index() && leader.Faults().DamagedSnapshot == ""
				})
				if kept := leader.files("damaged-snapshots/*/state.bin"); (len(kept) == 1) == (name == "deleted") {
					t.Errorf("kept: %v", kept)
				}
				leader.Stop()
				leader.Restart()
				w.Leader().MustCreate("after")
			})
		})
	}
}

// TestANodeWithAMissingOrEmptyFileWorksOrNamesTheRemedy tries every file of a data directory.
func TestANodeWithAMissingOrEmptyFileWorksOrNamesTheRemedy(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := New(t, 1, func(c *cluster.Config) {
			ShortLogs(c)
			WithHistory(c)
			c.OwnTLS = true
		})
		n := w.Node(0)
		n.AwaitSnapshot()
		n.MustCreate("last")
		time.Sleep(10 * time.Second)
		n.Stop()
		intact := filepath.Join(t.TempDir(), "intact")
		n.must(os.CopyFS(intact, os.DirFS(n.cfg.Dir)))
		// The node must not start without these.
		vital := map[string]bool{"cluster.json": true, "server-id": true, "raft.db": true}
		n.must(fs.WalkDir(os.DirFS(intact), ".", func(name string, d fs.DirEntry, err error) error {
			if err != nil || name == "." {
				return err
			}
			for how, harm := range map[string]func(string) error{"missing": os.RemoveAll, "empty": func(path string) error { return os.Truncate(path, 0) }} {
				if d.IsDir() && how == "empty" {
					continue
				}
				n.must(errors.Join(os.RemoveAll(n.cfg.Dir), os.CopyFS(n.cfg.Dir, os.DirFS(intact))))
				n.must(errors.Join(os.Chmod(filepath.Join(n.cfg.Dir, "tls/member.pem"), 0o600), harm(filepath.Join(n.cfg.Dir, name))))
				WithHistory(&n.cfg)
				opened, err := cluster.Open(n.cfg)
				if err != nil {
					if text := err.Error(); !strings.Contains(text, n.cfg.Dir) || !strings.Contains(text, "is damaged") || !strings.Contains(text, "; ") {
						t.Errorf("%s is %s, and the error names no file or remedy: %v", name, how, err)
					}
					continue
				}
				n.must(opened.Close())
				n.Restart()
				v, err := n.Consistent(t.Context())
				if err != nil || vital[name] || how == "empty" && filepath.Ext(name) == ".pem" {
					t.Errorf("%s is %s, and the node starts: %v", name, how, err)
				} else if _, found := v.User(iam.FirstAccount, "last"); !found {
					t.Errorf("%s is %s, and the node starts without its last write", name, how)
				}
				w.Await("a healthy node", time.Minute, func() bool { return n.Trouble() == "" })
				n.Stop()
			}
			return nil
		}))
	})
}

func TestTheRemedyForAMissingClusterFileWorks(t *testing.T) {
	t.Parallel()
	within(t, 1, nil, func(t *testing.T, w *World) {
		n := w.Node(0)
		n.Stop()
		path := filepath.Join(n.cfg.Dir, "cluster.json")
		n.must(os.Remove(path))
		_, err := cluster.Open(n.cfg)
		if err == nil {
			t.Fatal("the node starts")
		}
		text := err.Error()
		n.must(os.WriteFile(path, []byte(text[strings.Index(text, "{"):strings.Index(text, "}")+1]), 0o600))
		n.Restart()
		n.MustCreate("after")
		if trouble := n.Trouble(); trouble != "" || n.Status().Cluster != n.View().Store().ClusterID {
			t.Errorf("cluster %s: %s", n.Status().Cluster, trouble)
		}
	})
}
