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

// usedActions keeps the last use of actions beside the log. What its own sidecars have told a
// node, the others get from it.
type usedActions struct {
	*store
	table    *activity.Table
	instance uint64 // at random, of this start

	mu    sync.Mutex
	known map[string]peer.ActionsAfter // by the id of a node: up to where its table is in this one
	saved uint64                       // up to where the table is in the file; of actionsLoop
}

const (
	actionsFile = "actions-used"
	// saveActionsEvery is how often the file is written and others are asked.
	saveActionsEvery = time.Hour
	// askActionsTime bounds the question to another node.
	askActionsTime = 2 * time.Second
	// actionsAnswer is how many uses travel in one answer.
	actionsAnswer = 1 << 15
)

func (n *usedActions) today() iam.Day { return iam.At(n.cfg.Now()).Day() }

// open reads the file. A damaged one is left behind: what is in it may be used again, and other
// nodes have most of it.
func (n *usedActions) open() {
	n.instance = rand.Uint64()
	n.known = make(map[string]peer.ActionsAfter)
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
	n.log.Warn("the record of used actions begins anew", "error", err)
}

// RecordActions takes what users and roles were allowed.
func (n *usedActions) RecordActions(uses []iam.ActionUse) { n.table.Add(uses, n.today()) }

// ActionsUsed returns what this node knows, after it has asked the others for what they learned
// since the last question, and the ids of those that did not answer.
func (n *usedActions) ActionsUsed(ctx context.Context) (table *activity.Table, silent []string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.pool == nil {
		return n.table, nil
	}
	for _, m := range n.raft.Status().Members {
		if m.ID != n.ID() && n.learnFrom(ctx, m) != nil {
			silent = append(silent, m.ID)
		}
	}
	return n.table, silent
}

func (n *usedActions) learnFrom(ctx context.Context, m raft.Member) error {
	ctx, cancel := context.WithTimeout(ctx, askActionsTime)
	defer cancel()
	for {
		told, err := n.pool.ActionsUsed(ctx, m.ID, m.Address, n.known[m.ID])
		if err != nil {
			return err
		}
		n.table.Begin(told.Since, told.People)
		n.table.Add(told.Uses, n.today())
		if n.known[m.ID] = told.To; len(told.Uses) < actionsAnswer {
			return nil
		}
	}
}

// toldActions answers another node.
func (n *usedActions) toldActions(after peer.ActionsAfter) peer.ActionsUsed {
	if after.Instance != n.instance { // this node has started since, and counts anew
		after = peer.ActionsAfter{Instance: n.instance}
	}
	since := n.table.Since()
	var uses []iam.ActionUse
	uses, after.Sequence = n.table.Learned(after.Sequence, actionsAnswer)
	return peer.ActionsUsed{Since: since, People: n.table.PeopleSince(), Uses: uses, To: after}
}

// actionsLoop saves the table once an hour, and at the end.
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
		n.log.Warn("the record of used actions is not saved", "error", err)
		return
	}
	n.saved = to
}
