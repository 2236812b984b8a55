package cluster

import (
	"math"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/doorward/doorward/cluster/gossip"
	"github.com/doorward/doorward/iam"
)

// The names of a node's metrics, each with its meaning. All are read when they are
// asked for.
var (
	metricLeader    = metric("leader", "1 while this node is the leader.")
	metricHasLeader = metric("has_leader", "1 while this node has a leader.")
	metricTerm      = metric("term", "Current Raft term.")
	metricIndex     = metric("index", "Log index that this node has applied.")
	metricCommitted = metric("committed_index", "Highest committed log index known to this node.")
	metricLast      = metric("last_index", "Log index of the last entry on this node's disk.")
	metricContact   = metric("leader_contact_seconds", "Time since the last contact with the leader; 0 on the leader.")
	metricDisk      = metric("disk_write_seconds", "Duration of a write to the log, moving average.")
	metricFree      = metric("disk_free_bytes", "Free space on the disk of the data directory.")
	metricFiles     = metric("disk_free_inodes", "Files that can still be created on the disk of the data directory; absent where the file system does not count them.")
	metricFull      = metric("disk_full", "1 while the disk of the data directory is almost full.", "directory")
	metricMembers   = metric("members", "Nodes of the store, voting and non-voting.", "voter")
	metricGossip    = metric("gossip_members", "Nodes of the store by gossip state; none if gossip is off.", "state")
	metricLevel     = metric("feature_level", "Cluster version.")
	metricHealthy   = metric("healthy", "1 while this node is healthy.")
	metricLost      = metric("lost_changes", "Minimum number of changes that a sidecar or node had seen but the store no longer has, in the last 7 days: disks were rolled back to an older state, or the memory of a node was damaged.")
	metricOther     = metric("other_histories", "Nodes seen in the last minute that are on the other side of a restore or recovery of this store (split brain).")
	metricClosed    = metric("closes_buckets", "1 while gateways deny access to newer buckets without an owner, because a recovery is not finished.")
	metricBackup    = metric("last_backup_timestamp_seconds", "Time of the last backup of the store known to this node; 0: never.")
	metricSidecars  = metric("sidecars", "Sidecars connected to this node.")
	metricRecords   = metric("records", "Records of the store, by table.", "table")
	metricCert      = metric("certificate_expiry_timestamp_seconds", "Expiry of this node's certificate.")

	metricTables = map[iam.Table]string{
		iam.TableUsers: "users", iam.TableGroups: "groups", iam.TableRoles: "roles", iam.TablePolicies: "policies",
		iam.TableAccessKeys: "access_keys", iam.TableServiceAccounts: "service_accounts", iam.TableSessions: "sessions",
		iam.TableBuckets: "buckets", iam.TableEnrolments: "enrolments",
	}
)

func metric(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc("doorward_node_"+name, help, labels, nil)
}

var _ prometheus.Collector = (*Node)(nil)

// Describe implements prometheus.Collector.
func (n *Node) Describe(out chan<- *prometheus.Desc) { prometheus.DescribeByCollect(n, out) }

// Collect implements prometheus.Collector.
func (n *Node) Collect(out chan<- prometheus.Metric) {
	gauge := func(of *prometheus.Desc, value float64, labels ...string) {
		out <- prometheus.MustNewConstMetric(of, prometheus.GaugeValue, value, labels...)
	}
	s, v := n.raft.Status(), n.View()
	gauge(metricLeader, bit(s.Leader == s.ID))
	gauge(metricHasLeader, bit(s.Leader != ""))
	gauge(metricTerm, float64(s.Term))
	gauge(metricIndex, float64(n.stateIndex(s.Applied)))
	gauge(metricCommitted, float64(n.stateIndex(s.Committed)))
	gauge(metricLast, float64(n.stateIndex(s.Last)))
	gauge(metricContact, s.LastContact.Seconds())
	gauge(metricDisk, s.Disk.Seconds())
	gauge(metricFree, float64(s.Free.Bytes))
	if s.Free.Files != math.MaxUint64 {
		gauge(metricFiles, float64(s.Free.Files))
	}
	gauge(metricFull, bit(n.raft.DiskFull() != ""), n.cfg.Dir)
	voters := 0
	for _, m := range s.Members {
		voters += int(bit(m.Voter))
	}
	gauge(metricMembers, float64(voters), "yes")
	gauge(metricMembers, float64(len(s.Members)-voters), "no")
	gossiped := make(map[gossip.State]int)
	for _, state := range n.Heard() {
		gossiped[state]++
	}
	for _, state := range []gossip.State{gossip.Alive, gossip.Suspect, gossip.Left, gossip.Dead} {
		gauge(metricGossip, float64(gossiped[state]), string(state))
	}
	gauge(metricLevel, float64(v.Level()))
	gauge(metricHealthy, bit(n.Trouble() == ""))
	lost := n.past.Lost()
	gauge(metricOther, max(float64(len(n.past.Others())), bit(n.Former() != "")))
	gauge(metricClosed, bit(n.Recovery().ClosesBuckets))
	gauge(metricLost, lost.Changes())
	gauge(metricBackup, float64(n.backups.get().taken)/1000)
	connected := 0
	for _, f := range n.feed.Followers() {
		connected += int(bit(f.Left.IsZero()))
	}
	gauge(metricSidecars, float64(connected))
	for table, name := range metricTables {
		gauge(metricRecords, float64(v.Len(table)), name)
	}
	if n.cfg.TLS != nil {
		if _, _, until, err := n.cfg.TLS.Identity(); err == nil {
			gauge(metricCert, float64(until.Unix()))
		}
	}
}

func bit(b bool) float64 {
	if b {
		return 1
	}
	return 0
}
