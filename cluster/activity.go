package cluster

import (
	"github.com/doorward/doorward/cluster/activity"
	"github.com/doorward/doorward/cluster/peer"
)

// usedActions records the used actions and the access summary, outside the Raft log.
type usedActions = activity.Service

func (s *store) openActivity() *activity.Service {
	return activity.Open(activity.Config{
		Dir: s.cfg.Dir, Now: s.cfg.Now, Log: s.log, Others: s.others,
		Pool: func() *peer.Pool { return s.pool }, Level: func() uint16 { return s.machine.View().Level() },
	})
}

// AccessSummary returns the next part of this node's access summary.
func (h handler) AccessSummary(after peer.ActionsAfter) peer.SummaryPart {
	return h.node.SummaryAfter(after)
}
