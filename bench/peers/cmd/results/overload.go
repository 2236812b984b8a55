package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/doorward/doorward/bench"
	"github.com/doorward/doorward/bench/load"
	"github.com/doorward/doorward/bench/measure"
	"github.com/doorward/doorward/bench/report"
	"github.com/doorward/doorward/bench/workload"
)

// busy is the number of clients that saturates the API. overloading is more clients than the API queues.
const busy, overloading = 1024, 6144

// overloadTurns is the number of rounds.
const overloadTurns = 3

// The rows of /auth past saturation, and of changes.
const (
	askedAgain = "closed loop"
	askedMore  = "offered 1.5 times that rate"

	apiBusy    = "1,024 clients"
	apiCrowded = "6,144 clients"
	logBusy    = "over HTTP, 1,024 clients"
	logCrowded = "over HTTP, 6,144 clients"
)

// throttleTime is a column that is zero if no call was throttled.
const throttleTime = "time to throttle, p50"

// overloadSection sends more requests than the servers can handle.
func overloadSection(p *page) error {
	return errors.Join(p.authPastSaturation(), p.apiPastSaturation())
}

// authPastSaturation sends requests at 1.5 times the best rate of the same round.
func (p *page) authPastSaturation() error {
	population, host, err := bench.Inhabit(p.ctx, workload.DefaultConfig())
	if err != nil {
		return err
	}
	defer host.Close()
	requests, err := population.Requests(workload.DefaultTraffic(), time.Now())
	if err != nil {
		return err
	}
	door := bench.AskHTTP(host.HTTP, requests)
	step := time.Second
	if p.short {
		step = 100 * time.Millisecond
	}
	var best, more, ratio []float64
	for range overloadRounds {
		r := load.Plan{Workers: door.Workers, For: step}.Run(p.ctx, door.Ask)
		over := load.Plan{Workers: door.Workers, For: step, Rate: 1.5 * r.PerSecond()}.Run(p.ctx, door.Ask)
		if err := errors.Join(r.Err, over.Err); err != nil {
			return fmt.Errorf("/auth: %w", err)
		}
		best, more, ratio = append(best, r.PerSecond()), append(more, over.PerSecond()), append(ratio, over.PerSecond()/r.PerSecond())
	}
	table := p.figures.Add("overload/auth", "clients", door.Workers, "rounds", overloadRounds)
	row := func(name string, rates []float64, share float64) {
		table.Row(name, report.Figure{Name: "rate", Unit: report.PerSecond, Value: measure.Median(rates)}, report.Figure{Name: "÷ its best rate", Unit: report.Ratio, Value: share})
	}
	row(askedAgain, best, 1)
	row(askedMore, more, measure.Median(ratio))
	return nil
}

// apiPastSaturation makes changes through the API with more clients than it can serve.
func (p *page) apiPastSaturation() (err error) {
	b := bench.DefaultWrite()
	b.Program, b.Writers = p.doorward, []int{overloading}
	b.For = 3 * time.Second
	if p.short {
		b.For = 300 * time.Millisecond
	}
	store, done, err := b.Store(p.ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, done()) }()
	leader, err := b.Leader(p.ctx, store)
	if err != nil {
		return err
	}
	defer leader.Close()
	rows := []struct {
		name    string
		door    *bench.Door
		clients int
		seen    overload
	}{
		{name: apiBusy, door: &leader.Users, clients: busy},
		{name: apiCrowded, door: &leader.Users, clients: overloading},
		{name: logBusy, door: &leader.Bare, clients: busy},
		{name: logCrowded, door: &leader.Bare, clients: overloading},
	}
	for range overloadTurns {
		for i := range rows {
			r, before := &rows[i], rows[i].seen
			err := leader.Measure(p.ctx, func() error {
				r.seen = before // discards an attempt that an election interrupted
				return r.seen.measureRound(p.ctx, r.clients, b.For, *r.door)
			})
			if err != nil {
				return fmt.Errorf("%s: %w", r.name, err)
			}
		}
	}
	table := p.figures.Add("overload", "nodes", b.Nodes, "seconds", b.For.Seconds(), "rounds", overloadTurns, repeatedRounds, leader.Elections)
	for i := range rows {
		o := &rows[i].seen
		table.Row(rows[i].name,
			report.Figure{Name: "rate", Unit: report.PerSecond, Value: measure.Median(o.done)},
			report.Figure{Name: "throttled", Unit: report.PerSecond, Value: measure.Median(o.refused)},
			report.Figure{Name: throttleTime, Unit: report.Nanoseconds, Value: measure.Median(o.took)})
	}
	return nil
}

// overload holds, for each round, the changes and the rejections per second, and the median latency of a rejection.
type overload struct{ done, refused, took []float64 }

func (o *overload) measureRound(ctx context.Context, clients int, long time.Duration, door bench.Door) error {
	if door.Ready != nil {
		if err := door.Ready(); err != nil {
			return err
		}
	}
	refusals := make([]float64, clients) // the latency of each client's last rejection, in nanoseconds
	var refused atomic.Uint64
	end := time.Now().Add(long)
	r := load.Plan{Workers: clients, For: long}.Run(ctx, func(client int, n uint64) error {
		began := time.Now()
		err := door.Ask(client, n)
		if err == nil || !strings.Contains(err.Error(), "503 Service Unavailable") {
			return err
		}
		refusals[client] = float64(time.Since(began))
		refused.Add(1)
		time.Sleep(min(time.Second, time.Until(end)))
		return nil
	})
	if refusals = slices.DeleteFunc(refusals, func(took float64) bool { return took == 0 }); len(refusals) == 0 {
		refusals = []float64{0}
	}
	o.done = append(o.done, float64(r.Done-refused.Load())/r.Took.Seconds())
	o.refused = append(o.refused, float64(refused.Load())/r.Took.Seconds())
	o.took = append(o.took, measure.Median(refusals))
	return r.Err
}

// overloadRounds is the number of rounds at /auth.
const overloadRounds = 5
