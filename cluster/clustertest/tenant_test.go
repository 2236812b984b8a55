package clustertest

import (
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/test/tenanttest"
)

// startTenant starts a gateway and a tenant at a node.
func (n *Node) startTenant() *tenanttest.Tenant {
	n.world.t.Helper()
	return tenanttest.Start(n.world.t, n.forTenant())
}

func (n *Node) forTenant() tenanttest.Node {
	return tenanttest.Node{Feed: n.Feed(), Seal: n.SealSecret, Do: func(c iam.Command) (iam.Result, error) { return n.Do(n.world.t.Context(), c) }}
}
