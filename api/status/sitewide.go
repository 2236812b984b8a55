package status

import (
	"slices"

	"github.com/doorward/doorward/internal/health"
	"github.com/doorward/doorward/internal/health/sitewide"
)

// checkSiteWideSettings compares the nodes and gateways that respond. Each of the others has its own row.
func (c *checker) checkSiteWideSettings() {
	var gateways []sitewide.Report
	for _, s := range c.connectedHosts() {
		for _, g := range s.Status.Gateways {
			if g.Backend != "" && silenceOf(g) <= maxGatewaySilence {
				gateways = append(gateways, sitewide.Report{Host: s.NameGateway(g.Address), Values: g.Settings})
			}
		}
	}
	gateways = slices.Compact(gateways) // a gateway reports once for each S3 server
	for _, reports := range [][]sitewide.Report{c.cluster.Settings, gateways} {
		findings, unknown := sitewide.Compare(reports)
		c.raise(findings...)
		if len(unknown) > 0 && len(reports) > 1 {
			c.skip(health.Settings, "", "not compared with %s: their settings were not reported", health.Abridge(unknown))
		}
	}
}
