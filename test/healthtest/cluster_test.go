//go:build linux

package healthtest

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/cluster"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/health"
)

const plentyOfRoom = 1 << 40

// afterLostNode are the conditions that accompany a node that is down.
var afterLostNode = conditions{health.NodeUnreachable, health.VoterUnhealthy}

var clusterRows = []row{{
	name:  "a store that was set up on one host has a note and no warning",
	cause: func(*site) func() { return func() {} },
	want:  conditions{health.SingleVoter},
}, {
	name: "one of three nodes is down", nodes: 3,
	cause: func(s *site) func() {
		s.stop(2)
		return func() { s.start(2) }
	},
	harm: changeAt(2),
	want: afterLostNode,
}, {
	name: "two of three nodes are down", nodes: 3,
	cause: func(s *site) func() {
		s.stop(1, 2)
		return func() { s.start(1, 2) }
	},
	harm:      (*site).change,
	want:      conditions{health.NoLeader, health.NodeUnreachable},
	may:       conditions{health.StoreAPIUnavailable, health.HostDisconnected, health.HostLagging, health.NoHostServes},
	atGateway: conditions{health.HostLagging},
	unready:   []string{"node0"},
}, {
	name: "the disk of the only node is full",
	cause: func(s *site) func() {
		s.Node(0).FillDisk(0)
		return func() { s.Node(0).FillDisk(plentyOfRoom) }
	},
	harm:    (*site).change,
	want:    conditions{health.WritesRejected, health.DiskFull},
	may:     conditions{health.StoreAPIUnavailable},
	unready: []string{"node0"},
}, {
	name: "a node is removed from three", nodes: 3,
	cause: func(s *site) func() {
		s.stop(2)
		s.remove(s.Node(2).ID())
		return func() { s.replace(2) }
	},
	want: conditions{health.EvenVoters},
}, {
	name: "a cluster shrinks to one node, which restarts", nodes: 3,
	tune: func(c *cluster.Config) { c.MaxVoters = 3 },
	cause: func(s *site) func() {
		for _, node := range []int{2, 1} {
			s.remove(s.Node(node).ID())
			s.stop(node)
		}
		s.restart(0)
		return func() {
			s.replace(1)
			s.replace(2)
		}
	},
	want: conditions{health.ClusterShrunk},
}, {
	name: "a node joins again with an empty disk", nodes: 3,
	tune: func(c *cluster.Config) { c.RemoveDeadAfter = 0 },
	cause: func(s *site) func() {
		former := s.Node(2).ID()
		s.stop(2)
		s.replace(2)
		return func() { s.remove(former) }
	},
	want: append(conditions{health.AddressReused}, afterLostNode...),
}, {
	name: "the only node is set not to vote",
	cause: func(s *site) func() {
		set := func(never bool) {
			s.stop(0)
			s.Node(0).Config().NeverVotes = never
			s.start(0)
		}
		set(true)
		return func() { set(false) }
	},
	want: conditions{health.VoteSettingIgnored},
}, {
	name:  "a node is upgraded beside a build before the previous release",
	nodes: 3,
	tune:  func(c *cluster.Config) { c.Level = iam.MinimumLevel - 1 },
	cause: func(s *site) func() {
		upgrade := func(node int) {
			s.stop(node)
			s.Node(node).Config().Level = cluster.DefaultConfig().Level
			s.start(node)
		}
		upgrade(0)
		return func() {
			upgrade(1)
			upgrade(2)
		}
	},
	harm:    changeAt(0),
	may:     conditions{health.StoreAPIUnavailable},
	want:    conditions{health.DataNotUpgraded},
	unready: []string{"node0"},
}, {
	name: "tenants of an earlier release share buckets",
	tune: func(c *cluster.Config) { c.Level = 9 },
	upgrade: func(s *site) {
		n := s.Node(0)
		sealed, err := n.SealSecret("AKIAPHYSICS", []byte("secret"))
		s.must(err)
		_, err = n.Do(s.t.Context(), iam.CreateAccount{Account: iam.Account{ID: "111111111111", Name: "physics"}, RootKey: iam.AccessKey{ID: "AKIAPHYSICS", Secret: sealed}})
		s.must(err)
		n.Stop()
		n.Config().Level = cluster.DefaultConfig().Level
		openRecords(n.Config())
		n.Restart()
	},
	cause: func(s *site) func() {
		return func() { s.administer("DELETE /v1/shared-buckets", nil, nil) }
	},
	want: conditions{health.BucketsShared},
}}

