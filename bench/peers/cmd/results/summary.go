package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/doorward/doorward/bench/peers/etcd"
	"github.com/doorward/doorward/bench/peers/front"
	"github.com/doorward/doorward/bench/peers/policies"
	"github.com/doorward/doorward/bench/report"
)

// comparison is a candidate for the first table, which has the headlines and every loss.
type comparison struct {
	name       string
	ours       place
	peers      []peer
	ratio      place // of ours to the peer in each round, which only the first table then shows; it can be empty
	isHeadline bool
}

// peer is the figure of another product.
type peer struct {
	name string
	place
}

// cpuTime is the column that bench.Costs returns.
const cpuTime = "processor time"

// level is the factor below which two figures count as equal.
const level = 1.05

// columns compares the columns of a table in each of its rows.
type columns struct {
	subject, table, ours, ratio string
	peers, headlines            []string
}

var (
	proxies    = []string{front.HAProxy, front.Nginx}
	minio      = []string{minioServer}
	versitygws = []string{versitygwStack}
	etcds      = []string{etcd.Plain, etcd.Authenticated}
)

var comparedColumns = []columns{
	{"policy decision, statements", "policies", "Doorward", "", listOtherEngines(), []string{"1000"}},
	{"gateway", peersTable, front.Gateway, "÷ best peer", proxies, []string{tlsGet, tlsPutUnsigned}},
	{"gateway", smallTable, front.Gateway, "", proxies, []string{smallGet}},
	{"gateway and sidecar", smallTable, "gateway and sidecar", "", proxies, nil},
	{"gateway", secureTable, front.Gateway, "÷ best peer", proxies, nil},
	{"built-in server, 32 clients", "stack/32", builtInStack, "built-in ÷ MinIO", minio, []string{"GET of 4 KiB", "PUT of 4 KiB to a new key"}},
	{"built-in server, 32 clients", "stack/32" + versionedSuffix, builtInStack, "built-in ÷ MinIO", minio, nil},
	{"built-in server, one client", "stack/1", builtInStack, "built-in ÷ MinIO", minio, nil},
	{"built-in server, one client", "stack/1" + versionedSuffix, builtInStack, "built-in ÷ MinIO", minio, nil},
	{"built-in server without syncs", "stack/versitygw", builtInStack + unsynced, "built-in ÷ versitygw", versitygws, nil},
	{oneProcess, "forms", oneProcess, "÷ MinIO", minio, []string{"GET of 4 KiB"}},
	{"shared mode, 32 clients", "stack/32", sharedStack, "shared ÷ MinIO", minio, nil},
	{"shared mode, one client", "stack/1", sharedStack, "shared ÷ MinIO", minio, nil},
	{"shared mode without syncs", "stack/versitygw", sharedStack + unsynced, "shared ÷ versitygw", versitygws, nil},
	{"shared mode without a gateway", filesTable, "doorward-s3", overVersitygw, versitygws, nil},
	{"one node", "calls", "Doorward", "÷ MinIO", minio, nil},
	{"three nodes", "changes", "Doorward", "÷ " + etcd.Plain, etcds[:1], nil},
	{"three nodes", "changes", "Doorward", "÷ " + etcd.Authenticated, etcds[1:], nil},
}

func listOtherEngines() (names []string) {
	for _, e := range policies.Engines[1:] {
		names = append(names, e.Name)
	}
	return names
}

func (c columns) listComparisons(p *page) (all []comparison) {
	rows := slices.Clone(c.headlines)
	for _, row := range cmp.Or(p.figures.Find(c.table), &report.Table{}).Rows {
		if !slices.Contains(rows, row.Name) {
			rows = append(rows, row.Name)
		}
	}
	for i, row := range rows {
		x := comparison{name: c.subject + ": " + label(row), ours: place{c.table, row, c.ours}, ratio: place{c.table, row, c.ratio}, isHeadline: i < len(c.headlines)}
		for _, name := range c.peers {
			x.peers = append(x.peers, peer{name, place{c.table, row, name}})
		}
		all = append(all, x)
	}
	return all
}

// compareRows compares two rows of a table, as a headline.
func compareRows(name, table, column, ours, theirs, peerName string) comparison {
	return comparison{name: name, ours: place{table, ours, column}, peers: []peer{{peerName, place{table, theirs, column}}}, isHeadline: true}
}

