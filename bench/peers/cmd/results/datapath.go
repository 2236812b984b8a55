package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"sync/atomic"
	"time"

	"github.com/doorward/doorward/bench"
	"github.com/doorward/doorward/bench/load"
	"github.com/doorward/doorward/bench/measure"
	"github.com/doorward/doorward/bench/peers/front"
	"github.com/doorward/doorward/bench/report"
)

// The tables, rows and columns of the section.
const (
	peersTable, limitTable = "datapath", "datapath/limit"

	tlsGet         = "TLS GET of 64 MiB, per GiB"
	tlsPutUnsigned = "TLS PUT of 64 MiB, unsigned, per GiB"
	tlsPutSHA256   = "TLS PUT of 64 MiB with SHA-256, per GiB"
	tlsPutTrailer  = "TLS PUT of 64 MiB with a CRC32 trailer, per GiB"
	tlsGetMedium   = "TLS GET of 1 MiB, per request"
	plainGet       = "plain GET of 64 MiB, per GiB"
	plainPut       = "plain PUT of 64 MiB with a CRC32 trailer, per GiB"
	plainGetSmall  = "plain GET of 4 KiB, per request"
	limitedGet     = "plain GET of 64 MiB with a limit that is not reached, per GiB"

	overBestPeer, overCopying = "÷ best peer", "÷ copying"
)

// traffic is one kind of request.
type traffic struct {
	name          string
	tls           bool
	upload        front.Encoding // nil for downloads
	size, clients int
}

var traffics = []traffic{
	{tlsGet, true, nil, front.Largest, 2},
	{tlsPutUnsigned, true, front.EncodeUnsigned, front.Largest, 2},
	{tlsPutSHA256, true, front.EncodeSHA256, front.Largest, 2},
	{tlsPutTrailer, true, front.EncodeTrailer, front.Largest, 2},
	{tlsGetMedium, true, nil, 1 << 20, 4},
	{plainGet, false, nil, front.Largest, 2},
	{plainPut, false, front.EncodeTrailer, front.Largest, 2},
	{plainGetSmall, false, nil, 4 << 10, 16},
}

// dataPathSection compares the gateway's CPU time with that of HAProxy and nginx.
func dataPathSection(p *page) error { return p.withDataPath(7, p.measureDataPath) }

