package main

import (
	"fmt"
	"runtime"

	"github.com/doorward/doorward/bench"
	"github.com/doorward/doorward/bench/measure"
	"github.com/doorward/doorward/bench/report"
	"github.com/doorward/doorward/bench/workload"
)

// cacheSites are compared with the cryptography of the first site's requests.
var cacheSites = []struct {
	name   string
	size   workload.SiteSize
	budget int
}{
	{"one user in one group, one session, one bucket", workload.SiteSize{Users: 1, Groups: 1, GroupsPerUser: 1, Buckets: 1, Sessions: 1}, 0},
	{"5,000 users, 5,000 sessions, 2,000 buckets", workload.SiteSize{Users: 5000, Groups: 500, GroupsPerUser: 20, Buckets: 2000, Sessions: 5000}, 0},
	{"the same with 20,000 buckets and a budget of 512 MiB", workload.SiteSize{Users: 5000, Groups: 500, GroupsPerUser: 20, Buckets: 20_000, Sessions: 5000}, 512 << 20},
}

// cacheSection measures decisions that spread over many callers and bucket policies.
func cacheSection(p *page) error {
	if err := p.measureEntries(); err != nil {
		return err
	}
	var hosts []*bench.SiteHost
	var works []measure.Work
	var memory []float64
	for _, site := range cacheSites {
		host, err := bench.NewSiteHost(p.ctx, site.size, site.budget)
		if err != nil {
			return err
		}
		defer host.Close()
		bytes, _, err := p.measureFirstUse(host, host.Requests)
		if err != nil {
			return err
		}
		read, decide := host.Works(p.ctx)
		hosts = append(hosts, host)
		works = append(works, read, decide)
		memory = append(memory, bytes)
	}
	cryptography, err := hosts[0].Baseline()
	if err != nil {
		return err
	}
	costs := measure.Compare(p.rounds, append(works, cryptography)...)
	baseline := costs[len(works)].Beside(costs[0])
	table := p.figures.Add("caches", "rounds", p.rounds)
	for i, site := range cacheSites {
		host := hosts[i]
		if host.Compiled != site.size.Buckets {
			return fmt.Errorf("%s: %d bucket policies were compiled, want each once", site.name, host.Compiled)
		}
		if err := host.Authorizer.Wait(p.ctx, host.Site.ChangeSharedPolicy()); err != nil {
			return err
		}
		_, took, err := p.measureFirstUse(host, host.Requests[:site.size.Users])
		if err != nil {
			return err
		}
		cost := costs[2*i+1].Beside(costs[2*i])
		table.Row(site.name, append(bench.Costs(cost),
			bench.OverFloor(cost, baseline)[0],
			report.Figure{Name: "memory of the caches", Unit: report.ByteCount, Value: memory[i]},
			report.Figure{Name: "first request after a change", Unit: report.Nanoseconds, Value: took / float64(site.size.Users)})...)
	}
	table.Row(cryptography.Name, append(bench.Costs(baseline), bench.OverFloor(baseline, baseline)[0])...)
	return nil
}

// measureEntries measures the second 1,000 requests of some sites. Each of them adds one entry to the caches.
func (p *page) measureEntries() error {
	const n = 1000
	table := p.figures.Add("caches/memory", "entries", n)
	for _, entry := range []struct {
		name string
		size workload.SiteSize
	}{
		{"a bucket policy of ten statements", workload.SiteSize{Users: 1, Groups: 1, GroupsPerUser: 1, Buckets: 2 * n}},
		{"a user in 2 groups", workload.SiteSize{Users: 2 * n, Groups: 500, GroupsPerUser: 2}},
		{"a user in 20 groups", workload.SiteSize{Users: 2 * n, Groups: 500, GroupsPerUser: 20}},
		{"a user in 200 groups", workload.SiteSize{Users: 2 * n, Groups: 500, GroupsPerUser: 200}},
		{"a session with its own policy", workload.SiteSize{Users: n, Groups: 500, GroupsPerUser: 20, Sessions: n}},
	} {
		host, err := bench.NewSiteHost(p.ctx, entry.size, 0)
		if err != nil {
			return err
		}
		defer host.Close()
		if err := host.Allow(p.ctx, host.Requests[:n]); err != nil {
			return err
		}
		bytes, took, err := p.measureFirstUse(host, host.Requests[n:2*n])
		if err != nil {
			return err
		}
		table.Row(entry.name,
			report.Figure{Name: "memory", Unit: report.ByteCount, Value: bytes / n},
			report.Figure{Name: "first request", Unit: report.Nanoseconds, Value: took / n})
	}
	return nil
}

// measureFirstUse returns the live heap that some requests add, and their CPU time.
func (p *page) measureFirstUse(host *bench.SiteHost, requests []workload.Request) (bytes, nanoseconds float64, err error) {
	before := readLiveHeap()
	began := measure.ProcessorTime()
	err = host.Allow(p.ctx, requests)
	nanoseconds = float64(measure.ProcessorTime() - began)
	bytes = readLiveHeap() - before
	runtime.KeepAlive(host)
	return bytes, nanoseconds, err
}

func readLiveHeap() float64 {
	runtime.GC()
	runtime.GC() // pools survive one collection
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return float64(m.HeapAlloc)
}
