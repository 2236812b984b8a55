package peer

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/doorward/doorward/raft"
)

// DerivedLog is a log that every node derives from the Raft log: the audit log or the change history. A node that
// installs a snapshot skips Raft entries, and copies the missing parts of such a log from other nodes.
type DerivedLog[P any] struct {
	// End returns the position of the last local entry.
	End func() uint64
	// Fetch requests the next part after a position from a member.
	Fetch func(ctx context.Context, m raft.Member, after uint64) (P, error)
	// Range returns the positions that a part covers, (from, to]. From is later than the requested position if the
	// member no longer has the entries in between.
	Range func(P) (from, to uint64)
	// Append adds a part to the local log.
	Append func(P) error
}

// ErrNoSource means that all other members responded, and none has the missing entries.
var ErrNoSource = errors.New("no node has the missing entries")

// CatchUp copies parts until the log ends at goal or later. It queries all members to choose a source, and stays
// with that source while it has the next part, so the bulk of the log is transferred once.
func (l DerivedLog[P]) CatchUp(ctx context.Context, goal uint64, self string, members []raft.Member, timeout time.Duration) error {
	others := slices.DeleteFunc(slices.Clone(members), func(m raft.Member) bool { return m.ID == self })
	var source []raft.Member
	for after := l.End(); after < goal; after = l.End() {
		if len(others) == len(members) { // a joining node does not know all members yet
			return errors.New("this node is not a member yet")
		}
		next, from, err := l.fetchEarliest(ctx, source, after, timeout)
		if err != nil || from > after {
			next, _, err = l.fetchEarliest(ctx, others, after, timeout)
		}
		if err == nil {
			err = errors.Join(l.Append(next.Value), ctx.Err())
		}
		if err != nil {
			return fmt.Errorf("entries after %d: %w", after, err)
		}
		source = []raft.Member{next.Member}
	}
	return nil
}

// fetchEarliest returns the part that leaves the smallest gap after a position, and where that part starts.
func (l DerivedLog[P]) fetchEarliest(ctx context.Context, members []raft.Member, after uint64, timeout time.Duration) (best *Response[P], start uint64, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	responses := QueryAll(ctx, members, timeout, func(ctx context.Context, m raft.Member) (P, error) {
		part, err := l.Fetch(ctx, m, after)
		if from, to := l.Range(part); err == nil && from <= after && to > after {
			cancel() // no part can be better, so do not wait for unresponsive members
		}
		return part, err
	})
	for i, r := range responses {
		if from, to := l.Range(r.Value); r.Err == nil && to > after && (best == nil || from < start) {
			best, start = &responses[i], from
		}
	}
	if best != nil {
		return best, start, nil
	}
	if err := responses.Err(); err != nil {
		return nil, 0, err
	}
	return nil, 0, ErrNoSource
}
