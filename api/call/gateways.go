package call

import (
	"context"
	"slices"

	"github.com/doorward/doorward/api/nodeapi"
	"github.com/doorward/doorward/iam"
)

// ListSidecars returns the sidecars of all nodes. It queries the other nodes.
func (c *Request) ListSidecars() []nodeapi.Sidecar {
	ctx, cancel := context.WithTimeout(c.Context, FenceTime)
	defer cancel()
	return c.Node.Sidecars.Sidecars(ctx).Sidecars
}

// FindSidecars returns the sidecars with a gateway that reports this [iam.GatewayStatus.Backend].
func (c *Request) FindSidecars(backend string) (found []nodeapi.Sidecar) {
	for _, s := range c.ListSidecars() {
		if slices.ContainsFunc(s.Status.Gateways, func(g iam.GatewayStatus) bool { return g.Backend == backend }) {
			found = append(found, s)
		}
	}
	return found
}
