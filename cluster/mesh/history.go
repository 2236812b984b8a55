package mesh

import (
	"fmt"
	"time"

	"github.com/doorward/doorward/iam"
)

// History identifies which history of its cluster a node has. A restore or recovery starts a new history with
// the same cluster ID, and members of different histories must not mix their logs.
type History struct {
	Epoch uint64   `json:"epoch"` // zero if unknown: while a node joins, and in builds below feature level 10
	Began iam.Time `json:"began,omitempty"`
	Fork  Fork     `json:"fork,omitzero"`
	// Forked is the time of the oldest state from which this history or an ancestor was restored or recovered. Later changes may be missing.
	Forked iam.Time `json:"forked,omitempty"`
	Led    Spans    `json:"led,omitempty"`    // when the cluster had a leader; empty once it is superseded, and in older builds
	Chosen bool     `json:"chosen,omitempty"` // an operator has resolved a split brain in favor of this history
}

// Contests reports whether this history had a leader when a later one began, and no operator has chosen the later one since.
func (h History) Contests(later History) bool {
	return h.Began < later.Began && !later.Chosen && h.Led.Covers(later.Began)
}

// Earliest returns the earlier of two times, ignoring a time that is zero.
func Earliest(a, b iam.Time) iam.Time {
	if a == 0 || b == 0 {
		return max(a, b)
	}
	return min(a, b)
}

// Fork is the position in the audit log at which a history diverged from its predecessor; zero if unknown.
type Fork struct {
	Last      iam.AuditHead `json:"last"`      // the last inherited record
	Committed iam.AuditHead `json:"committed"` // the last inherited record known to have been committed
}

// Contradicts returns the cause and remedy if this history conflicts with another node's history, and "" if the
// two are compatible or either is unknown.
func (h History) Contradicts(other History, id, address string) string {
	const keep = "to keep the later store, run `doorward cluster rejoin` on a node of the former one"
	const decide = "both keep serving until you run `doorward cluster keep` on the store that is to remain, and then `doorward cluster rejoin` on a node of the other"
	switch {
	case h.Epoch == 0 || other.Epoch == 0 || h.Epoch == other.Epoch:
		return ""
	case h.Contests(other):
		return fmt.Sprintf("split brain: another store was restored or recovered on %s at node %s (%s), while this store had a leader; %s", date(other.Began), id, address, decide)
	case other.Contests(h):
		return fmt.Sprintf("split brain: this store was restored or recovered on %s, while the store of node %s (%s) had a leader; %s", date(h.Began), id, address, decide)
	case h.Began > other.Began:
		return fmt.Sprintf("this store was restored or recovered on %s, and node %s (%s) still has the former store; %s", date(h.Began), id, address, keep)
	case h.Began < other.Began:
		return fmt.Sprintf("the store was restored or recovered on %s at node %s (%s), and this node still has the former store; %s", date(other.Began), id, address, keep)
	}
	return fmt.Sprintf("the store was restored or recovered, and node %s (%s) has another history than this one; %s", id, address, keep)
}

func date(t iam.Time) string { return t.Go().UTC().Format(time.DateTime + " UTC") }
