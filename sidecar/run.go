package sidecar

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/released"
)

// Run follows the source until ctx is done and leaves nothing running. It returns
// ctx's error.
func (a *Authorizer) Run(ctx context.Context) error {
	var saving sync.WaitGroup
	if a.config.Refused != nil {
		a.saveDenials(false) // before the first decision, from which on the file does not have all
		saving.Go(func() { a.saveDenialsLoop(ctx) })
	}
	defer saving.Wait()
	return a.replica.Run(ctx)
}

// Settle returns once everything that is in effect would be in effect after a restart
// too, or nothing would: before that the store must not be told of it. The error says
// that an older state is on disk which cannot be removed.
func (a *Authorizer) Settle() error { return a.replica.Settle() }

// DescribeStall returns a message if the disk of the saved state hangs, and otherwise "". It does not access the disk.
func (a *Authorizer) DescribeStall() string { return a.replica.DescribeStall() }

// Status is how a sidecar is doing.
type Status struct {
	Cluster   string
	Index     iam.Index     // zero: no view yet
	Staleness time.Duration // since the view was last known to be current
	// Err says why no request would be decided now: ErrNotReady, ErrStale, or nil.
	Err error
}

// Status returns how the sidecar is doing at this moment.
func (a *Authorizer) Status() Status {
	v := a.replica.Current()
	if v == nil {
		return Status{Err: ErrNotReady}
	}
	age, err := a.replica.Fresh(v, a.config.Now())
	return Status{Cluster: v.Store().ClusterID, Index: v.Index(), Staleness: age, Err: err}
}

// silent is after how long without an answer the store counts as away. It is asked every second.
const silent = 10 * time.Second

// Trouble says what a sidecar that decides cannot do; empty: nothing.
func (s Status) Trouble() string {
	if s.Err != nil || s.Staleness < silent {
		return ""
	}
	return fmt.Sprintf("the store has not responded for %v: the sidecar decides from memory, and requests that need the store get 503", s.Staleness.Round(time.Second))
}

// Authorities returns what the view has of the authorities of the cluster's members, by
// fingerprint: all that are trusted, sorted, and the one that signs. None before there
// is a view.
func (a *Authorizer) Authorities() (all []string, signs string) {
	v := a.replica.Current()
	if v == nil {
		return nil, ""
	}
	for authority := range v.Authorities() {
		all = append(all, authority.Fingerprint)
	}
	if authority := v.Authority(); authority != nil {
		signs = authority.Fingerprint
	}
	return all, signs
}

// RemovedNode reports whether an enrolment is that of a node that was removed from the cluster, as far as the view
// knows.
func (a *Authorizer) RemovedNode(enrolment string) bool {
	v := a.replica.Current()
	if v == nil {
		return false
	}
	e, known := v.Enrolment(enrolment)
	return known && e.Kind == iam.MemberRemoved
}

// Wait returns once requests are decided under a view at or past index, or with an
// error when ctx is done. For the index that accounts other than the store's first are
// told, the store has to answer: see [iam.Freshness].
func (a *Authorizer) Wait(ctx context.Context, index iam.Index) error {
	known := !released.ReadIndex(index).Newest
	for {
		moved := a.replica.Moved()
		if !known {
			newest, err := a.replica.Newest(ctx)
			index, known = newest, err == nil
		}
		if s := a.Status(); known && s.Err == nil && s.Index >= index {
			return nil
		}
		select {
		case <-moved:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}