func listComparisons(p *page) []comparison {
	all := []comparison{
		compareRows("one decision over a Unix socket", decisionTable, cpuTime, ourSidecar, opaServer, opaServer),
		compareRows("the same, median latency", decisionTable, "p50", ourSidecar, opaServer, opaServer),
		compareRows("signed request, verified and authorized", "requests", cpuTime, "end to end; 1000 statements",
			"minio-go signer, then minio/pkg policy; 1000 statements", "MinIO's signer and policy engine"),
		{name: "failover, median time until the next write", ours: place{"failover", leaderKilled, "p50"},
			peers: []peer{{etcd.Plain, place{etcdFailover, etcdKilled, "p50"}}}, isHeadline: true},
	}
	all[0].ratio = place{decisionTable, ourSidecar, "CPU time ÷ OPA's"}
	for _, c := range comparedColumns {
		all = append(all, c.listComparisons(p)...)
	}
	for _, row := range cmp.Or(p.figures.Find("write"), &report.Table{}).Rows {
		door, writers, _ := strings.Cut(row.Name, ", ")
		if !strings.HasPrefix(door, "Doorward") {
			continue
		}
		for _, name := range etcds {
			c := compareRows("three nodes: "+label(row.Name), "write", "rate", row.Name, name+", "+writers, name)
			c.isHeadline = row.Name == "Doorward API, 128 writers"
			all = append(all, c)
		}
	}
	return all
}

// listSummary returns the rows of the first table.
func (p *page) listSummary() []comparison {
	return slices.DeleteFunc(listComparisons(p), func(c comparison) bool {
		_, times := c.evaluate(p)
		return !c.isHeadline && (times == 0 || 1/times < level)
	})
}

// summary returns the first table, the best result first.
func (p *page) summary() string {
	rows := p.listSummary()
	slices.SortStableFunc(rows, func(a, b comparison) int {
		_, first := a.evaluate(p)
		_, second := b.evaluate(p)
		return cmp.Compare(second, first)
	})
	var b strings.Builder
	b.WriteString("| | peer | Doorward is |\n|---|---|---|\n")
	for _, c := range rows {
		fmt.Fprintf(&b, "| %s | %s |\n", c.name, c.formatCells(p))
	}
	return b.String()
}

// evaluate returns the best peer, and how many times Doorward is better. That is zero if a figure is missing.
func (c comparison) evaluate(p *page) (peer string, times float64) {
	ours, measured := p.find(c.ours)
	peer, theirs, found := p.findBest(c.peers)
	if !measured || ours.Value == 0 || !found {
		return "", 0
	}
	if ratio, ok := p.find(c.ratio); ok {
		ours.Value, theirs.Value = ratio.Value, 1
	}
	return peer, advantage(ours, theirs)
}

func (c comparison) formatCells(p *page) string {
	peer, times := c.evaluate(p)
	switch {
	case times == 0:
		return "| not measured" + p.describeFailure(c.ours.table)
	case times >= level:
		return peer + " | " + formatFactor(times) + " better"
	case 1/times >= level:
		return peer + " | **" + formatFactor(1/times) + " worse**"
	}
	return peer + " | level"
}

// advantage returns how many times a is better than b. A higher rate is better, and a lower time.
func advantage(a, b report.Figure) float64 {
	if a.Unit == report.PerSecond {
		return a.Value / b.Value
	}
	return b.Value / a.Value
}

// findBest returns the best of the peers that were measured.
func (p *page) findBest(peers []peer) (name string, best report.Figure, found bool) {
	for _, peer := range peers {
		if f, ok := p.find(peer.place); ok && f.Value > 0 && (!found || advantage(f, best) > 1) {
			name, best, found = peer.name, f, true
		}
	}
	return name, best, found
}

// cause returns the error of a table's part after a colon, if the part failed.
func (p *page) describeFailure(table string) string {
	part, _, _ := strings.Cut(table, "/")
	if p.failed[part] == "" {
		return ""
	}
	return ": " + strings.ReplaceAll(firstLine(p.failed[part]), "|", `\|`)
}

// factor formats a ratio of at least 1.
func formatFactor(times float64) string {
	if times >= 10 {
		return fmt.Sprintf("%.0f×", times)
	}
	return fmt.Sprintf("%.1f×", times)
}
