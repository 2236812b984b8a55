package peer

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/doorward/doorward/raft"
)

// Response is the outcome of a query to one member.
type Response[T any] struct {
	Member raft.Member
	Value  T
	Err    error
}

// Responses holds one response per queried member, in the order of the members.
type Responses[T any] []Response[T]

// QueryAll calls query for all members in parallel and returns when every call has. The calls share one timeout,
// so any number of unresponsive members delays the caller only once.
func QueryAll[T any](ctx context.Context, members []raft.Member, timeout time.Duration, query func(context.Context, raft.Member) (T, error)) Responses[T] {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	responses := make(Responses[T], len(members))
	var running sync.WaitGroup
	for i, m := range members {
		running.Go(func() { // ends with ctx
			value, err := query(ctx, m)
			responses[i] = Response[T]{m, value, err}
		})
	}
	running.Wait()
	return responses
}

// Values returns the values of the successful queries.
func (all Responses[T]) Values() (values []T) {
	for _, r := range all {
		if r.Err == nil {
			values = append(values, r.Value)
		}
	}
	return values
}

// Failed returns the IDs of the members whose query failed.
func (all Responses[T]) Failed() (ids []string) {
	for _, r := range all {
		if r.Err != nil {
			ids = append(ids, r.Member.ID)
		}
	}
	return ids
}

// Err joins the errors of the failed queries, each with the ID of its member.
func (all Responses[T]) Err() (err error) {
	for _, r := range all {
		if r.Err != nil {
			err = errors.Join(err, fmt.Errorf("node %s: %w", r.Member.ID, r.Err))
		}
	}
	return err
}
