package store

import (
	"errors"
	"slices"

	"github.com/doorward/doorward/cluster"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/internal/health"
)

// assessReadiness returns the conditions of a node for /readyz. auditErr is why it cannot record changes.
func assessReadiness(node anonymized, auditErr error) health.Verdict {
	if node.View().Store().ClusterID == "" {
		return health.Assess([]health.Finding{describeWaiting(node)}, false)
	}
	informed := node.Informed() // read first: applying the log may reveal a problem
	var findings []health.Finding
	if ailment := node.Ailment(); ailment.Condition != nil {
		findings = append(findings, ailment)
	}
	findings = append(findings, node.CheckWrites()...)
	if !informed {
		findings = append(findings, describeWaiting(node))
	}
	findings = slices.Concat(findings, node.CheckFloor(), health.FromError(node.Stale(), health.NodeStale), health.FromError(auditErr, health.WritesRejected), checkSharedBuckets(node.View()))
	return health.Assess(findings, node.IsReplaceable())
}

// describeWaiting describes what a node without the store's current state is waiting for.
func describeWaiting(node anonymized) health.Finding {
	cluster, reason := node.Status().Cluster, node.Trouble()
	switch writes := node.CheckWrites(); {
	case cluster == "" && node.Joining() != "":
		return health.NodeNotJoined.New("this node has not joined its store yet, and is retrying: %s", node.Joining())
	case cluster == "":
		return health.NodeNotJoined.New("this node is not initialised: run `doorward init` for a new store, or start it with --join for an existing one")
	case reason != "":
	case len(writes) > 0:
		reason = writes[0].Cause
	default:
		reason = "it is reading its log, or has no contact with the other nodes yet"
	}
	return health.NodeStarting.New("this node belongs to cluster %s and does not have its newest state yet: %s", cluster, reason)
}

// checkWritable returns the reason why changes fail, or nil if the node accepts them.
func checkWritable(node interface{ Unwritable() string }) error {
	if reason := node.Unwritable(); reason != "" {
		return errors.New(reason)
	}
	return nil
}

// anonymized is a node as callers without credentials see it. Once there are tenants, it replaces the reasons that can contain the IDs
// and addresses of nodes.
type anonymized struct{ *cluster.Node }

func (n anonymized) CheckWrites() []health.Finding {
	findings := n.Node.CheckWrites()
	for i, f := range findings {
		switch f.Condition {
		case health.DiskStalled, health.LogStopped: // they name no node
		case health.StoreReplaced:
			findings[i].Cause = n.summarize(f.Cause, "another store has replaced the store of this node")
		default:
			findings[i].Cause = n.summarize(f.Cause, "there is no leader that accepts changes")
		}
	}
	return findings
}

func (n anonymized) Stale() error {
	if err := n.Node.Stale(); err != nil {
		return errors.New(n.summarize(err.Error(), "the state of this node is older than max_staleness"))
	}
	return nil
}

func (n anonymized) summarize(reason, summary string) string {
	if reason == "" || !state.HasTenants(n.View()) {
		return reason
	}
	return summary + ". The operator finds the cause in `doorward status` and in the node's log"
}
