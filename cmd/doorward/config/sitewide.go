package config

import (
	"crypto/sha256"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/health/sitewide"
)

// maxReportedValue keeps a gateway's report within iam.MaxStatusText.
const maxReportedValue = 100

// ReportSiteWide returns the node's [sitewide.Report.Values].
func (s *Server) ReportSiteWide() string { return discloseSiteWide(Settings, s).Encode() }

// ReportSiteWide returns the gateway's [sitewide.Report.Values].
func (g *Gateway) ReportSiteWide() string {
	values := discloseSiteWide(GatewaySettings, g)
	values.Set(sitewide.Group, g.BackendName)
	values.Set(iam.ReadLogSupport, "") // Until the floor is 21: older gateways lack it.
	if len(g.Nodes) == 0 {             // its sidecar has the host names
		values.Del("domain")
	}
	return values.Encode()
}

// discloseSiteWide derives nothing from the withheld part of a value, because a digest would confirm a guess of it.
func discloseSiteWide[C any](settings []Setting[C], in *C) url.Values {
	values := url.Values{}
	for _, s := range settings {
		if _, isSiteWide := sitewide.Settings[s.Name]; !isSiteWide {
			continue
		}
		value := s.Value(in)
		if list, isList := s.field(in).(*[]string); isList {
			value = formatSet(*list)
		}
		value, _ = DiscloseValue(s.Name, strings.TrimSuffix(value, "/"))
		if len(value) > maxReportedValue {
			value = fmt.Sprintf("%s... (digest %.4x)", value[:maxReportedValue], sha256.Sum256([]byte(value)))
		}
		values.Set(s.Name, value)
	}
	return values
}

// formatSet returns the same text for lists with the same meaning.
func formatSet(list []string) string {
	if slices.Contains(list, "*") {
		return "*"
	}
	return strings.Join(slices.Compact(slices.Sorted(slices.Values(list))), ",")
}
