package cluster

import (
	"context"
	"errors"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/doorward/doorward/cluster/activity"
	"github.com/doorward/doorward/cluster/peer"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/durable"
	"github.com/doorward/doorward/raft"
)

// usedActions records when each action was last used, outside the Raft log. Each node receives reports from its
// own sidecars and pulls the rest from the other nodes.
type usedActions struct {
	*store
	table    *activity.Table
	instance uint64 // random; identifies this run of the node

	cursors sync.Map // peer.ActionsAfter by node ID: how much of that node's table is merged into this one
	saved   uint64   // table sequence last written to the file; owned by actionsLoop
}

const (
	actionsFile = "actions-used"
	// saveActionsEvery is the interval for polling the other nodes and writing the file.
	saveActionsEvery = time.Hour
	// actionsPollTimeout is the timeout for polling one node.
	actionsPollTimeout = 2 * time.Second
	// maxActionsPerResponse is the maximum number of uses in one response.
	maxActionsPerResponse = 1 << 15
)

func (n *usedActions) today() iam.Day { return iam.At(n.cfg.Now()).Day() }

// open loads the file. A corrupt file is ignored: later use records the actions again, and other nodes have most
// of the data.
func (n *usedActions) open() {
	n.instance = rand.Uint64()
	n.table = activity.New(n.today())
	content, err := os.ReadFile(filepath.Join(n.cfg.Dir, actionsFile))
	if errors.Is(err, fs.ErrNotExist) {
		return
	}
	if err == nil {
		var table *activity.Table
		if table, err = activity.Decode(content, n.today()); err == nil {
			n.table = table
			return
		}
	}
	n.log.Warn("cannot load the record of used actions; starting an empty one", "error", err)
}

// RecordActions records actions that users and roles were allowed to perform.
func (n *usedActions) RecordActions(uses []iam.ActionUse) { n.table.Add(uses, n.today()) }

// ActionsUsed pulls updates from the other nodes, then returns the merged table and the IDs of the nodes that
// did not respond.
func (n *usedActions) ActionsUsed(ctx context.Context) (table *activity.Table, silent []string) {
	return n.table, peer.QueryAll(ctx, n.others(), actionsPollTimeout, n.pullActions).Failed()
}

// pullActions merges a member's new uses and returns the new cursor. Concurrent calls may merge a use twice, which
// has no effect.
func (n *usedActions) pullActions(ctx context.Context, m raft.Member) (peer.ActionsAfter, error) {
	stored, _ := n.cursors.Load(m.ID)
	cursor, _ := stored.(peer.ActionsAfter)
	for {
		told, err := n.pool.ActionsUsed(ctx, m.ID, m.Address, cursor)
		if err != nil {
			return cursor, err
		}
		n.table.ExtendCoverage(told.Since, told.People)
		n.table.Add(told.Uses, n.today())
		cursor = told.To
		if n.cursors.Store(m.ID, cursor); len(told.Uses) < maxActionsPerResponse {
			return cursor, nil
		}
	}
}

// actionsSince returns the updates after a cursor, in response to another node's request.
func (n *usedActions) actionsSince(after peer.ActionsAfter) peer.ActionsUsed {
	if after.Instance != n.instance { // this node has restarted, which resets its sequence
		after = peer.ActionsAfter{Instance: n.instance}
	}
	since := n.table.Since()
	var uses []iam.ActionUse
	uses, after.Sequence = n.table.UpdatedAfter(after.Sequence, maxActionsPerResponse)
	return peer.ActionsUsed{Since: since, People: n.table.LDAPSince(), Uses: uses, To: after}
}

// actionsLoop polls the other nodes and saves the table hourly. It also saves at shutdown.
func (n *usedActions) actionsLoop(ctx context.Context) error {
	tick := time.NewTicker(saveActionsEvery)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			n.ActionsUsed(ctx)
			n.save()
		case <-ctx.Done():
			n.save()
			return ctx.Err()
		}
	}
}

func (n *usedActions) save() {
	to := n.table.Sequence()
	if to == n.saved {
		return
	}
	content, err := n.table.Encode(n.today())
	if err == nil {
		err = durable.Write(filepath.Join(n.cfg.Dir, actionsFile), content)
	}
	if err != nil {
		n.log.Warn("cannot save the record of used actions", "error", err)
		return
	}
	n.saved = to
}