// withDataPath starts the proxies, and calls measure with a schedule of some rounds.
func (p *page) withDataPath(rounds int, measure func(*front.DataPath, schedule) error) (err error) {
	dir, err := os.MkdirTemp("", "doorward-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	path, err := front.StartDataPath(p.ctx, p.doorward, dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, path.Close()) }()
	if p.short {
		rounds = 3
	}
	return measure(path, schedule{rounds, 300 * time.Millisecond})
}

func (p *page) measureDataPath(path *front.DataPath, s schedule) error {
	table := p.figures.Add(peersTable, "rounds", s.turns)
	for _, t := range traffics {
		ways := path.Routes
		if t.tls {
			ways = path.TLSRoutes
		}
		costs, err := t.measureCosts(p.ctx, path, s, ways)
		if err != nil {
			return err
		}
		table.Row(t.name, compareWithPeers(ways, costs)...)
	}
	return p.measureLimit(path, s)
}

// measureLimit compares a limited download, which is never spliced, with an unlimited one that is copied too.
func (p *page) measureLimit(path *front.DataPath, s schedule) error {
	ctx, cancel := context.WithCancel(p.ctx)
	defer cancel()
	if err := path.OccupyPipes(ctx); err != nil {
		return err
	}
	costs, err := traffic{limitedGet, false, nil, front.Largest, 2}.measureCosts(ctx, path, s, []front.Route{path.Limited, path.Routes[0]})
	if err != nil {
		return err
	}
	figures := []report.Figure{formatCost(front.Gateway, costs[0]), formatCost("copying without a limit", costs[1])}
	p.figures.Add(limitTable, "rounds", s.turns).Row(limitedGet, append(figures, formatRatio(overCopying, costs[0].Over(costs[1]))...)...)
	return nil
}

// compareWithPeers returns the figures of a row. Of several routes with the same name, the cheapest counts.
func compareWithPeers(ways []front.Route, costs []measure.Cost) []report.Figure {
	cheapest := map[string]measure.Cost{}
	for i, way := range ways {
		if other, seen := cheapest[way.Name]; !seen || costs[i].Nanoseconds < other.Nanoseconds {
			cheapest[way.Name] = costs[i]
		}
	}
	gateway, haproxy, nginx := cheapest[front.Gateway], cheapest[front.HAProxy], cheapest[front.Nginx]
	best := haproxy
	if nginx.Nanoseconds < best.Nanoseconds {
		best = nginx
	}
	figures := []report.Figure{formatCost(front.Gateway, gateway), formatCost(front.HAProxy, haproxy), formatCost(front.Nginx, nginx)}
	return append(figures, formatRatio(overBestPeer, gateway.Over(best))...)
}

func formatCost(name string, c measure.Cost) report.Figure {
	return report.Figure{Name: name, Unit: report.Nanoseconds, Value: c.Nanoseconds}
}

func formatRatio(name string, r measure.Ratio) []report.Figure {
	return []report.Figure{
		{Name: name, Unit: report.Ratio, Value: r.Median},
		{Name: "lower quartile", Unit: report.Ratio, Value: r.Low},
		{Name: "upper quartile", Unit: report.Ratio, Value: r.High},
	}
}

// measureCosts sends the traffic through the routes in alternating rounds, and returns the CPU time of each route's proxy.
func (t traffic) measureCosts(ctx context.Context, path *front.DataPath, s schedule, ways []front.Route) (_ []measure.Cost, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel() // closes the clients' connections
	method, payload := http.MethodGet, front.EncodeSHA256(nil)
	if t.upload != nil {
		method, payload = http.MethodPut, path.Encode(t.upload, t.size)
	}
	doors, costs := make([]bench.Door, len(ways)), make([]measure.Cost, len(ways))
	for i, way := range ways {
		if doors[i], err = way.Send(ctx, method, t.size, t.clients, payload); err != nil {
			return nil, err
		}
	}
	for round := range 1 + s.turns {
		for i, way := range ways {
			duration := s.each
			if round == 0 { // opens connections and fills buffer pools
				duration /= 5
			}
			cost, err := t.measureTurn(ctx, way, doors[i], duration)
			if err != nil {
				return nil, fmt.Errorf("%s, %s: %w", t.name, way.Name, err)
			}
			if round > 0 {
				costs[i].Rounds = append(costs[i].Rounds, cost)
			}
		}
	}
	for i := range costs {
		costs[i].Nanoseconds = measure.Median(costs[i].Rounds)
	}
	return costs, nil
}

// measureTurn returns the proxy's CPU time in nanoseconds: per GiB for the largest objects, otherwise per request.
func (t traffic) measureTurn(ctx context.Context, way front.Route, door bench.Door, duration time.Duration) (float64, error) {
	before, err := way.ReadCPUTime()
	if err != nil {
		return 0, err
	}
	var requests atomic.Int64 // includes those that end after the duration
	r := load.Plan{Workers: t.clients, For: duration}.Run(ctx, func(worker int, call uint64) error {
		requests.Add(1)
		return door.Ask(worker, call)
	})
	after, err := way.ReadCPUTime()
	if err := errors.Join(r.Err, err); err != nil {
		return 0, err
	}
	units := float64(requests.Load())
	if units == 0 {
		return 0, fmt.Errorf("no request started within %v; the machine is too busy", duration)
	}
	if t.size == front.Largest {
		units *= float64(t.size) / (1 << 30)
	}
	return float64(after-before) / units, nil
}
