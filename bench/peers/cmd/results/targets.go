package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/doorward/doorward/bench/report"
)

// target is what the design asks for.
type target struct {
	path, want string
	// got is the figure that was achieved, with what it is held against, and whether that
	// meets the target; ok is false if it was not measured.
	got func(*page) (text string, met, ok bool)
}

// atMost is a target for a figure of a table that should be small.
func atMost(limit float64, unit report.Unit, table, row, figure string) func(*page) (string, bool, bool) {
	return func(p *page) (string, bool, bool) {
		got, ok := p.figure(table, row, figure)
		return report.Figure{Unit: unit, Value: got}.String(), got <= limit, ok
	}
}

// atLeast is a target for a figure that should be large.
func atLeast(limit float64, unit report.Unit, table, row, figure string) func(*page) (string, bool, bool) {
	return func(p *page) (string, bool, bool) {
		got, ok := p.figure(table, row, figure)
		return report.Figure{Unit: unit, Value: got}.String(), got >= limit, ok
	}
}

// waited is a target for something that people wait for.
func waited(limit time.Duration, row string) func(*page) (string, bool, bool) {
	return atMost(float64(limit), report.Nanoseconds, "waits", row, "median")
}

// timesEtcd is a target for the rate of writes, and for their p99 if that counts.
func timesEtcd(writers int, factor float64, tail bool) func(*page) (string, bool, bool) {
	return func(p *page) (string, bool, bool) {
		row := func(who string) string { return fmt.Sprintf("%s, %d writers", who, writers) }
		ours, ok := p.figure("write", row("Doorward"), "rate")
		theirs, there := p.figure("write", row("etcd"), "rate")
		ours99, _ := p.figure("write", row("Doorward"), "p99")
		theirs99, _ := p.figure("write", row("etcd"), "p99")
		if !ok || !there {
			return "", false, false
		}
		text := fmt.Sprintf("%.2f×", ours/theirs)
		if tail {
			text += fmt.Sprintf("; p99 %s, etcd's %s", report.Duration(ours99), report.Duration(theirs99))
		}
		return text, ours >= factor*theirs && (!tail || ours99 <= theirs99), true
	}
}

// timesOther is a target for a decision among so many statements, held against the fastest
// other engine.
func timesOther(statements int, factor float64) func(*page) (string, bool, bool) {
	return func(p *page) (string, bool, bool) {
		ours, ok := p.find(place{"policies", fmt.Sprint(statements), "Doorward"})
		name, theirs, found := p.findBest(otherEngines(fmt.Sprint(statements)))
		times := advantage(ours, theirs)
		return fmt.Sprintf("%.0f× (%s)", times, name), times >= factor, ok && found
	}
}

// ratio divides one figure of the run by another, and reports whether both were measured.
func (p *page) ratio(of, to place) (float64, bool) {
	a, ok := p.find(of)
	b, found := p.find(to)
	return a.Value / b.Value, ok && found && b.Value != 0
}

// share is a target for a rate, relative to another rate of the run.
func share(least float64, of, whole place) func(*page) (string, bool, bool) {
	return func(p *page) (string, bool, bool) {
		ratio, ok := p.ratio(of, whole)
		return fmt.Sprintf("%.2f", ratio), ratio >= least, ok
	}
}

// slower is a target for a time, relative to another time of the run.
func slower(most float64, of, than place) func(*page) (string, bool, bool) {
	return func(p *page) (string, bool, bool) {
		ratio, ok := p.ratio(of, than)
		return fmt.Sprintf("%.2f×", ratio), ratio <= most, ok
	}
}

// limitCPUTime returns a target for the gateway's CPU time, relative to the better of HAProxy and nginx.
func limitCPUTime(row string, most float64) target {
	return target{"gateway, " + row, fmt.Sprintf("≤ %v× the best peer's CPU time", most), atMost(most, report.Ratio, peersTable, row, overBestPeer)}
}

// through is the rate of requests that pass something in front of an S3 server.
func through(requests, front string) place {
	return place{"front", requests + ", " + front, "rate"}
}

// moved is the rate of large objects on a way to versitygw.
func moved(how, way string) place { return place{"front/large", how + ", " + way, "MiB/s"} }

