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

// choices names the command that keeps each of two stores. Only the operator knows which store is right, so the command that
// takes effect at any endpoint has a placeholder, and cannot be pasted as it is.
const choices = "To keep the later store, run `doorward cluster rejoin` on a node of the earlier store; it first lists the changes that would be lost. " +
	"To keep the earlier store and undo the later store's changes, including revocations, run `doorward cluster keep --endpoint EARLIER_STORE_URL`"

// Contradicts returns the facts about both stores and the operator's choices if this history conflicts with another node's
// history, and "" if the two are compatible or either is unknown.
func (h History) Contradicts(other History, id, address string) string {
	if h.Epoch == 0 || other.Epoch == 0 || h.Epoch == other.Epoch {
		return ""
	}
	earlier, later := h, other
	earlierName, laterName := "this store", fmt.Sprintf("the store of node %s (%s)", id, address)
	switch {
	case h.Began == other.Began: // builds below feature level 10 do not record the time
		return fmt.Sprintf("the store was restored or recovered, and %s has another history than this store. "+
			"Stop the nodes that are not to remain, and join them to the other store with empty data directories", laterName)
	case h.Began > other.Began:
		earlier, later, earlierName, laterName = later, earlier, laterName, earlierName
	}
	situation, state := "a later store has replaced an earlier one", "rejects changes"
	if earlier.Contests(later) {
		situation, state = "split brain: two stores accept changes, and each lacks the other's", "had a leader when the later store began"
	}
	return fmt.Sprintf("%s. Earlier: %s, which %s, and %s. Later: %s, which %s. %s",
		situation, earlierName, earlier.describeOrigin(), state, laterName, later.describeOrigin(), choices)
}

// describeOrigin returns how and when the history began, as a predicate.
func (h History) describeOrigin() string {
	switch {
	case h.Chosen:
		return "was kept by an operator on " + date(h.Began)
	case h.Began == 0:
		return "is the original"
	case h.Forked == 0:
		return "was restored or recovered on " + date(h.Began)
	}
	return fmt.Sprintf("was restored or recovered on %s and may lack changes made after %s", date(h.Began), date(h.Forked))
}

func date(t iam.Time) string { return t.Go().UTC().Format(time.DateTime + " UTC") }
