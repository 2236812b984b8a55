package main

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"time"

	"github.com/doorward/doorward/bench"
	"github.com/doorward/doorward/bench/load"
	"github.com/doorward/doorward/bench/peers/front"
	"github.com/doorward/doorward/bench/report"
)

// schedule is the number of rounds, and the time that each route to a server gets per round.
type schedule struct {
	turns int
	each  time.Duration
}

// A round must contain many requests, so the rounds for large objects are fewer and longer.
var (
	forSmall = schedule{11, 300 * time.Millisecond}
	forLarge = schedule{3, time.Second}
)

// frontSection reads and writes objects through every route, first with a stub server and then with versitygw.
func frontSection(p *page) error {
	table := p.figures.Add("front", "rounds for 4 KiB", forSmall.turns, "rounds for 64 MiB", forLarge.turns)
	err := p.withSite("", func(site *front.Site) error {
		for _, of := range []objectClass{{"4 KiB", 4 << 10, 32, forSmall}, {"64 MiB", front.Largest, 2, forLarge}} {
			for _, method := range []string{http.MethodPut, http.MethodGet} {
				if err := p.measureProxies(site, table, method, of); err != nil {
					return err
				}
			}
		}
		return nil
	})
	return errors.Join(err, p.transfers())
}

// objects is an object size, and the number of concurrent clients for it.
type objectClass struct {
	name          string
	size, workers int
	schedule
}

// site starts a server with all routes to it, calls use, and stops them; see [front.Start].
func (p *page) withSite(versitygw string, use func(*front.Site) error) (err error) {
	dir, err := os.MkdirTemp("", "doorward-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	site, err := front.Start(p.ctx, p.doorward, versitygw, dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, site.Close()) }()
	return use(site)
}

func (p *page) measureProxies(site *front.Site, table *report.Table, method string, of objectClass) error {
	medians, err := p.measureRounds(site, of.schedule, of.workers, func(way front.Route) (bench.Door, error) { return site.NewClient(way, method, of.size, of.workers) })
	for i, r := range medians {
		table.Row(fmt.Sprintf("%s %s, %s", method, of.name, site.Routes[i].Name), append([]report.Figure{{Name: "rate", Unit: report.PerSecond, Value: r.PerSecond()}},
			report.Percentiles(r.Latency)...)...)
	}
	return err
}

// turn is the result of one route in one round.
type roundResult struct {
	*load.Result
	server, proxy time.Duration // CPU time during the turn
}

// turns measures the routes in alternating rounds, and returns the median round of each.
func (p *page) measureRounds(site *front.Site, s schedule, workers int, to func(front.Route) (bench.Door, error)) (medians []roundResult, err error) {
	if p.short {
		s = schedule{3, 300 * time.Millisecond}
	}
	doors, seen := make([]bench.Door, len(site.Routes)), make([][]roundResult, len(site.Routes))
	for i, way := range site.Routes {
		if doors[i], err = to(way); err != nil {
			return nil, err
		}
	}
	for range s.turns {
		for i, door := range doors {
			t, err := p.measureRound(site, site.Routes[i], door, load.Plan{Workers: workers, For: s.each})
			if err != nil {
				return nil, fmt.Errorf("%s: %w", site.Routes[i].Name, err)
			}
			seen[i] = append(seen[i], t)
		}
	}
	for _, turns := range seen {
		medians = append(medians, medianTurn(turns))
	}
	return medians, nil
}

func (p *page) measureRound(site *front.Site, way front.Route, door bench.Door, plan load.Plan) (roundResult, error) {
	server, proxy, err := site.ReadCPUTimes(way)
	if err != nil {
		return roundResult{}, err
	}
	r := plan.Run(p.ctx, door.Ask)
	if err := checkLoad(r); err != nil {
		return roundResult{}, err
	}
	serverNow, proxyNow, err := site.ReadCPUTimes(way)
	return roundResult{r, serverNow - server, proxyNow - proxy}, err
}
