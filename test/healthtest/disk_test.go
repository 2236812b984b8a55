//go:build linux

package healthtest

import (
	"errors"
	"net/url"
	"path/filepath"
	"sync"
	"syscall"
	"time"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/cluster"
	"github.com/doorward/doorward/cluster/changes"
	"github.com/doorward/doorward/cluster/clustertest"
	"github.com/doorward/doorward/internal/health"
	"github.com/doorward/doorward/raft"
)

var diskRows = []row{{
	name: "the disk of the leader hangs, and the gateway uses another node", nodes: 3,
	cause: func(s *site) func() {
		s.gateways[0].reconfigure(func(g *gatewayHost) { g.config.MoreStores = []*url.URL{{Scheme: "http", Host: "node1:8470"}} })
		s.observed = 1
		return s.Node(0).StallDisk()
	},
	want:    conditions{health.DiskStalled, health.VoterUnhealthy, health.StoreAPIUnavailable},
	unready: []string{"node0"},
}, {
	name: "the disk of a follower hangs, and the operator asks that node", nodes: 3,
	cause: func(s *site) func() {
		s.observed = 2
		return s.Node(2).StallDisk()
	},
	harm:    changeAt(2),
	want:    conditions{health.DiskStalled, health.VoterUnhealthy},
	unready: []string{"node2"},
}, {
	name:    "the disk of the only node hangs",
	cause:   func(s *site) func() { return s.Node(0).StallDisk() },
	harm:    (*site).change,
	want:    conditions{health.DiskStalled, health.WritesRejected},
	may:     conditions{health.StoreAPIUnavailable},
	unready: []string{"node0"},
}, {
	name: "the disk of the leader hangs while a follower is down", nodes: 3,
	cause: func(s *site) func() {
		s.stop(2)
		s.observed = 1
		release := s.Node(0).StallDisk()
		return func() {
			release()
			s.start(2)
		}
	},
	harm:    changeAt(1),
	want:    conditions{health.DiskStalled, health.NodeUnreachable, health.WritesRejected},
	may:     conditions{health.StoreAPIUnavailable},
	unready: []string{"node0"},
}, {
	name: "all disks pause", nodes: 3,
	cause: func(s *site) func() {
		releases := []func(){s.Node(1).HangDisk(), s.Node(2).HangDisk(), s.Node(0).StallDisk()}
		return func() {
			for _, release := range releases {
				release()
			}
		}
	},
	harm:    (*site).change,
	want:    conditions{health.DiskStalled, health.WritesRejected},
	may:     conditions{health.StoreAPIUnavailable, health.HostDisconnected, health.NoHostServes},
	unready: []string{"node0", "node1", "node2"},
}, {
	name: "the disk of a node returns an error, and its process cannot exit yet", nodes: 3,
	cause: func(s *site) func() {
		s.Node(2).FailDisk(func(raft.DiskOp) error { return syscall.EIO })
		s.must(s.change())
		s.observed = 2
		return func() {
			s.Node(2).FailDisk(nil)
			s.restart(2)
			s.observed = 0
		}
	},
	harm:     changeAt(2),
	want:     conditions{health.LogStopped},
	may:      conditions{health.NodeUnreachable, health.NoLeader, health.VoterUnhealthy, health.HostDisconnected, health.NoHostServes},
	isSilent: true,
	unready:  []string{"node2"},
}, {
	name: "a byte changes in an old history file of the only node", tune: clustertest.WithHistory,
	cause: func(s *site) func() {
		s.FillHistory()
		path := s.Node(0).DamageHistory()
		return func() { s.Node(0).AcceptHistoryLoss(path) }
	},
	harm: func(s *site) error {
		_, err := s.Node(0).ReadHistory()
		return err
	},
	want: conditions{health.HistoryDamaged},
}, {
	name: "the history reaches its size limit",
	tune: func(c *cluster.Config) {
		c.History = changes.New(filepath.Join(c.Dir, "history"), changes.Retention{Size: 8 << 10})
		c.History.SetFileSize(2 << 10)
	},
	cause: func(s *site) func() {
		for range 40 {
			s.must(s.change())
		}
		return func() {}
	},
	want: conditions{health.HistoryTrimmed},
}, {
	name: "the disk of the only node's history is full",
	tune: func(c *cluster.Config) {
		clustertest.WithHistory(c)
		c.History.SetFileSize(1 << 20)
	},
	cause: func(s *site) func() {
		s.must(s.change())
		free := s.fillFile(filepath.Join(s.Node(0).Config().Dir, "history", "changes-"), "")
		s.must(s.change())
		return free
	},
	want: conditions{health.HistoryUnwritable},
}, {
	name: "a node that has installed a snapshot cannot copy the audit log, because large packets are lost", nodes: 3, tune: clustertest.ShortLogs,
	cause: func(s *site) func() {
		s.stop(2)
		s.FillAuditLog()
		s.Network().LimitPackets(s.Node(2).Host(), 16_000)
		s.start(2)
		time.Sleep(45 * time.Second)
		return s.Heal
	},
	harm: func(s *site) error {
		var log v1.AuditLog
		s.must(s.callV1(s.root, s.api(2), "GET /v1/audit", nil, &log))
		if log.Incomplete {
			return errors.New("the newest records are missing")
		}
		return nil
	},
	want: conditions{health.AuditLogIncomplete},
}, {
	name: "the leader's snapshot is damaged, and it cannot write another", tune: clustertest.ShortLogs,
	cause: func(s *site) func() {
		s.Node(0).DamageSnapshot()
		release := s.Node(0).FailSnapshots()
		joining := s.Node(s.add())
		var joined sync.WaitGroup
		joined.Go(func() { s.Join(joining) })
		s.t.Cleanup(joined.Wait)
		time.Sleep(20 * time.Second)
		return func() {
			release()
			joined.Wait()
		}
	},
	harm: func(s *site) error {
		if s.Node(1).View().Index() == 0 {
			return errors.New("the new node has no state")
		}
		return nil
	},
	want:    conditions{health.SnapshotDamaged},
	unready: []string{"node1"},
}}
