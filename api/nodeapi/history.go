package nodeapi

import (
	"context"
	"iter"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state/topic"
)

// DamagedHistory is the error of a [History] for a file that is damaged or missing.
type DamagedHistory interface {
	error
	// Gap returns the time of the newest change that cannot be read, and whether an attempt to repair the file has failed.
	Gap() (until iam.Time, repairFailed bool)
}

// History is this node's record of the changes to the store.
type History interface {
	// Reach returns the range of log indexes that the history covers: after behind, up to and including to.
	Reach() (behind, to iam.Index)
	// Trimmed returns the index and time up to which an account's changes were removed early, because the account exceeded its share
	// of the space. The index is zero if none were.
	Trimmed(account iam.AccountID) (iam.Index, iam.Time)
	// Backward yields the changes of the commands before an index, newest first.
	Backward(before iam.Index) iter.Seq2[iam.HistoryEntry, error]
	// Whole is Backward with the entries that have only silent records.
	Whole(before iam.Index) iter.Seq2[iam.HistoryEntry, error]
	// DatedAfter is Whole for the entries with a later time than after. It skips damaged files.
	DatedAfter(ctx context.Context, before iam.Index, after iam.Time) iter.Seq2[iam.HistoryEntry, error]
	// Coverage returns what the history lacks of the changes that affect an account. That can grow during a read.
	Coverage(account iam.AccountID) (iam.HistoryCoverage, error)
	// Select is Backward for the changes that a query selects, and possibly others. It takes time only for these, and ends with an
	// error when ctx is done.
	Select(ctx context.Context, before iam.Index, q topic.Query) iter.Seq2[iam.HistoryEntry, error]
	// ErasedThrough returns the index up to which the node has applied all requests to erase something from the history.
	ErasedThrough() iam.Index
	// Oldest returns the time of the oldest change, or zero if there is none.
	Oldest() iam.Time
}
