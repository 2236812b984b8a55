package peer

import (
	"context"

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
