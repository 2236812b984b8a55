package server

import (
	"context"
	"slices"

	"github.com/doorward/doorward/cluster"
	"github.com/doorward/doorward/cluster/enrol"
	"github.com/doorward/doorward/cmd/doorward/config"
	"github.com/doorward/doorward/internal/health/sitewide"
)

// CompareNodeSettings returns a line for each site-wide setting in which a node that has joined differs from the other nodes.
func CompareNodeSettings(ctx context.Context, s *config.Server) ([]string, error) {
	return compareSettings(ctx, cluster.TLSDir(s.Data), s.Join, s.ReportSiteWide())
}

// CompareGatewaySettings is [CompareNodeSettings] for a gateway.
func CompareGatewaySettings(ctx context.Context, g *config.Gateway) ([]string, error) {
	return compareSettings(ctx, g.State, g.Nodes, g.ReportSiteWide())
}

func compareSettings(ctx context.Context, certificateDir string, nodes []string, own string) (lines []string, err error) {
	others, err := enrol.ListSettings(ctx, enrol.Config{Dir: certificateDir, Addresses: func() []string { return nodes }})
	if err != nil {
		return nil, err
	}
	others = slices.DeleteFunc(others, func(r sitewide.Report) bool { return r.Values == own })
	findings, unknown := sitewide.Compare(append(others, sitewide.Report{Host: "this host", Values: own}))
	for _, f := range findings {
		lines = append(lines, f.Cause)
	}
	for _, host := range unknown {
		lines = append(lines, host+" has not reported its settings")
	}
	return lines, nil
}
