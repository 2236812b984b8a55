package peer

import (
	"context"
	"errors"

	"github.com/doorward/doorward/iam"
)

// SummaryPart is a part of a node's access summary, and the cursor from which to continue.
type SummaryPart struct {
	Summary iam.AccessSummary
	To      ActionsAfter
}

// AccessSummary requests the next part of a node's access summary. The last part has no principals.
func (p *Pool) AccessSummary(ctx context.Context, id, address string, after ActionsAfter) (SummaryPart, error) {
	reply := new(SummaryPart)
	if err := p.call(ctx, nil, id, address, "AccessSummary", after, reply); err != nil {
		return SummaryPart{}, err
	}
	return *reply, nil
}

// AccessSummary serves Handler.AccessSummary. Builds before feature level 12 do not have it.
func (s *service) AccessSummary(after ActionsAfter, reply *SummaryPart) error {
	*reply = s.h.AccessSummary(after)
	return nil
}

// SummaryFlusher is a [Handler] that has sidecars.
type SummaryFlusher interface {
	// FlushSummary waits a limited time for reports of the access summary from the node's sidecars. It returns the instances of the
	// node and of the sidecars that have reported.
	FlushSummary() []uint64
}

// Flushed is the result of [SummaryFlusher.FlushSummary].
type Flushed struct{ Instances []uint64 }

// FlushSummary calls a node's [SummaryFlusher].
func (p *Pool) FlushSummary(ctx context.Context, id, address string) ([]uint64, error) {
	reply := new(Flushed)
	if err := p.call(ctx, nil, id, address, "FlushSummary", true, reply); err != nil {
		return nil, err
	}
	return reply.Instances, nil
}

// FlushSummary serves [SummaryFlusher]. Builds before feature level 12 do not have it.
func (s *service) FlushSummary(_ bool, reply *Flushed) error {
	flusher, ok := s.h.(SummaryFlusher)
	if !ok {
		return errors.New("this node has no access summary")
	}
	reply.Instances = flusher.FlushSummary()
	return nil
}
