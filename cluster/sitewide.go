package cluster

import (
	"context"
	"net/url"
	"slices"

	"github.com/doorward/doorward/cluster/pki"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/health/sitewide"
)

// ListSettings returns the site-wide settings of the members that have responded.
func (s *Survey) ListSettings() (reports []sitewide.Report) {
	for _, m := range s.Members {
		if m.Gone == "" {
			reports = append(reports, sitewide.Report{Host: m.Address, Values: m.Settings})
		}
	}
	return reports
}

// ListSettings returns the site-wide settings of the nodes to a node, and those of the gateways to a gateway.
func (i issuer) ListSettings(ctx context.Context, member pki.Identity) (reports []sitewide.Report, err error) {
	if err := i.node.certificates.admitted(member); err != nil {
		return nil, err
	}
	if member.Role == pki.Node {
		survey := i.node.Survey(ctx)
		return survey.ListSettings(), nil
	}
	for _, f := range i.node.Sidecars(ctx).Followers {
		for _, g := range f.Status.Gateways {
			if f.Name != member.Name && g.Backend != "" {
				reports = append(reports, sitewide.Report{Host: f.Name, Values: g.Settings})
			}
		}
	}
	return slices.Compact(reports), nil
}

// reportSettings returns the node's [sitewide.Report.Values].
//
// Until the floor is 21: the default of history.keep_days is omitted, because nodes of both releases would warn that it differs from 30.
func (n *store) reportSettings() string {
	values, err := url.ParseQuery(n.cfg.SiteWideSettings)
	if err != nil || n.View().Level() >= iam.WholeHistoryLevel || values.Get("history.keep_days") != "400" {
		return n.cfg.SiteWideSettings
	}
	values.Del("history.keep_days")
	return values.Encode()
}
