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
	switch {
	case h.Epoch == 0 || other.Epoch == 0 || h.Epoch == other.Epoch:
		return ""
	case h.Began > other.Began:
		return fmt.Sprintf("this store was restored or recovered on %s, and node %s (%s) still has the former store; %s", date(h.Began), id, address, keep)
	case h.Began < other.Began:
		return fmt.Sprintf("the store was restored or recovered on %s at node %s (%s), and this node still has the former store; %s", date(other.Began), id, address, keep)
	}
	return fmt.Sprintf("the store was restored or recovered, and node %s (%s) has another history than this one; %s", id, address, keep)
}

func date(t iam.Time) string { return t.Go().UTC().Format(time.DateTime + " UTC") }
