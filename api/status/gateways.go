package status

import (
	"cmp"
	"fmt"
	"time"

	"github.com/doorward/doorward/api/nodeapi"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/health"
	"github.com/doorward/doorward/internal/printable"
)

const (
	maxGatewaySilence  = nodeapi.MaxGatewaySilence
	warningErrorRate   = 0.05 // the threshold of the alert DoorwardRequestsFail
	minRequestsForRate = 20
)

func silenceOf(g iam.GatewayStatus) time.Duration { return time.Duration(g.Age) * time.Second }

func nameOfGateway(s *nodeapi.Sidecar, g *iam.GatewayStatus) string {
	name := g.Address
	if g.Name != "" && g.Name != iam.MainBackend {
		name += " for " + g.Name
	}
	if s.Address == "" { // in the node's process
		return name
	}
	return s.Name + " " + name
}

func (c *checker) checkGateways() {
	reported, serving := 0, 0
	for _, s := range c.connectedHosts() {
		for _, g := range s.Status.Gateways {
			reported++
			if c.checkGateway(&s, &g) {
				serving++
			}
		}
	}
	switch {
	case c.hosts == nil:
	case reported == 0:
		c.skip(health.S3Server, "", "no gateway has reported; only gateways check their S3 servers")
	case serving == 0:
		c.raise(health.NoGatewayServes.New("every gateway has stopped, or cannot authorize requests"))
	}
}

// checkGateway reports whether the gateway serves requests.
func (c *checker) checkGateway(s *nodeapi.Sidecar, g *iam.GatewayStatus) bool {
	name := nameOfGateway(s, g)
	if silenceOf(*g) > maxGatewaySilence {
		c.raise(health.GatewaySilent.New("no report for %v", silenceOf(*g)).Named(name))
		return false
	}
	var findings, ofServer []health.Finding
	for _, f := range c.nameCopies(health.Decode(g.Warning, health.Unrecognized), g) {
		if f.Component == health.S3Server {
			ofServer = append(ofServer, f)
		} else {
			findings = append(findings, f)
		}
	}
	for _, f := range findings {
		c.raiseAt(health.Gateway, f.Named(name).WithArg(cmp.Or(g.Name, iam.MainBackend)))
	}
	switch {
	case len(findings) > 0, !c.isServing(*s): // a host that does not serve has its own row
	case c.isStale():
		c.skip(health.Gateway, name, "running; "+unknownWhileStale)
	default:
		c.pass(health.Gateway, name, "running")
	}
	if g.Backend != "" { // it has reported since its sidecar started
		c.checkS3Server(name, g, ofServer)
	}
	return c.isServing(*s)
}

// checkS3Server checks an S3 server as one gateway sees it.
func (c *checker) checkS3Server(gateway string, g *iam.GatewayStatus, warnings []health.Finding) {
	first := len(c.checks)
	disk, space := describeDisk(gateway, g)
	figures := fmt.Sprintf("%s%d of %d requests failed in the last minute at gateway %s", space, g.Failed, g.Requests, gateway)
	findings := append(health.Decode(g.Problem, health.ServerUnusable), warnings...)
	for _, f := range findings {
		c.raise(f.Condition.New("%s; %s", f.Cause, figures).Named(g.Backend))
	}
	switch {
	case g.Problem != "", health.Has(warnings, health.SomeRequestsFail):
	case g.Requests >= minRequestsForRate && float64(g.Failed)/float64(g.Requests) > warningErrorRate:
		// One client can cause any rate, so an outage needs the gateway's own probe, which it reports in Problem.
		c.raise(health.SomeRequestsFail.New("%s", figures).Named(g.Backend))
	case len(findings) == 0:
		c.pass(health.S3Server, g.Backend, "reachable; %s", figures)
	}
	if first < len(c.checks) {
		c.checks[first].Disk = disk
	}
}

// describeDisk returns the disk space of a built-in server, also as the start of a list of figures.
func describeDisk(gateway string, g *iam.GatewayStatus) (*v1.Disk, string) {
	switch {
	case !g.IsBuiltIn:
		return nil, ""
	case g.DiskUsed == 0 && g.DiskFree == 0:
		return &v1.Disk{Gateway: gateway}, "disk space unknown; "
	}
	disk := &v1.Disk{Gateway: gateway, UsedBytes: new(g.DiskUsed), FreeBytes: new(g.DiskFree)}
	return disk, fmt.Sprintf("%s used, %s free; ", printable.Size(g.DiskUsed), printable.Size(g.DiskFree))
}
