package store

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/doorward/doorward/cluster"
	"github.com/doorward/doorward/iam/state"
)

// checkReady returns the reason why a node cannot serve, or nil if it can.
func checkReady(node anonymized) error {
	if node.View().Store().ClusterID == "" {
		return waitingError(node)
	}
	informed := node.Informed() // read first: applying the log may reveal a problem
	if trouble := cmp.Or(node.Unready(), node.Former()); trouble != "" {
		return errors.New(trouble)
	}
	if !informed {
		return waitingError(node)
	}
	return node.Stale()
}

// waitingError describes what a node without the store's current state is waiting for.
func waitingError(node anonymized) error {
	cluster, reason := node.Status().Cluster, node.Unwritable()
	switch {
	case cluster == "" && node.Joining() != "":
		return fmt.Errorf("this node has not joined its store yet, and is retrying: %s", node.Joining())
	case cluster == "":
		return errors.New("this node is not initialised: run `doorward init` for a new store, or start it with --join for an existing one")
	case node.Trouble() != "":
		reason = node.Trouble()
	case reason == "":
		reason = "it is reading its log, or has no contact with the other nodes yet"
	}
	return fmt.Errorf("this node belongs to cluster %s and does not have its newest state yet: %s", cluster, reason)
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

func (n anonymized) Former() string {
	return n.summarize(n.Node.Former(), "another store has replaced the store of this node")
}

func (n anonymized) Unwritable() string {
	return n.summarize(n.Node.Unwritable(), "there is no leader that accepts changes")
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
