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
		t := p.figures.Find("policies")
		if t == nil {
			return "", false, false
		}
		for _, row := range t.Rows {
			if row.Name != fmt.Sprint(statements) || len(row.Figures) < 2 {
				continue
			}
			best := slices.MinFunc(row.Figures[1:], func(a, b report.Figure) int { return cmp.Compare(a.Value, b.Value) })
			times := best.Value / row.Figures[0].Value
			return fmt.Sprintf("%.0f× %s", times, best.Name), times >= factor, true
		}
		return "", false, false
	}
}

// share is a target for a rate, held against another of the same run.
func share(least float64, of, whole place) func(*page) (string, bool, bool) {
	return func(p *page) (string, bool, bool) {
		part, ok := p.find(of)
		all, there := p.find(whole)
		if !ok || !there || all.Value == 0 {
			return "", false, false
		}
		return fmt.Sprintf("%.2f", part.Value/all.Value), part.Value >= least*all.Value, true
	}
}

// slower is a target for a time, held against another of the same run.
func slower(most float64, of, than place) func(*page) (string, bool, bool) {
	return func(p *page) (string, bool, bool) {
		ours, ok := p.find(of)
		theirs, there := p.find(than)
		if !ok || !there || theirs.Value == 0 {
			return "", false, false
		}
		return fmt.Sprintf("%.2f×", ours.Value/theirs.Value), ours.Value <= most*theirs.Value, true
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
var targets = []target{
	{"console, first page, 5,000 users and 2,000 buckets", "≤ 1 s", waited(time.Second, firstPage)},
	{"`doorward` commands there, the slowest", "≤ 1 s", slowestCommand(time.Second)},
	{"console in a store that is in use, the costliest page", "≤ 200 ms of the node's CPU, 500 kB", costliestPage(usualCPU, 200*time.Millisecond, usualBytes, 500e3)},
	{"the same at ten times the size", "≤ 1 s of the node's CPU, 1 MB", costliestPage(tenfoldCPU, time.Second, tenfoldBytes, 1e6)},
	{"`aws s3 sync` of 10,000 small files through the gateway", "≤ 1.1× the time without it", slower(1.1, place{"waits", syncRow + "gateway", "median"}, place{"waits", syncRow + "direct", "median"})},
	{"start of a node", "≤ 1 s", waited(time.Second, nodeStart)},
	{"start of a sidecar", "≤ 1 s", waited(time.Second, sidecarStart)},
	{"first request of a new session", "≤ 100 ms", waited(100*time.Millisecond, newSession)},
	{"`make run`, once it is compiled", "≤ 3 s", waited(3*time.Second, makeRunAgain)},
	{"whole answer, allocations", "0", atMost(0, report.Count, "requests", "end to end; 1000 statements", "allocations")},
	{"evaluation alone, 1 statement", "≥ 10× the fastest other engine", timesOther(1, 10)},
	{"evaluation alone, 100 statements", "≥ 150× the fastest other engine", timesOther(100, 150)},
	{"evaluation alone, 1,000 statements", "≥ 150× the fastest other engine", timesOther(1000, 150)},
	{"evaluation alone, 100,000 statements", "≤ 0.3 µs", atMost(300, report.Nanoseconds, "policies", "100000", "Doorward")},
	{"socket, one by one", "≤ 1.5× a bare echo", atMost(1.5, report.Ratio, "authz/echo", "socket, one by one", "÷ echo")},
	{"socket, batched", "≥ 500,000/s on 2 cores", atLeast(500_000, report.PerSecond, "authz/saturation", "batch", "rate")},
	{"`/auth`, asked for half as much again as it can answer", "≥ 0.9 of its best rate", atLeast(0.9, report.Ratio, "overload/auth", askedMore, "÷ its best rate")},
	{"`/auth`, 30 times as many connections as keep it busy", "≥ 0.9 of a bare handler's share of its best rate", crowded(0.9, crowd{"auth", auth, authCrowded}, crowd{"auth", bareHandler, bareCrowded})},
	{"GET of 4 KiB through nginx that asks Doorward", "≥ 0.9 of nginx that asks a bare handler", func(p *page) (string, bool, bool) {
		text, met, ok := share(0.9, place{"auth/nginx", nginxAsks, "rate"}, place{"auth/nginx", nginxBare, "rate"})(p)
		alone, _ := p.figure("auth/nginx", nginxAsks, "÷ "+nginxAlone)
		return fmt.Sprintf("%s; of nginx alone %.2f", text, alone), met, ok
	}},
	{"gateway, GET of 4 KiB", "≥ 0.95 of a plain proxy's rate", share(0.95, through("GET 4 KiB", "gateway"), through("GET 4 KiB", "plain proxy"))},
	{"the same, beside nginx that asks Doorward", "≥ 1.1 of nginx's rate", share(1.1, through("GET 4 KiB", "gateway"), through("GET 4 KiB", "nginx"))},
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
	{"gateway, " + limitedGet, "≤ 1.1× the CPU time of copying without a limit", atMost(1.1, report.Ratio, limitTable, limitedGet, overCopying)},
	{"list of 2,000 buckets through the gateway", "≤ 1.5× the server's own time", tenfold(throughGateway, "")},
	{"the same, 32 clients at once", "≤ 1.5× the server's own time", tenfold(throughGateway, atOnce)},
	{"sidecar memory, 1,000,000 keys", "≤ 300 B each", atMost(300, report.ByteCount, "scale/sidecar", "1000000 keys", "memory each")},
	{"sidecar start from its file, 1,000,000 keys", "≤ 3 s", atMost(3e9, report.Nanoseconds, "scale/sidecar", "1000000 keys", "sidecar, start from its file")},
	{"sidecar start from a node, 1,000,000 keys", "≤ 10 s", atMost(10e9, report.Nanoseconds, "scale/sidecar", "1000000 keys", "sidecar, start from a node")},
	{"committed change → every sidecar, 1,000 of them", "p99 ≤ 100 ms", atMost(100e6, report.Nanoseconds, "fleet/propagation", "1000 sidecars", "each, p99")},
	{"writes, 1 writer", "≥ 1× etcd", timesEtcd(1, 1, false)},
	{"writes, 128 writers", "≥ 2× etcd, p99 no worse", timesEtcd(128, 2, true)},
	{"writes, 1,024 writers", "≥ 2× etcd, p99 no worse", timesEtcd(1024, 2, true)},
	{"one client's change through the API", "≤ 1.3× the time of the log", slower(1.3, place{"write", "Doorward API, 1 writers", "p50"}, place{"write", "Doorward, 1 writers", "p50"})},
	{"changes through the API, six times as many clients as keep it busy", "≥ 0.8 of its best rate", share(0.8, place{"overload", apiCrowded, "rate"}, place{"overload", apiBusy, "rate"})},
	{"leader killed → writes again", "p99 ≤ 1.5 s", atMost(1.5e9, report.Nanoseconds, "failover", "leader killed, until a write", "p99")},
	{"authorizations that fail meanwhile", "0", atMost(0, report.Count, "failover", "answer of the sidecar meanwhile", "failed")},
	{"snapshot, 1,000,000 keys: writers wait", "≤ 1 ms", atMost(1e6, report.Nanoseconds, "scale/store", "1000000 keys", "store, writers wait for a snapshot")},
	{"restore, 1,000,000 keys", "≤ 5 s", atMost(5e9, report.Nanoseconds, "scale/store", "1000000 keys", "store, restore")},
	{"sidecars that resume without a snapshot after a node is lost", "≥ 95 %", atLeast(0.95, report.Ratio, "fleet/storm", "the leader is killed", "resumed without a snapshot")},
}

// targets is the table of what the design asks for and what was achieved, with the reasons for what was missed.
func (p *page) targets() string {
	var table, why strings.Builder
	table.WriteString("## Targets\n\n| | target | achieved | |\n|---|---|--:|---|\n")
	for _, t := range targets {
		text, met, ok := t.got(p)
		word := "met"
		switch {
		case !ok:
			text, word = "", "not measured"
		case !met:
			word = "**missed**"
			fmt.Fprintf(&why, "- **%s**: %s instead of %s. %s\n", t.path, text, t.want, cmp.Or(reasons[t.path], "The cause is not known."))
		}
		fmt.Fprintf(&table, "| %s | %s | %s | %s |\n", t.path, t.want, text, word)
	}
	if why.Len() > 0 {
		fmt.Fprintf(&table, "\n### Why targets are missed\n\n%s", &why)
	}
	return table.String() + "\n"
}
