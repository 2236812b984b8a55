package cluster

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/doorward/doorward/cluster/gossip"
	"github.com/doorward/doorward/cluster/lineage"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/health"
	"github.com/doorward/doorward/raft"
)

// diagnoseStore adds the health conditions of the store as a whole to a survey of its members.
func (n *membership) diagnoseStore(s *Survey, members []raft.Member) {
	for _, f := range n.CheckWrites() {
		s.Unwritable = f.Cause
		s.Warnings = append(s.Warnings, "writes fail: "+f.Cause)
		if f.Component != health.Node { // otherwise it is a condition of the member
			s.Findings = append(s.Findings, f)
		}
	}
	if stalled := findStalledQuorum(s.Members); stalled != nil && n.Former() == "" { // also the reason why no leader is elected
		s.Findings = stalled
	}
	var others []health.Finding
	if n.IsDrill() {
		others = append(others, health.RestoreDrill.New("this node is a restore drill: it contacts no node, so its changes have no effect"))
	}
	if last := n.backups.get(); last.taken > last.confirmedAt {
		others = append(others, health.BackupUnconfirmed.New("the last backup file was not confirmed to be complete"))
	}
	if voters := countVoters(members); voters >= n.cfg.MaxVoters || !s.hasSuccessor() {
		others = append(others, checkVoterCount(voters)...)
	}
	others = slices.Concat(others, n.CheckFloor(s.Members...), findReplaced(s.Members), checkVoteSettings(s), findConflicts(s.Members))
	s.Findings = append(s.Findings, others...)
	s.Warnings = append(s.Warnings, health.Lines(others)...)
}

// findWaiting marks the members that lag because the leader cannot send them its snapshot.
func (s *Survey) findWaiting() {
	if !slices.ContainsFunc(s.Members, func(m MemberState) bool { return m.Member.ID == s.Leader && m.Faults.DamagedSnapshot != "" }) {
		return
	}
	for i, m := range s.Members {
		if m.Condition == health.NodeLagging.Code {
			s.Members[i].Waits = "it waits for the leader's snapshot, which is damaged"
		}
	}
}

// Diagnose returns why a member is unhealthy, unless another member is at fault. It returns at most one finding.
func (m *MemberState) Diagnose() []health.Finding {
	switch {
	case m.Waits != "":
		return nil
	case m.Gone != "" && m.Whisper == gossip.Alive:
		return health.NodeUnreachable.When("it does not respond: " + m.Gone + "; gossip reports it as alive, so check the network between it and the responding node")
	case m.Gone != "":
		return health.NodeUnreachable.When("it does not respond: " + m.Gone)
	case m.Trouble != "":
		return health.Lookup(m.Condition, health.Unrecognized).When(m.Trouble)
	}
	return health.NodeCutOff.When(m.Link)
}

// DiagnoseFiles reports the problems of a member's disk, files and process that do not make it unhealthy.
func (m *MemberState) DiagnoseFiles() (all []health.Finding) {
	if average := m.Faults.SlowAppend; average > 0 && !m.Faults.StopsLog() {
		all = append(all, health.DiskSlow.New("in the last minute, a write to its Raft log took %v on average", average.Round(10*time.Millisecond)))
	}
	if folder := m.Faults.DamagedSnapshot; folder != "" {
		all = append(all, health.SnapshotDamaged.New("the snapshot %s is damaged, and has not been replaced", folder))
	}
	switch damaged := m.Faults.DamagedHistory; len(damaged) {
	case 0:
	case 1:
		all = append(all, health.HistoryDamaged.New("the file %s has not been repaired", damaged[0].Path))
	default:
		all = append(all, health.HistoryDamaged.New("%d files have not been repaired, first %s", len(damaged), damaged[0].Path))
	}
	if at := m.Faults.HistoryTrimmed; at != 0 {
		all = append(all, health.HistoryTrimmed.New("its history has reached history.keep_mib, and lacks changes up to %s", at.ISO()))
	}
	all = append(all, health.HistoryUnwritable.When(m.Faults.HistoryError)...)
	if m.Faults.ForwardingFails {
		all = append(all, health.AuditForwardingFailing.New("it cannot forward the audit log to audit.forward.url"))
	}
	return append(all, health.Decode(m.Faults.Drift, health.Unrecognized)...)
}

