package call

import (
	"context"
	"slices"
	"time"

	"github.com/doorward/doorward/api/nodeapi"
	"github.com/doorward/doorward/iam"
)

// listSidecars returns the sidecars of all nodes. It queries the other nodes.
func (c *Request) listSidecars() []nodeapi.Sidecar {
	ctx, cancel := context.WithTimeout(c.Context, FenceTime)
	defer cancel()
	return c.Node.Sidecars.Sidecars(ctx).Sidecars
}

// FindSidecars returns the sidecars with a gateway that reports this [iam.GatewayStatus.Backend].
func (c *Request) FindSidecars(backend string) (found []nodeapi.Sidecar) {
	for _, s := range c.listSidecars() {
		if slices.ContainsFunc(s.Status.Gateways, func(g iam.GatewayStatus) bool { return g.Backend == backend }) {
			found = append(found, s)
		}
	}
	return found
}

// firstReportTimeout is a little longer than a sidecar takes to report its gateways after it has connected.
const firstReportTimeout = 6 * time.Second

// FiltersBucketLists reports whether all S3 requests pass a gateway, which lists only the buckets that the caller can access. An S3
// server that asks a sidecar without a gateway lists all buckets.
func (c *Request) FiltersBucketLists() bool {
	all, isComplete := c.AwaitSidecarReports()
	return isComplete && len(all) > 0 && !slices.ContainsFunc(all, isPlain)
}

func isPlain(s nodeapi.Sidecar) bool { return len(s.Status.Gateways) == 0 }

// AwaitSidecarReports returns the sidecars of all nodes. It waits briefly for the first report of a sidecar that has just connected.
func (c *Request) AwaitSidecarReports() (_ []nodeapi.Sidecar, isComplete bool) {
	isUnreported := func(s nodeapi.Sidecar) bool { return isPlain(s) && s.Address != "" && s.Status.CertificateExpires == 0 }
	ctx, cancel := context.WithTimeout(c.Context, firstReportTimeout)
	defer cancel()
	for {
		all := slices.DeleteFunc(c.listSidecars(), func(s nodeapi.Sidecar) bool { return isUnreported(s) && !s.Connected })
		if !slices.ContainsFunc(all, isUnreported) {
			return all, true
		}
		select {
		case <-time.After(200 * time.Millisecond):
		case <-ctx.Done():
			return all, false
		}
	}
}
