package cluster

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/doorward/doorward/cluster/changes"
	"github.com/doorward/doorward/cluster/feed"
	"github.com/doorward/doorward/cluster/peer"
	"github.com/doorward/doorward/cluster/pki"
	"github.com/doorward/doorward/cluster/usage"
	"github.com/doorward/doorward/iam"
)

// handler answers other nodes. It never passes a command on: who asks has found
// the leader, or asks again.
type handler struct{ node *Node }

var _ peer.Handler = handler{}

func (h handler) bounded() (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.Background(), h.node.cfg.Timeout)
}

// Propose replicates commands.
func (h handler) Propose(commands [][]byte) []peer.Proposed {
	ctx, cancel := h.bounded()
	defer cancel()
	results := make([]peer.Proposed, len(commands))
	if err := h.node.checkNotSuperseded(); err != nil && !onlySkipIndexes(commands) { // the other node does not know yet
		for i := range results {
			results[i].Err = err
		}
		return results
	}
	for i, p := range h.node.raft.ProposeAll(ctx, commands) {
		if results[i].Err = p.Err; p.Err == nil {
			results[i].Result = p.Result.(iam.Result)
		}
	}
	return results
}

// ReadIndex confirms that this node leads.
func (h handler) ReadIndex() (uint64, error) {
	ctx, cancel := h.bounded()
	defer cancel()
	return h.node.leaderReadIndex(ctx)
}

// Meet says which cluster this is.
func (h handler) Meet() peer.Card {
	card := peer.Card{ID: h.node.ID(), Address: h.node.Address(), Level: h.node.View().Level(), Began: h.node.past.Get().Began}
	if k := h.node.keys.Load(); k != nil {
		card.Cluster, card.SealKey = k.cluster, k.seal.ID()
	}
	if g := h.node.running.Load(); g != nil {
		card.Gossip = g.Address()
	}
	return card
}

// Change carries out a change of membership, or passes it to the leader once.
func (h handler) Change(c peer.Change) error {
	ctx, cancel := h.bounded()
	defer cancel()
	return h.node.changeOnce(ctx, c)
}

// Health says how this node is doing.
func (h handler) Health() peer.Health {
	s := h.node.raft.Status()
	sealKey := ""
	if k := h.node.keys.Load(); k != nil {
		sealKey = k.seal.ID()
	}
	var trust pki.Trust
	var until time.Time
	if h.node.cfg.TLS != nil {
		trust, _ = h.node.cfg.TLS.Trust()
		_, _, until, _ = h.node.cfg.TLS.Identity()
	}
	backups, place, warnings := h.node.backups.get(), h.node.past.Place(), h.node.past.Warnings()
	var successor peer.Successor
	if place.Successor != nil {
		successor = *place.Successor
	}
	ailment, code := h.node.Ailment(), ""
	if ailment.Condition != nil {
		code = ailment.Code
	}
	return peer.Health{
		Epoch: place.Epoch, Began: place.Began, Fork: place.Fork, Successor: successor, Forked: place.Forked, Led: h.node.past.Get().Led, Rival: h.node.past.Rival(),
		Replaced: place.Replaced, Finished: place.Finished, HadVoters: place.HadVoters, Topics: warnings, Unconfirmed: h.node.unconfirmedFor(),
		Leader: s.Leader, Site: h.node.cfg.Site, NeverVotes: h.node.cfg.NeverVotes, Preferred: h.node.cfg.isPreferredLeader(),
		SealKey: sealKey, Trust: trust, ByHand: !h.node.cfg.OwnTLS, Gossip: h.node.gossipKeys(),
		ID: s.ID, Applied: s.Applied, Last: s.Last, Term: s.Term,
		Version: h.node.cfg.Version, Level: h.node.cfg.Level, Trouble: ailment.Cause, Condition: code,
		Role: s.Role, Disk: s.Disk, Free: s.Free.Bytes, NoRoom: h.node.raft.NoRoom(), Refusal: h.node.raft.Refusal(),
		Until: until, History: slices.Sorted(maps.Values(warnings)), Backup: backups.taken, WholeBackup: backups.confirmedAt, Clock: h.node.cfg.Now(), Common: h.node.health.time(),
		Nodes: h.node.memberPositions(), Unreached: peer.Unreached(s.Members), Faults: h.node.Faults(), Settings: h.node.reportSettings(),
	}
}

// Fence waits for the sidecars of this node.
func (h handler) Fence(index iam.Index, limit time.Duration) []feed.Follower {
	return h.node.fenceHere(context.Background(), index, min(limit, maxFence))
}

// Refusals returns what the sidecars of this node refused.
func (h handler) Refusals(account iam.AccountID, most int) feed.Refusals {
	return h.node.feed.Refusals(context.Background(), account, min(most, maxDenials))
}

// ActionsUsed returns what this node knows of used actions.
func (h handler) ActionsUsed(after peer.ActionsAfter) peer.ActionsUsed {
	return h.node.ActionsAfter(after)
}

// Tried returns what those who have limits tried to use at the sidecars of this node.
func (h handler) Tried() []iam.Tried { return h.node.demand.Local() }

// Usage returns what the sidecars of this node have told.
func (h handler) Usage(q iam.UsageOf) ([]iam.Usage, error) { return h.node.usageTable.Of(q) }

// ExchangeUsage synchronizes the daily usage totals with another node.
func (h handler) ExchangeUsage(request usage.Exchange) usage.Exchange {
	response, _ := h.node.totals.Respond(request, iam.At(h.node.cfg.Now())) // the next save logs a disk that fails
	return response
}

// Stored returns how much is in buckets, as this node has learned since an instant.
func (h handler) Stored(since iam.Time) peer.Stored {
	to := iam.At(h.node.cfg.Now())
	return peer.Stored{All: h.node.buckets.Since(since), To: to}
}

// DailySizes returns the bucket sizes of a day that another node lacks.
func (h handler) DailySizes(have []iam.Day) usage.SizesOfDay {
	return h.node.buckets.Daily.FirstMissing(have, iam.At(h.node.cfg.Now()))
}

// maxFence bounds the wait that another node may ask for.
const maxFence = time.Minute

// SumAt returns the sum of the view at an index.
func (h handler) SumAt(index uint64) string {
	sum, ok := h.node.feed.SumAt(iam.Index(index))
	if !ok {
		return ""
	}
	return sum.String()
}

// recordsSize is about how many bytes of audit records travel in one answer.
const recordsSize = 1 << 20

// Records returns what this node has of the audit log.
func (h handler) Records(after uint64) ([]iam.AuditRecord, error) {
	if h.node.cfg.Audit == nil {
		return nil, errNoAuditLog
	}
	return h.node.cfg.Audit.Since(after, recordsSize)
}

// Changes returns what this node has of the history.
func (h handler) Changes(after iam.Index) (changes.Part, error) {
	if h.node.cfg.History == nil {
		return changes.Part{Behind: after, To: after}, nil
	}
	return h.node.cfg.History.Since(after)
}

// Newest returns the time of the newest entry in the log of this node.
func (h handler) Newest() (iam.Time, error) { return takeoverNode{h.node}.Newest() }

// Order has this node go on in another store.
func (h handler) Order(o peer.Order) error { return h.node.Takeover.Obey(o) }
