package call

import (
	"context"
	"slices"

	"github.com/doorward/doorward/api/nodeapi"
	"github.com/doorward/doorward/iam"
)

// FindSidecars returns the sidecars with a gateway that reports this [iam.GatewayStatus.Backend]. It queries the other nodes.
func (c *Request) FindSidecars(backend string) (found []nodeapi.Sidecar) {
	ctx, cancel := context.WithTimeout(c.Context, FenceTime)
	defer cancel()
	for _, s := range c.Node.Sidecars.Sidecars(ctx).Sidecars {
		if slices.ContainsFunc(s.Status.Gateways, func(g iam.GatewayStatus) bool { return g.Backend == backend }) {
			found = append(found, s)
		}
	}
	return found
}
