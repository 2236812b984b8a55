package peer

import (
	"errors"
	"fmt"
	"time"

	"github.com/doorward/doorward/cluster/changes"
	"github.com/doorward/doorward/cluster/feed"
	"github.com/doorward/doorward/cluster/mesh"
	"github.com/doorward/doorward/cluster/pki"
	"github.com/doorward/doorward/cluster/usage"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/raft"
)

// Handler answers the questions of other nodes. Errors are those of package raft,
// and arrive as such.
type Handler interface {
	// Propose replicates commands, on the leader only, and returns one result for each.
	Propose(commands [][]byte) []Proposed
	// ReadIndex confirms that this node leads, as raft.Node.ReadIndex does.
	ReadIndex() (uint64, error)
	// Meet says which cluster this is.
	Meet() Card
	// Change carries out a change of membership, on the leader only.
	Change(Change) error
	// Health says how the node is doing.
	Health() Health
	// Fence waits until the node's sidecars have applied index, or until limit is over,
	// and returns them.
	Fence(index iam.Index, limit time.Duration) []feed.Follower
	// Refusals returns up to most of the newest requests that the node's sidecars refused and an account reads.
	Refusals(account iam.AccountID, most int) feed.Refusals
	// ActionsUsed returns a part of the actions that the node knows to be used, behind a point.
	ActionsUsed(after ActionsAfter) ActionsUsed
	// AccessSummary returns the next part of the node's access summary after a cursor.
	AccessSummary(after ActionsAfter) SummaryPart
	// Tried returns what those who have limits tried to use lately at the node's sidecars.
	Tried() []iam.Tried
	// Usage returns what the node's sidecars have told of usage.
	Usage(iam.UsageOf) ([]iam.Usage, error)
	// ExchangeUsage stores another node's copies of daily usage totals, and returns those that it lacks.
	ExchangeUsage(usage.Exchange) usage.Exchange
	// Stored returns how much is in buckets, as far as the node has learned since an instant of its own clock.
	Stored(since iam.Time) Stored
	// DailySizes returns the bucket sizes of one past day that is not among the days of the calling node.
	DailySizes(have []iam.Day) usage.SizesOfDay
	// SumAt returns the sum of the view at an index, empty if it is not known.
	SumAt(index uint64) string
	// Records returns a part of the node's audit log behind a sequence.
	Records(after uint64) ([]iam.AuditRecord, error)
	// Changes returns a part of the node's history behind an index.
	Changes(after iam.Index) (changes.Part, error)
	// Newest returns the time of the newest entry in the node's log.
	Newest() (iam.Time, error)
	// Order has the node stop soon, and go on as the order says.
	Order(Order) error
}

// Order tells a node how to go on when its store has lost its majority, or another has taken its place. One field is set.
type Order struct {
	Recover bool     // as the only member
	Join    []string // as a new member of the later store that has a node at one of these addresses
}

// Proposed is what became of a command.
type Proposed struct {
	Result iam.Result
	Err    error
}

// Card is what a node tells to one that wants to join.
type Card struct {
	ID      string
	Cluster string // empty: it belongs to none
	SealKey string // id of the sealing key; equal encryption keys have equal ids
	Gossip  string // address of its gossip; empty: it has none

	Level uint16   // feature level of its store; builds below level 11 do not say
	Began iam.Time // its history

	Address string // that it advertises; builds below level 17 send none
}

// ErrDuplicate rejects a new address of a member that still responds at its present address.
var ErrDuplicate = errors.New("another node with the same ID is running, so this data directory is a copy of that node's")

// Op is a change of membership.
type Op string

// The changes.
const (
	Join     Op = "join"     // follow the log without a vote
	Announce Op = "announce" // a member has a new address
	Promote  Op = "promote"  // give it a vote
	Demote   Op = "demote"   // take its vote
	Remove   Op = "remove"
	Transfer Op = "transfer" // let it lead; any voter if ID is empty
)

// Change is a wish for a change of membership.
type Change struct {
	Op        Op
	ID        string
	Address   string
	Level     uint16 // of a joiner: the newest feature level that its build knows
	Force     bool   // though it endangers the cluster
	Enrolment string // of a joiner: see pki.Identity.OfNode; empty: its certificate was issued by hand
	Passed    bool   // by a node that does not lead; it is not passed on again

	Site       string // of a joiner
	NeverVotes bool   // likewise
	Rejoins    bool   // the joiner has given up another id, which may be that of a member with its address
}

// Successor is a store that was recovered or restored, while nodes of the one that it came from still run.
type Successor struct {
	Began  iam.Time `json:"began"`
	Reason string   `json:"reason"` // for people: where it is, and what to do

	Address string    `json:"address,omitempty"` // of one of its nodes
	Fork    mesh.Fork `json:"fork,omitzero"`
	Forked  iam.Time  `json:"forked,omitempty"` // see mesh.History
	Chosen  bool      `json:"chosen,omitempty"` // likewise
}

