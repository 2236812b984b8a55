package backend

import (
	"iter"

	"github.com/doorward/doorward/iam"
)

// History is this node's record of the changes to the store.
type History interface {
	// Reach returns the range of log indexes that the history covers: after behind, up to and including to.
	Reach() (behind, to iam.Index)
	// Trimmed returns the index and time up to which an account's changes were removed early, because the account exceeded its share
	// of the space. The index is zero if none were.
	Trimmed(account iam.AccountID) (iam.Index, iam.Time)
	// Backward yields the changes of the commands before an index, newest first.
	Backward(before iam.Index) iter.Seq2[iam.HistoryEntry, error]
}
