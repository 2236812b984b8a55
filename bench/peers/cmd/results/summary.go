package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/doorward/doorward/bench/peers/front"
	"github.com/doorward/doorward/bench/peers/policies"
	"github.com/doorward/doorward/bench/report"
)

// comparison is a row of the first table.
type comparison struct {
	name    string
	clients int
	ours    place
	peers   []peer
}

// peer is the figure of another product.
type peer struct {
	name string
	place
}

// summary has the main wins, and every kind of loss against a peer.
var summary = []comparison{
	{"one decision over a Unix socket, the server's CPU time", 1, place{decisionTable, ourSidecar, cpuTime}, []peer{{opaServer, place{decisionTable, opaServer, cpuTime}}}},
	{"the same, median latency", 1, place{decisionTable, ourSidecar, "p50"}, []peer{{opaServer, place{decisionTable, opaServer, "p50"}}}},
	{"policy decision, 1,000 statements", 1, place{"policies", "1000", "Doorward"}, otherEngines("1000")},
	{"signed request, verified and authorized", 1, place{"requests", "end to end; 1000 statements", cpuTime},
		[]peer{{"MinIO's signer and policy engine", place{"requests", "minio-go signer, then minio/pkg policy; 1000 statements", cpuTime}}}},
	compareProxies("gateway, GET of 4 KiB with TLS and the access log", smallTable, smallGet),
	compareProxies("gateway, PUT of 4 KiB with TLS and the access log", smallTable, smallPut),
	compareProxies("gateway, GET of 4 KiB without TLS", peersTable, plainGetSmall),
	compareProxies("gateway, 1 GiB, TLS download", peersTable, tlsGet),
	compareProxies("gateway, 1 GiB, TLS upload", peersTable, tlsPutUnsigned),
	compareProxies("gateway, 1 GiB, TLS upload with a CRC32 trailer", peersTable, tlsPutTrailer),
	compareProxies("gateway, 1 GiB, download without TLS", peersTable, plainGet),
	compareProxies("gateway, 1 GiB, upload with a CRC32 trailer, without TLS", peersTable, plainPut),
	compareServers("whole stack, ", 32, "stack/32", "GET of 4 KiB", builtInStack, minioServer),
	compareServers("whole stack, ", 32, "stack/32", "PUT of 4 KiB to a new key", builtInStack, minioServer),
	compareServers("whole stack, ", 32, "stack/32"+versionedSuffix, versionedPutRow, builtInStack, minioServer),
	compareServers("whole stack, ", 32, "stack/32"+versionedSuffix, "versioned DELETE of 4 KiB", builtInStack, minioServer),
	compareServers("whole stack without syncs, ", 1, "stack/versitygw", "GET of 4 KiB", builtInStack+unsynced, versitygwStack),
	compareServers("whole stack without syncs, ", 1, "stack/versitygw", "overwrite of 4 KiB", builtInStack+unsynced, versitygwStack),
	compareServers("shared file server, ", 1, filesTable, "PUT of 4 KiB", "doorward-s3", versitygwStack),
	{"failover, median time until the next write", 1, place{"failover", leaderKilled, "p50"}, []peer{{"etcd", place{etcdFailover, etcdKilled, "p50"}}}},
	{"unauthenticated writes over HTTP", comparedWriters, place{"write", "Doorward over HTTP, 128 writers", "rate"}, etcdPuts},
	{"IAM API changes", comparedWriters, place{"write", "Doorward API, 128 writers", "rate"}, etcdPuts},
	{"AssumeRole with a session policy", comparedWriters, place{"write", "Doorward AssumeRole with a policy, 128 writers", "rate"}, etcdPuts},
}

var etcdPuts = []peer{{"etcd, unauthenticated puts", place{"write", "etcd, 128 writers", "rate"}}}

// cpuTime is the column that bench.Costs returns.
const cpuTime = "processor time"

func otherEngines(statements string) (peers []peer) {
	for _, e := range policies.Engines[1:] {
		peers = append(peers, peer{e.Name, place{"policies", statements, e.Name}})
	}
	return peers
}

func compareProxies(name, table, row string) comparison {
	all := slices.Concat(traffics, smallTraffics)
	i := slices.IndexFunc(all, func(t traffic) bool { return t.name == row })
	return comparison{name, all[i].clients, place{table, row, front.Gateway}, []peer{
		{front.HAProxy, place{table, row, front.HAProxy}}, {front.Nginx, place{table, row, front.Nginx}},
	}}
}

func compareServers(prefix string, clients int, table, row, ours, theirs string) comparison {
	return comparison{prefix + label(row), clients, place{table, row, ours}, []peer{{theirs, place{table, row, theirs}}}}
}

// summary returns the first table.
func (p *page) summary() string {
	var b strings.Builder
	b.WriteString("| | clients | Doorward | best peer | | Doorward is |\n|---|--:|--:|---|--:|---|\n")
	for _, c := range summary {
		fmt.Fprintf(&b, "| %s | %d | %s |\n", c.name, c.clients, c.cells(p))
	}
	return b.String()
}

func (c comparison) cells(p *page) string {
	ours, measured := p.find(c.ours)
	if !measured || ours.Value == 0 {
		return "| | | not measured" + p.describeFailure(c.ours.table)
	}
	name, theirs, found := p.findBest(c.peers)
	if !found {
		return fmt.Sprintf("%s | | | not compared%s", ours, p.describeFailure(c.peers[0].table))
	}
	times := advantage(ours, theirs)
	if ratio, ok := p.find(c.ratio()); ok {
		times = 1 / ratio.Value
	}
	verdict := "level"
	if times >= 1.05 {
		verdict = formatFactor(times) + " better"
	} else if 1/times >= 1.05 {
		verdict = "**" + formatFactor(1/times) + " worse**"
	}
	return fmt.Sprintf("%s | %s | %s | %s", ours, name, theirs, verdict)
}

// ratioColumns maps a table and its column of Doorward's times to the column that divides them by the peer's in each round.
var ratioColumns = map[[2]string]string{
	{decisionTable, cpuTime}:                     "CPU time ÷ OPA's",
	{peersTable, front.Gateway}:                  "÷ best peer",
	{"stack/32", builtInStack}:                   "built-in ÷ MinIO",
	{"stack/32" + versionedSuffix, builtInStack}: "built-in ÷ MinIO",
	{"stack/versitygw", builtInStack + unsynced}: "built-in ÷ versitygw",
	{filesTable, "doorward-s3"}:                  "÷ versitygw",
}

// ratio returns the place of the comparison's measured ratio, which only the first table shows. Not every table has one.
func (c comparison) ratio() place {
	return place{c.ours.table, c.ours.row, ratioColumns[[2]string{c.ours.table, c.ours.figure}]}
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
