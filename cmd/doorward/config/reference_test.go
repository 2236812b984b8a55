package config

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/health/sitewide"
	"github.com/doorward/doorward/internal/manual"
)

// TestReferenceListsTheSettings holds docs/reference/settings.md to the tables.
func TestReferenceListsTheSettings(t *testing.T) {
	const page = "../../../docs/reference/settings.md"
	manual.Part(t, page, "node", rows(Settings, Default()))
	manual.Part(t, page, "sidecar", rows(SidecarSettings, DefaultSidecar()))
	manual.Part(t, page, "gateway", rows(GatewaySettings, DefaultGateway()))
	manual.Part(t, page, "site-wide", formatSiteWide())
}

func formatSiteWide() string {
	severities := map[sitewide.Effect]string{
		sitewide.LosesNothing: "note", sitewide.LosesRecords: "warning", sitewide.LosesRecordsIfSet: "warning if both hosts set it, otherwise note",
	}
	table := "| setting | a difference is a |\n|---|---|\n"
	for _, name := range slices.Sorted(maps.Keys(sitewide.Settings)) {
		table += fmt.Sprintf("| `%s` | %s |\n", name, severities[sitewide.Settings[name]])
	}
	return table
}

func rows[C any](settings []Setting[C], defaults C) string {
	var b strings.Builder
	b.WriteString("| setting | default | value |\n|---|---|---|\n")
	for _, s := range settings {
		standard := s.Value(&defaults)
		if standard != "" {
			standard = "`" + standard + "`"
		}
		fmt.Fprintf(&b, "| `%s` | %s | %s |\n", s.Name, standard, s.Usage)
	}
	return b.String()
}