var recoveryRows = []row{{
	name: "no backup is taken for two days",
	cause: func(s *site) func() {
		s.backUp()
		s.skip(49 * time.Hour)
		return func() { s.backUp() }
	},
	want: conditions{health.BackupOld},
}, {
	name: "an earlier release takes a backup, and does not confirm it",
	cause: func(s *site) func() {
		s.Node(0).NoteBackup(false)
		return func() { s.backUp() }
	},
	want: conditions{health.BackupUnconfirmed},
}, {
	name: "a store with a tenant is restored",
	cause: func(s *site) func() {
		s.administer("POST /v1/accounts", v1.AccountChange{Name: new("physics")}, nil)
		s.administer("PUT /v1/buckets/data", v1.Owner{Account: s.Node(0).View().Store().Account}, nil)
		backup := s.backUp()
		time.Sleep(time.Minute)
		s.stop(0)
		s.restore(0, backup)
		return func() { s.administer("DELETE /v1/cluster/recovery", nil, nil) }
	},
	want: conditions{health.RecoveryUnfinished, health.BucketsClosed, health.UsageMissing},
}, {
	name: "the operator asks a drill for its status",
	cause: func(s *site) func() {
		s.observed = s.add()
		s.stop(s.observed)
		s.Node(s.observed).Config().Drill = true
		s.restore(s.observed, s.backUp())
		return func() {
			s.stop(s.observed)
			s.observed = 0
		}
	},
	want: conditions{health.RestoreDrill},
}, {
	name: "the disk of the only node is rolled back",
	cause: func(s *site) func() {
		dir, night := s.Node(0).Config().Dir, s.t.TempDir()+"/copy"
		s.stop(0)
		s.must(copyDir(dir, night))
		s.start(0)
		s.await("the gateway sees changes", time.Minute, s.work)
		for range 20 {
			s.must(s.change())
		}
		s.stop(0)
		s.must(os.RemoveAll(dir))
		s.must(copyDir(night, dir))
		s.start(0)
		return func() {
			s.skip(8 * 24 * time.Hour)
			s.backUp()
		}
	},
	want: conditions{health.ChangesLost},
}, {
	name: "a node that was only cut off is recovered", nodes: 3,
	cause: func(s *site) func() {
		former := s.Node(2).ID()
		s.Isolate(s.Node(2))
		s.stop(2)
		s.recoverAlone(2)
		time.Sleep(5 * time.Second)
		s.Heal()
		return func() {
			s.stop(2)
			s.remove(former)
			s.replace(2)
		}
	},
	want: append(conditions{health.SplitBrain}, afterLostNode...),
}, {
	name: "two nodes return after the third was recovered", nodes: 3,
	cause: func(s *site) func() {
		former := s.Node(2).ID()
		s.gateways[0].stop()
		s.stop(0, 1, 2)
		time.Sleep(time.Minute)
		s.recoverAlone(2)
		time.Sleep(time.Minute)
		s.start(0, 1)
		return func() {
			s.stop(2)
			s.must(s.callV1(s.root, s.api(0), "POST /v1/cluster/keep", nil, nil))
			s.remove(former)
			s.replace(2)
			s.administer("DELETE /v1/cluster/recovery", nil, nil)
			s.gateways[0].start()
		}
	},
	harm:    changeAt(0),
	want:    conditions{health.StoreReplaced},
	may:     conditions{health.NodeUnreachable, health.HostDisconnected, health.NoHostServes},
	unready: []string{"node0", "node1"},
}}

// copyDir copies a directory. Unlike [os.CopyFS], it keeps the keys in it private.
func copyDir(from, to string) error {
	return filepath.WalkDir(from, func(path string, d fs.DirEntry, err error) error {
		target := filepath.Join(to, strings.TrimPrefix(path, from))
		if err != nil || d.IsDir() {
			return errors.Join(err, os.MkdirAll(target, 0o700))
		}
		contents, err := os.ReadFile(path)
		return errors.Join(err, os.WriteFile(target, contents, 0o600))
	})
}
