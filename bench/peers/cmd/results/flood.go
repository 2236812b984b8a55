package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"github.com/doorward/doorward/api/portable"
	"github.com/doorward/doorward/bench"
	"github.com/doorward/doorward/bench/load"
	"github.com/doorward/doorward/bench/measure"
	"github.com/doorward/doorward/bench/peers/front"
	"github.com/doorward/doorward/bench/report"
)

// A flood sends floodRate requests per second, while the other clients send calmRate.
const (
	floodRate, calmRate = 1000, 200
	floodTurns          = 3
	floodTime           = 2 * time.Second
)

// neighbour is an account that tries to read more than its limits allow.
type neighbour struct {
	name          string
	limits        portable.Limits // zero: it calls a net/http handler that rejects every request
	workers, size int
	rate          float64 // requests per second of a flood, some of which must be rejected; zero: it waits for each response, and none may be rejected
}

// A flood has more connections than can queue for one limit. It shares the CPUs with the server and the other clients, so even
// rejections that cost nothing would affect them. The row with net/http shows that part of the effect.
var neighbours = []neighbour{
	{name: "alone"},
	{"beside 16 clients throttled to 50 requests/s", portable.Limits{Requests: 50, Download: 20e6}, 16, 4 << 10, 0},
	{"beside 16 clients throttled to 20 MB/s", portable.Limits{Requests: 50, Download: 20e6}, 16, 8 << 20, 0},
	{"beside a flood that a bare handler rejects", portable.Limits{}, 320, 4 << 10, floodRate},
	{"beside a flood at a limit of 10 requests/s", portable.Limits{Requests: 10}, 320, 4 << 10, floodRate},
}

// floodSection makes accounts exceed their limits, and measures the latency of other clients.
func floodSection(p *page) error {
	table := p.figures.Add("flood", "flood requests per second", floodRate, "other requests per second", calmRate, "rounds", floodTurns)
	return p.withSite("", func(site *front.Site) error { return p.flood(site, table) })
}

func (p *page) flood(site *front.Site, table *report.Table) error {
	calm, err := site.NewClient(site.Routes[1], http.MethodGet, 4<<10, 16)
	if err != nil {
		return err
	}
	turns := floodTurns
	if p.short {
		turns = 1
	}
	seen := make([]struct{ half, most, refused []float64 }, len(neighbours))
	for turn := range turns {
		for i, n := range neighbours {
			r, refused, err := n.measureOtherClients(p.ctx, site, fmt.Sprintf("neighbour-%d-%d", i, turn), calm)
			if err != nil {
				return fmt.Errorf("%s: %w", n.name, err)
			}
			s := &seen[i]
			s.half, s.most = append(s.half, float64(r.Latency.ValueAtPercentile(50))), append(s.most, float64(r.Latency.ValueAtPercentile(99)))
			s.refused = append(s.refused, float64(refused)/r.Took.Seconds())
		}
	}
	for i, s := range seen {
		half, most := measure.Median(s.half), measure.Median(s.most)
		table.Row(neighbours[i].name,
			report.Figure{Name: "p50", Unit: report.Nanoseconds, Value: half}, report.Figure{Name: "÷ alone", Unit: report.Ratio, Value: half / measure.Median(seen[0].half)},
			report.Figure{Name: "p99", Unit: report.Nanoseconds, Value: most}, report.Figure{Name: "p99 ÷ alone", Unit: report.Ratio, Value: most / measure.Median(seen[0].most)},
			report.Figure{Name: "flood rejected", Unit: report.PerSecond, Value: measure.Median(s.refused)})
	}
	return nil
}

// beside measures the well-behaved clients while the neighbour reads. The neighbour is a new account that has used none of its
// limits yet.
func (n neighbour) measureOtherClients(ctx context.Context, site *front.Site, account string, calm bench.Door) (r *load.Result, refused uint64, err error) {
	others := load.Plan{Workers: calm.Workers, For: floodTime, Rate: calmRate}
	if n.workers == 0 {
		r = others.Run(ctx, calm.Ask)
		return r, 0, r.Err
	}
	way, err := n.newRoute(ctx, site, account)
	if err != nil {
		return nil, 0, err
	}
	reading, leave := context.WithCancel(ctx)
	defer leave()
	door, err := site.NewClientContext(reading, way, http.MethodGet, n.size, n.workers)
	if err != nil {
		return nil, 0, err
	}
	var refusals atomic.Uint64
	left := make(chan error)
	go func() { // awaited below
		left <- load.Plan{Workers: n.workers, For: time.Minute, Rate: n.rate}.Run(reading, func(worker int, call uint64) error {
			switch err := door.Ask(worker, call); {
			case err == nil || reading.Err() != nil:
			case n.rate > 0 && strings.Contains(err.Error(), "503 "):
				refusals.Add(1)
			default:
				return err
			}
			return nil
		}).Err
	}()
	r = others.Run(ctx, calm.Ask)
	leave()
	if err = errors.Join(r.Err, <-left); err == nil && n.rate > 0 && refusals.Load() == 0 {
		err = errors.New("no request of the flood was rejected")
	}
	return r, refusals.Load(), err
}

func (n neighbour) newRoute(ctx context.Context, site *front.Site, account string) (front.Route, error) {
	if n.limits == (portable.Limits{}) {
		return site.StartRejectingServer()
	}
	return site.CreateTenant(ctx, account, n.limits)
}