// findStalledQuorum reports that so many voters cannot write their logs that the responding others are no quorum.
func findStalledQuorum(members []MemberState) []health.Finding {
	voters, stalled, gone := 0, 0, 0
	for _, m := range members {
		if m.Voter {
			voters++
		}
		if m.Voter && m.Faults.StopsLog() {
			stalled++
		}
		if m.Voter && m.Gone != "" {
			gone++
		}
	}
	if stalled == 0 || voters-stalled-gone > voters/2 {
		return nil
	}
	return health.WritesRejected.When(fmt.Sprintf("%d of %d voting nodes cannot write to their disks: check the disks", stalled, voters))
}

// HasShrunk reports whether the cluster has had more than one voter. Of the time before feature level 14, only the certificates of
// removed nodes and the members that a recovery dropped are known.
func (n *store) HasShrunk() bool {
	place, v := n.past.Place(), n.View()
	for e := range v.Enrolments() {
		if e.Kind == iam.MemberRemoved && !lineage.IsReplaced(v, place.Replaced, cmp.Or(e.Node, e.Name)) {
			return true
		}
	}
	return place.HadVoters || len(place.Dropped) > 1
}

func countVoters(members []raft.Member) (voters int) {
	for _, m := range members {
		if m.Voter {
			voters++
		}
	}
	return voters
}

// hasSuccessor reports whether a healthy member follows the leader without a vote, and is allowed to get one. The leader
// promotes such a member if the number of voters is even.
func (s *Survey) hasSuccessor() bool {
	return s.Leader != "" && slices.ContainsFunc(s.Members, func(m MemberState) bool {
		isFollowing := m.Well() && m.Leader == s.Leader && m.Unconfirmed <= maxUnconfirmed
		return isFollowing && !m.Voter && !m.NeverVotes && !m.Record.NeverVotes
	})
}

func checkVoterCount(voters int) (all []health.Finding) {
	switch {
	case voters == 2:
		all = append(all, health.EvenVoters.New("2 nodes vote, so writes stop when either of them fails"))
	case voters > 0 && voters%2 == 0:
		all = append(all, health.EvenVoters.New("%d nodes vote, so the cluster tolerates the loss of %d of them", voters, (voters-1)/2))
	}
	return all
}

// findConflicts returns one finding for each other store or loss of changes that members report.
func findConflicts(members []MemberState) (all []health.Finding) {
	byTopic := map[string]string{}
	for _, m := range members {
		maps.Copy(byTopic, m.Topics)
		if len(m.Topics) > 0 {
			continue
		}
		for _, text := range m.History {
			byTopic[text] = text
		}
	}
	all = health.ChangesLost.When(byTopic[lineage.LostChangesTopic])
	delete(byTopic, lineage.LostChangesTopic)
	for _, text := range slices.Compact(slices.Sorted(maps.Values(byTopic))) {
		all = append(all, health.SplitBrain.New("%s", text))
	}
	return all
}

// findReplaced reports members whose address another member has: a node that joined again with an empty data directory is a new
// member, and the former one still counts.
func findReplaced(members []MemberState) (all []health.Finding) {
	for _, gone := range members {
		for _, now := range members {
			if gone.Gone != "" && now.Gone == "" && gone.Address == now.Address {
				f := health.AddressReused.New("node %s has the address of node %s (%s), which still counts as a member", now.Member.ID, gone.Member.ID, gone.Address)
				all = append(all, f.WithArg(gone.Member.ID))
			}
		}
	}
	return all
}
