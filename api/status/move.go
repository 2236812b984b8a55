package status

import (
	"cmp"
	"slices"
	"strings"

	"github.com/doorward/doorward/api/nodeapi"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/internal/health"
)

// maxFrozenRows is the maximum number of frozen buckets that have a row of their own.
const maxFrozenRows = 10

func listFrozen(v *state.View) (frozen []*iam.Bucket) {
	if v.Store().Backends == nil {
		return nil
	}
	for b := range v.Buckets("") {
		if b.Frozen {
			frozen = append(frozen, b)
		}
	}
	return frozen
}

func (c *checker) checkFrozenBuckets() {
	for n, b := range c.frozen {
		if n == maxFrozenRows {
			c.raise(health.BucketFrozen.New("%d more buckets are frozen", len(c.frozen)-n))
			return
		}
		c.raise(health.BucketFrozen.New("the bucket %s is frozen at the S3 server %s", b.Name, b.BackendName()).Named(b.Name).WithArg(b.Name))
	}
}

// nameCopies replaces a gateway's finding of copies by one with their names. The report may be older than a switch, so the current
// records decide: an operator who deleted the bucket that is being served would lose data.
func (c *checker) nameCopies(findings []health.Finding, g *iam.GatewayStatus) []health.Finding {
	server := cmp.Or(g.Name, iam.MainBackend)
	others := slices.DeleteFunc(slices.Clone(findings), func(f health.Finding) bool { return f.Condition == health.BucketCopies })
	if g.Copies == "" || c.isStale() {
		if len(others) == len(findings) || !slices.ContainsFunc(c.backends, c.isUnreached) {
			return findings
		}
		return append(others, health.BucketCopyNeeded.New("the S3 server %s had copies of buckets, and not all S3 servers are reachable", server))
	}
	var spare, needed []string
	for name := range strings.SplitSeq(g.Copies, ",") {
		switch b, isRecorded := c.findBucket(name); {
		case !isRecorded || b.BackendName() == server:
		case c.isUnreached(b.BackendName()):
			needed = append(needed, name+" (assigned to "+b.BackendName()+")")
		default:
			spare = append(spare, name)
		}
	}
	if len(needed) > 0 {
		others = append(others, health.BucketCopyNeeded.New("the S3 server %s has copies of buckets whose server is missing or unreachable: %s", server, health.Abridge(needed)))
	}
	if len(spare) > 0 {
		others = append(others, health.BucketCopies.New("the S3 server %s has copies of buckets that another server serves: %s", server, health.Abridge(spare)))
	}
	return others
}

// isUnreached reports whether no running gateway can use an S3 server.
func (c *checker) isUnreached(server string) bool {
	for _, s := range c.connectedHosts() {
		for _, g := range s.Status.Gateways {
			if cmp.Or(g.Name, iam.MainBackend) == server && g.Backend != "" && g.Problem == "" && silenceOf(g) <= maxGatewaySilence {
				return false
			}
		}
	}
	return true
}

// checkGatewayServers reports each S3 server that a gateway lacks, although another gateway has it beside the same first server.
// Gateways do not report which server is their first, so it is the earliest in the store's list.
func (c *checker) checkGatewayServers() {
	var gateways []nodeapi.Gateway
	beside := map[string][]string{} // by first server
	for _, s := range c.connectedHosts() {
		for _, g := range s.Gateways() {
			g.Backends = slices.DeleteFunc(slices.Clone(c.backends), func(name string) bool { return !slices.Contains(g.Backends, name) })
			if g.IsRunning && len(g.Backends) > 0 {
				gateways = append(gateways, g)
				beside[g.Backends[0]] = append(beside[g.Backends[0]], g.Backends...)
			}
		}
	}
	for _, g := range gateways {
		for _, name := range c.backends {
			if slices.Contains(beside[g.Backends[0]], name) && !slices.Contains(g.Backends, name) {
				c.raise(health.GatewayLacksServer.New("it lacks the S3 server %s, which another gateway has beside %s", name, g.Backends[0]).Named(g.Name))
			}
		}
	}
}
