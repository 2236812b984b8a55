package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/doorward/doorward/bench/peers/etcd"
	"github.com/doorward/doorward/bench/peers/front"
	"github.com/doorward/doorward/bench/report"
)

// subject is a row of the first table. It covers the ratios in some tables.
type subject struct {
	name, anchor, peer string
	tables             []string // each name begins with that of its part
	columns            []string // empty for all
}

var proxyTables = []string{"datapath", "deployed", "deployed/https"}

var subjects = []subject{
	{"A decision over a socket", "one-decision", "OPA's server", []string{"decision"}, nil},
	{"Decisions as a library", "policy-decisions", "the best other library", []string{"policies", "requests"}, nil},
	{"The gateway", "the-gateway-beside-haproxy-and-nginx", "nginx with njs, versitygw", proxyTables, []string{"÷ " + front.SigningNginx, "÷ " + front.Versitygw}},
	{"The gateway's floor", "the-gateway-beside-haproxy-and-nginx", "proxies that only forward", proxyTables, []string{overFloor, overMinimal}},
	{"The whole stack", "the-whole-stack", "MinIO", []string{"stack/32", "stack/1"}, nil},
	{"One process", "one-process", "MinIO", []string{"forms"}, nil},
	{"Both without syncs", "without-syncs", "versitygw", []string{"stack/versitygw", "forms/versitygw"}, nil},
	{"The file server alone", "shared-file-system", "versitygw, MinIO", []string{"files", "synced"}, nil},
	{"Writes to three nodes", "writes", "etcd, a connection for each writer", []string{"write"}, []string{"÷ " + etcd.OwnConnections}},
	{"The same writes", "writes", "etcd, shared connections", []string{"write"}, []string{"÷ " + etcd.SharedConnections}},
	{"Identity calls", "identity-calls-beside-minio", "MinIO", []string{"calls"}, nil},
	{"Failover", "failover", "etcd", []string{etcdFailover}, nil},
}

func (s subject) covers(table, column string) bool {
	return slices.Contains(s.tables, table) && (s.columns == nil || slices.Contains(s.columns, column))
}

// listComparisons returns the comparisons in the columns that have been selected.
func listComparisons(figures *report.Report, isSelected func(table, column string) bool) (all []comparison) {
	for _, table := range figures.Tables {
		for _, row := range table.Rows {
			for _, f := range row.Figures {
				if c, ok := readComparison(row, f); ok && isSelected(table.Name, f.Name) {
					all = append(all, c)
				}
			}
		}
	}
	return all
}

// summary returns the first table. It omits the subjects whose parts were not selected.
func (p *page) summary() string {
	var b strings.Builder
	b.WriteString("| | peer | best ratio | worst ratio |\n|---|---|--:|--:|\n")
	for _, s := range subjects {
		all := listComparisons(p.figures, s.covers)
		slices.SortFunc(all, func(a, b comparison) int { return cmp.Compare(b.rank(), a.rank()) })
		var cells string
		if reason := p.findFailure(s); reason != "" {
			cells = "not measured: " + strings.ReplaceAll(firstLine(reason), "|", `\|`) + " |"
		} else if len(all) > 0 {
			cells = all[0].describe() + " | " + all[len(all)-1].describe()
		} else {
			continue
		}
		fmt.Fprintf(&b, "| [%s](#%s) | %s | %s |\n", s.name, s.anchor, s.peer, cells)
	}
	return b.String()
}

// findFailure returns the error of a part that belongs to the subject, whose worst ratio may then be missing.
func (p *page) findFailure(s subject) (reason string) {
	for _, table := range s.tables {
		part, _, _ := strings.Cut(table, "/")
		reason = cmp.Or(reason, p.failed[part])
	}
	return reason
}

// rank puts level comparisons between the wins and the losses, so that none hides a loss.
func (c comparison) rank() float64 {
	if c.isLevel {
		return 1
	}
	return c.advantage
}

func (c comparison) describe() string {
	switch {
	case c.isLevel:
		return "level"
	case c.advantage < 1:
		return "**" + formatFactor(1/c.advantage) + " worse**"
	}
	return formatFactor(c.advantage) + " better"
}

// formatFactor formats a ratio of at least 1.
func formatFactor(times float64) string {
	switch {
	case times >= 10:
		return fmt.Sprintf("%.0f×", times)
	case times >= 1.1:
		return fmt.Sprintf("%.1f×", times)
	}
	return fmt.Sprintf("%.2f×", times)
}