// targets are in the order of the sections that measure them.
var targets = slices.Concat([]target{
	{"console, first page, 5,000 users and 2,000 buckets", "≤ 1 s", waited(time.Second, firstPage)},
	{"slowest `doorward` command at that size", "≤ 1 s", slowestCommand(time.Second)},
	{"`aws s3 sync` of 10,000 small files through the gateway", "≤ 1.1× the direct time", slower(1.1, place{"waits", syncRow + "gateway", "median"}, place{"waits", syncRow + "direct", "median"})},
	{"start of a node", "≤ 1 s", waited(time.Second, nodeStart)},
	{"start of a sidecar", "≤ 1 s", waited(time.Second, sidecarStart)},
	{"first request of a new session", "≤ 100 ms", waited(100*time.Millisecond, newSession)},
	{"`make run`, already built", "≤ 3 s", waited(3*time.Second, makeRunAgain)},
}, usedTargets, []target{
	{"allocations per signed request", "0", atMost(0, report.Count, "requests", "end to end; 1000 statements", "allocations")},
	{"policy decision, 1 statement", "≥ 10× as fast as the best peer", timesOther(1, 10)},
	{"policy decision, 100 statements", "≥ 150× as fast as the best peer", timesOther(100, 150)},
	{"policy decision, 1,000 statements", "≥ 150× as fast as the best peer", timesOther(1000, 150)},
	{"policy decision, 100,000 statements", "≤ 0.3 µs", atMost(300, report.Nanoseconds, "policies", "100000", "Doorward")},
	{"socket, one request at a time", "≤ 1.5× the latency of a bare echo", atMost(1.5, report.Ratio, "authz/echo", "socket, one by one", "÷ echo")},
	{"socket, batched", "≥ 500,000/s on 2 cores", atLeast(500_000, report.PerSecond, "authz/saturation", "batch", "rate")},
	{"`/auth`, offered 1.5 times its capacity", "≥ 0.9 of its best rate", atLeast(0.9, report.Ratio, "overload/auth", askedMore, "÷ its best rate")},
	{"`/auth`, 1,000 connections instead of 32", "keeps ≥ 0.9 of the share that a bare handler keeps", concurrencyTarget(0.9, concurrencyRows{"auth", auth, authCrowded}, concurrencyRows{"auth", bareHandler, bareCrowded})},
	{"GET of 4 KiB through nginx with Doorward", "≥ 0.9 of its rate with a bare handler", func(p *page) (string, bool, bool) {
		text, met, ok := share(0.9, place{"auth/nginx", nginxAsks, "rate"}, place{"auth/nginx", nginxBare, "rate"})(p)
		alone, _ := p.figure("auth/nginx", nginxAsks, "÷ "+nginxAlone)
		return fmt.Sprintf("%s; %.2f of nginx alone", text, alone), met, ok
	}},
	{"gateway, GET of 4 KiB", "≥ 0.95 of a plain proxy's rate", share(0.95, through("GET 4 KiB", "gateway"), through("GET 4 KiB", "plain proxy"))},
	{"gateway, GET of 4 KiB, beside nginx with Doorward", "≥ 1.1 of nginx's rate", share(1.1, through("GET 4 KiB", "gateway"), through("GET 4 KiB", "nginx"))},
	{"gateway, PUT of 4 KiB", "≥ 0.6 of nginx's rate", share(0.6, through("PUT 4 KiB", "gateway"), through("PUT 4 KiB", "nginx"))},
	{"gateway, PUT of 64 MiB", "≥ 1 of nginx's rate", share(1, through("PUT 64 MiB", "gateway"), through("PUT 64 MiB", "nginx"))},
	{"gateway, download of a file of 64 MiB", "≥ 0.9 of the server's rate", share(0.9, moved("GET a file", "gateway"), moved("GET a file", "direct"))},
	{"gateway, upload of a file of 64 MiB", "≥ 0.9 of the server's rate", share(0.9, moved("PUT a file", "gateway"), moved("PUT a file", "direct"))},
	limitCPUTime(tlsGet, 0.9),
	limitCPUTime(tlsPutUnsigned, 0.95),
	limitCPUTime(tlsPutSHA256, 0.95),
	limitCPUTime(tlsPutTrailer, 1),
	limitCPUTime(tlsGetMedium, 0.9),
	limitCPUTime(plainGet, 1.3),
	limitCPUTime(plainPut, 2.5),
	limitCPUTime(plainGetSmall, 3),
	{"gateway, " + smallGet, "≤ 1.2× a minimal net/http proxy's CPU time", atMost(1.2, report.Ratio, smallTable, smallGet, overMinimal)},
	{"gateway, " + smallPut, "≤ 1.2× a minimal net/http proxy's CPU time", atMost(1.2, report.Ratio, smallTable, smallPut, overMinimal)},
	{"gateway, " + limitedGet, "≤ 1.1× the CPU time of copying without a limit", atMost(1.1, report.Ratio, limitTable, limitedGet, overCopying)},
}, stackTargets(), idleTargets(), fileTargets(), syncedTargets(), []target{
	{"ListBuckets through the gateway, 2,000 buckets", "≤ 1.5× the server's own time", tenfold(throughGateway, "")},
	{"ListBuckets through the gateway, 2,000 buckets, 32 clients", "≤ 1.5× the server's own time", tenfold(throughGateway, atOnce)},
	{"sidecar memory, 1,000,000 keys", "≤ 300 B per key", atMost(300, report.ByteCount, "scale/sidecar", "1000000 keys", "memory each")},
	{"sidecar start from its file, 1,000,000 keys", "≤ 3 s", atMost(3e9, report.Nanoseconds, "scale/sidecar", "1000000 keys", "sidecar, start from its file")},
	{"sidecar start from a node, 1,000,000 keys", "≤ 10 s", atMost(10e9, report.Nanoseconds, "scale/sidecar", "1000000 keys", "sidecar, start from a node")},
	{"propagation of a change to 1,000 sidecars", "p99 ≤ 100 ms", atMost(100e6, report.Nanoseconds, "fleet/propagation", "1000 sidecars", "each, p99")},
	{"writes, 1 writer", "≥ 1× etcd", timesEtcd(1, 1, false)},
	{"writes, 128 writers", "≥ 2× etcd, p99 no worse", timesEtcd(128, 2, true)},
	{"writes, 1,024 writers", "≥ 2× etcd, p99 no worse", timesEtcd(1024, 2, true)},
	{"API change, 1 client", "≤ 1.3× the latency of the log", slower(1.3, place{"write", "Doorward API, 1 writers", "p50"}, place{"write", "Doorward, 1 writers", "p50"})},
	{"API under overload, 6,144 clients", "≥ 0.8 of its best rate", share(0.8, place{"overload", apiCrowded, "rate"}, place{"overload", apiBusy, "rate"})},
	{"failover, until the next write", "p99 ≤ 1.5 s", atMost(1.5e9, report.Nanoseconds, "failover", leaderKilled, "p99")},
	{"failed authorizations during failovers", "0", atMost(0, report.Count, "failover", "answer of the sidecar meanwhile", "failed")},
	{"write pause for a snapshot, 1,000,000 keys", "≤ 1 ms", atMost(1e6, report.Nanoseconds, "scale/store", "1000000 keys", "store, writers wait for a snapshot")},
	{"restore, 1,000,000 keys", "≤ 5 s", atMost(5e9, report.Nanoseconds, "scale/store", "1000000 keys", "store, restore")},
	{"sidecars that resume without a snapshot after a node is lost", "≥ 0.95", atLeast(0.95, report.Ratio, "fleet/storm", "the leader is killed", "resumed without a snapshot")},
})

// targets is the table of what the design asks for and what was achieved, with the reasons for what was missed.
func (p *page) targets() string {
	var table, why strings.Builder
	table.WriteString("| | target | achieved | |\n|---|---|--:|---|\n")
	for _, t := range targets {
		text, met, ok := t.got(p)
		word := "met"
		switch {
		case !ok:
			text, word = "", "not measured"
		case !met:
			word = "**missed**"
			fmt.Fprintf(&why, "- **%s**: %s instead of %s. %s\n", t.path, text, t.want, cmp.Or(reasons[t.path], "The cause has not been analyzed."))
		}
		fmt.Fprintf(&table, "| %s | %s | %s | %s |\n", t.path, t.want, text, word)
	}
	if why.Len() > 0 {
		fmt.Fprintf(&table, "\n### Why targets are missed\n\n%s", &why)
	}
	return table.String()
}
