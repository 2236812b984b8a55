package cluster

import (
	"context"
	"time"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/test/tenanttest"
)

func (s *started) forTenant() tenanttest.Node {
	return tenanttest.Node{Feed: s.Feed(), Seal: s.SealSecret, Do: func(c iam.Command) (iam.Result, error) {
		return s.Propose(context.Background(), iam.Envelope{Command: c, Request: newRequest(), Actor: iam.FirstAccount.Root(), Time: iam.At(time.Now())})
	}}
}