// Health is how a node is doing.
type Health struct {
	ID      string
	Applied uint64
	Last    uint64
	Term    uint64
	Version string
	Level   uint16        // the newest feature level that its build knows
	Trouble string        // why it is not fit for service; empty: it is
	SealKey string        // id of the key that it seals with
	Role    string        // Leader, Follower, Candidate
	Disk    time.Duration // that a write to its log takes
	Free    uint64        // bytes left on its disk
	NoRoom  bool          // its log takes no more entries, because its disk is full
	Refusal string        // why it takes no writes as the leader; empty: it does, or does not lead
	Clock   time.Time     // the time by its clock
	Common  time.Time     // the time by most clocks, as the leader knows; zero: unknown, or it does not lead
	Gossip  iam.Gossip    // the keys of its gossip
	Trust   pki.Trust     // whose certificates it accepts, and whose it has; zero: it has none
	ByHand  bool          // its certificate is made by hand
	Until   time.Time     // the end of its certificate; zero: it has none
	History []string      // what contradicts the history of the store, and what to do
	Backup  iam.Time      // when the last backup of the store was taken; zero: never

	// Faults are the problems of its disk and files.
	Faults Faults
	// Settings is its sitewide.Report.Values.
	Settings string
	// Condition is the code of the health condition that Trouble describes. Builds below feature level 14 send none.
	Condition string
	// HadVoters is lineage.Place.HadVoters.
	HadVoters bool

	// Topics has the warnings of History by topic, so that each is reported once. Builds below feature level 13 send none.
	Topics map[string]string
	// Unconfirmed is the time since it last confirmed its state with a quorum, or else since it started. Those builds send zero.
	Unconfirmed time.Duration

	// WholeBackup is when the last one was taken whose client has confirmed that the file is whole.
	WholeBackup iam.Time

	Leader     string // id of the node that it follows, or its own; empty: it knows of none
	Site       string // by its settings
	NeverVotes bool   // likewise
	Preferred  bool   // it stands at the site that is to lead

	// Epoch, Began and Fork are the history of its store, and Successor is a store that has taken the place of that one; zero: none has.
	Epoch     uint64
	Began     iam.Time
	Fork      mesh.Fork
	Successor Successor
	Forked    iam.Time   // see mesh.History
	Led       mesh.Spans // likewise
	Replaced  []string   // see lineage.Origin
	Finished  iam.Time   // see lineage.Place

	// Rival is another store that is running beside this one while neither is superseded (split brain); zero: none is.
	Rival Successor

	Unreached map[string]time.Duration // by id: how long the node, as the leader, has failed to reach a member

	Nodes map[string]raft.Position // how far it is, and knows that others were, by id
}

// ActionsAfter is a point in the order in which a node learned which actions were used.
type ActionsAfter struct {
	Instance uint64 // of the node's program; another one counts anew
	Sequence uint64
}

// ActionsUsed are uses of actions, up to a point.
type ActionsUsed struct {
	Since  iam.Day // the first day that the node knows of
	People iam.Day // the same for people of LDAP directories; zero: its build does not record them
	Uses   []iam.ActionUse
	To     ActionsAfter
}

// Stored is how much is in buckets, up to an instant of the clock of the node that tells.
type Stored struct {
	All []iam.Stored
	To  iam.Time
}

// fault is an error on its way between nodes.
type fault struct{ Kind, Detail string }

// faults are the errors that keep their identity.
var faults = map[string]error{
	"not leader":      raft.ErrNotLeader,
	"overloaded":      raft.ErrOverloaded,
	"disk full":       raft.ErrDiskFull,
	"too large":       raft.ErrTooLarge,
	"unknown outcome": raft.ErrUnknownOutcome,
	"cancelled":       raft.ErrCancelled,
	"member":          raft.ErrMember,
	"duplicate":       ErrDuplicate,
}

func toFault(err error) fault {
	if err == nil {
		return fault{}
	}
	// Of several, the one that promises least comes first.
	if errors.Is(err, raft.ErrUnknownOutcome) {
		return fault{"unknown outcome", err.Error()}
	}
	if errors.Is(err, raft.ErrStopped) { // that node has; whoever asks has not
		return fault{"not leader", err.Error()}
	}
	for kind, sentinel := range faults {
		if errors.Is(err, sentinel) {
			return fault{kind, err.Error()}
		}
	}
	return fault{"other", err.Error()}
}

func (f fault) err() error {
	if f.Kind == "" {
		return nil
	}
	if sentinel, ok := faults[f.Kind]; ok {
		return fmt.Errorf("%w (at the leader: %s)", sentinel, f.Detail)
	}
	return errors.New(f.Detail)
}
