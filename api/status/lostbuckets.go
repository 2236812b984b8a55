package status

import (
	"cmp"
	"slices"
	"time"

	"github.com/cespare/xxhash/v2"

	"github.com/doorward/doorward/api/call"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/internal/health"
)

// listingDelay allows for the time that a listing and its report take, and for the clocks of the nodes.
const listingDelay = 10 * time.Second

// checkLostBuckets reports an S3 server that has none of its recorded buckets. A gateway creates the bucket of the access log again.
func (c *checker) checkLostBuckets() {
	const noBuckets = 1 // see [iam.GatewayStatus.Buckets]
	checked := map[string]bool{}
	for _, s := range c.connectedHosts() {
		for _, g := range s.Status.Gateways {
			name := cmp.Or(g.Name, iam.MainBackend)
			isEmpty := g.Buckets == noBuckets || g.Buckets == noBuckets+xxhash.Sum64String(v1.AccessLogBucket)
			if !isEmpty || silenceOf(g) > maxGatewaySilence || checked[name] {
				continue
			}
			checked[name] = true
			listed := c.now.Add(-time.Duration(g.Age+g.BucketsUntil)*time.Second - listingDelay)
			if lost := c.listRecordedBefore(name, listed); len(lost) > 0 {
				c.raise(health.BucketsMissing.New("the gateway %s finds none of the recorded buckets: %s", nameOfGateway(&s, &g), health.Abridge(lost)).Named(name))
			}
		}
	}
}

// listRecordedBefore returns the buckets of a server, except that of the access log. It returns none if one was recorded after a time.
func listRecordedBefore(n *call.Node, v *state.View, server string, before time.Time) (names []string) {
	if n.History == nil {
		return nil
	}
	isOfServer := func(b *iam.Bucket) bool { return b != nil && b.BackendName() == server && b.Name != v1.AccessLogBucket }
	for b := range v.Buckets("") {
		if isOfServer(b) {
			names = append(names, b.Name)
		}
	}
	isAdded := func(c iam.Changed) bool { return isOfServer(c.Is.Bucket) && !isOfServer(c.Was.Bucket) }
	for e, err := range n.History.Backward(v.Index() + 1) {
		if err != nil || len(names) == 0 || e.Time.Go().Before(before) {
			break
		}
		if slices.ContainsFunc(e.Changed, isAdded) {
			return nil
		}
	}
	return names
}
