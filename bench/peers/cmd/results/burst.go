package main

import (
	"context"
	"errors"
	"net/http"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/doorward/doorward/bench/measure"
	"github.com/doorward/doorward/bench/peers/front"
	"github.com/doorward/doorward/bench/report"
)

const (
	burstCalls, burstRounds = 2000, 5
	// downloadPause is the time between two downloads of the other tenant, and revocationDelay when the revocation begins.
	downloadPause, revocationDelay = 20 * time.Millisecond, 500 * time.Millisecond
)

// burst is the outcome of one job array.
type burst struct {
	sessions                         int
	cpu, slowestDownload, revocation time.Duration
	peakMemory                       uint64 // of the process that the jobs call
	isConfirmed                      bool
}

// burstSection sends a job array's AssumeRole calls to a node, and through a gateway.
func burstSection(p *page) error {
	calls, rounds := burstCalls, burstRounds
	if p.short {
		calls, rounds = 200, 1
	}
	var direct, forwarded []burst
	for range rounds {
		d, err := p.measureBurst(calls, false)
		if err != nil {
			return err
		}
		f, err := p.measureBurst(calls, true)
		if err != nil {
			return err
		}
		direct, forwarded = append(direct, d), append(forwarded, f)
	}
	table := p.figures.Add("burst", "calls", calls, "rounds", rounds)
	table.Row("to the node", summarizeBursts(direct, direct)...)
	table.Row("through the gateway", summarizeBursts(forwarded, direct)...)
	return nil
}

func summarizeBursts(all, direct []burst) []report.Figure {
	var sessions, cpu, ratio, memory, download, revocation []float64
	confirmed := 0.0
	for i, b := range all {
		sessions = append(sessions, float64(b.sessions))
		cpu = append(cpu, float64(b.cpu))
		ratio = append(ratio, float64(b.cpu)/float64(direct[i].cpu))
		memory = append(memory, float64(b.peakMemory))
		download = append(download, float64(b.slowestDownload))
		revocation = append(revocation, float64(b.revocation))
		if b.isConfirmed {
			confirmed++
		}
	}
	return []report.Figure{
		{Name: "fewest sessions", Unit: report.Count, Value: slices.Min(sessions)},
		{Name: "CPU time", Unit: report.Nanoseconds, Value: measure.Median(cpu)},
		{Name: "÷ direct", Unit: report.Ratio, Value: measure.Median(ratio)},
		{Name: "peak memory", Unit: report.ByteCount, Value: measure.Median(memory)},
		{Name: "slowest download", Unit: report.Nanoseconds, Value: measure.Median(download)},
		{Name: "revocation", Unit: report.Nanoseconds, Value: measure.Median(revocation)},
		{Name: "rounds confirmed", Unit: report.Count, Value: confirmed},
	}
}

// measureBurst starts a new site, so that the peak memory is that of one burst.
func (p *page) measureBurst(calls int, isGateway bool) (b burst, err error) {
	dir, err := os.MkdirTemp("", "doorward-bench-")
	if err != nil {
		return b, err
	}
	defer os.RemoveAll(dir)
	site, err := front.StartJobSite(p.ctx, p.doorward, dir)
	if err != nil {
		return b, err
	}
	defer func() { err = errors.Join(err, site.Close()) }()
	before, err := readSiteCPUTime(site)
	if err != nil {
		return b, err
	}
	if b, err = runBurst(p.ctx, site, site.Endpoint(isGateway), calls); err != nil {
		return b, err
	}
	after, err := readSiteCPUTime(site)
	if err != nil {
		return b, err
	}
	called := site.Node
	if isGateway {
		called = site.Gateway
	}
	usage, err := called.Usage()
	b.cpu, b.peakMemory = after-before, usage.Peak
	return b, err
}

func readSiteCPUTime(site *front.JobSite) (time.Duration, error) {
	node, err := site.Node.ReadCPUTime()
	if err != nil {
		return 0, err
	}
	gateway, err := site.Gateway.ReadCPUTime()
	return node + gateway, err
}

// runBurst sends the calls, beside another tenant's downloads and a revocation.
func runBurst(ctx context.Context, site *front.JobSite, endpoint string, calls int) (b burst, err error) {
	tenant, err := site.NewClientContext(ctx, site.Tenant, http.MethodGet, 4<<10, 1)
	if err != nil {
		return b, err
	}
	downloadErr := tenant.Ask(0, 0) // opens the connection
	var revocationErr error
	var others sync.WaitGroup
	running, end := context.WithCancel(ctx)
	others.Go(func() {
		for ; downloadErr == nil && running.Err() == nil; time.Sleep(downloadPause) {
			began := time.Now()
			downloadErr = tenant.Ask(0, 0)
			b.slowestDownload = max(b.slowestDownload, time.Since(began))
		}
	})
	others.Go(func() {
		time.Sleep(revocationDelay)
		began := time.Now()
		b.isConfirmed, revocationErr = site.Revoke(ctx, endpoint)
		b.revocation = time.Since(began)
	})
	b.sessions, err = site.AssumeRoles(ctx, endpoint, calls)
	end()
	others.Wait()
	return b, errors.Join(err, downloadErr, revocationErr)
}
