package main

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"time"

	"github.com/doorward/doorward/bench"
	"github.com/doorward/doorward/bench/measure"
	"github.com/doorward/doorward/bench/peers/doors"
	"github.com/doorward/doorward/bench/report"
	"github.com/doorward/doorward/bench/workload"
)

// authTurns is the number of rounds. Each server gets one second per round.
const authTurns = 5

// The rows of the section.
const (
	bareHandler = "bare handler, 32 connections"
	auth        = "`/auth`, 32 connections"
	bareCrowded = "bare handler, 1,000 connections"
	authCrowded = "`/auth`, 1,000 connections"

	nginxAlone = "nginx alone"
	nginxBare  = "nginx with the bare handler"
	nginxAsks  = "nginx with Doorward"
)

// asked is a request that wrk sends, and the number of connections that it uses.
type wrkCase struct {
	name        string
	request     *http.Request
	connections int
}

// authSection compares /auth with the minimum cost of an HTTP response, and nginx with auth_request with nginx alone.
func authSection(p *page) error {
	c, traffic := workload.DefaultConfig(), workload.DefaultTraffic()
	c.Keys, traffic.Requests, traffic.Denied, traffic.Forged = 100, 100, 0, 0
	population, host, err := bench.Inhabit(p.ctx, c)
	if err != nil {
		return err
	}
	defer host.Close()
	requests, err := population.Requests(traffic, time.Now())
	if err != nil {
		return err
	}
	bare, end, err := doors.Bare()
	if err != nil {
		return err
	}
	defer end()
	if err := p.wrk("auth", []wrkCase{
		{bareHandler, bench.AsNginx(bare, &requests[0]), 32},
		{auth, bench.AsNginx(host.HTTP, &requests[0]), 32},
		{bareCrowded, bench.AsNginx(bare, &requests[0]), 1000},
		{authCrowded, bench.AsNginx(host.HTTP, &requests[0]), 1000},
	}); err != nil {
		return err
	}
	return p.measureBehindNginx(host.HTTP, bare, requests)
}

// behindNginx measures a server behind nginx three times: without auth_request, with the bare handler, and with Doorward.
func (p *page) measureBehindNginx(door, bare string, requests []workload.Request) (err error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	object := make([]byte, 4<<10)
	server := &http.Server{ReadHeaderTimeout: time.Minute, Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = w.Write(object) // fails only if nginx has disconnected
	})}
	go server.Serve(listener) // returns on Close
	defer server.Close()
	ways := []wrkCase{{name: nginxAlone}, {name: nginxBare}, {name: nginxAsks}}
	for i, at := range []string{"", bare, door} {
		dir, err := os.MkdirTemp("", "doorward-bench-")
		if err != nil {
			return err
		}
		defer os.RemoveAll(dir)
		address, end, err := doors.Nginx(p.ctx, dir, listener.Addr().String(), at)
		if end != nil {
			defer end()
		}
		if err != nil {
			return err
		}
		if ways[i].request, err = findAllowedRequest(address, requests); err != nil {
			return err
		}
		ways[i].connections = 32
	}
	return p.wrk("auth/nginx", ways)
}

// crowd names two rows of a table: a server with just enough clients to saturate it, and with far more.
type concurrencyRows struct{ table, best, many string }

// crowded is the target for many clients. They use more CPU per request with any server, so the rate of a bare handler also
// drops. Doorward's drop is compared with that one.
func concurrencyTarget(least float64, ours, bare concurrencyRows) func(*page) (text string, met, ok bool) {
	return func(p *page) (text string, met, ok bool) {
		ours, measured := p.retainedRate(ours)
		bare, there := p.retainedRate(bare)
		return fmt.Sprintf("%.2f of its best rate; the bare handler %.2f", ours, bare), ours >= least*bare, measured && there
	}
}

// keeps returns the rate of a server with many clients, as a fraction of its best rate.
func (p *page) retainedRate(c concurrencyRows) (share float64, ok bool) {
	part, measured := p.figure(c.table, c.many, "rate")
	whole, there := p.figure(c.table, c.best, "rate")
	return part / whole, measured && there
}

// allowed returns the first GET request that succeeds. Some policies check the client's address, which here is that of this host.
func findAllowedRequest(address string, requests []workload.Request) (*http.Request, error) {
	err := errors.New("no request to read")
	for i := range requests {
		q := &requests[i].Check
		if q.Method != http.MethodGet {
			continue
		}
		r, bad := http.NewRequest(q.Method, "http://"+address+q.Target, nil)
		if bad != nil {
			return nil, bad
		}
		for _, h := range q.Headers {
			if r.Header.Set(h.Name, h.Value); http.CanonicalHeaderKey(h.Name) == "Host" {
				r.Host = h.Value
				r.Header.Del(h.Name)
			}
		}
		answer, bad := http.DefaultClient.Do(r)
		if bad != nil {
			return nil, bad
		}
		answer.Body.Close()
		if answer.StatusCode == http.StatusOK {
			return r, nil
		}
		err = fmt.Errorf("%s %s: %s", q.Method, q.Target, answer.Status)
	}
	return nil, err
}

// wrk runs the program wrk for the requests in alternating rounds, and compares each request with the first.
func (p *page) wrk(name string, requests []wrkCase) error {
	turns := authTurns
	if p.short {
		turns = 1
	}
	times, processor := make([]measure.Cost, len(requests)), make([]measure.Cost, len(requests)) // per request
	for range turns {
		for i, a := range requests {
			seen, err := doors.Wrk(p.ctx, a.request, a.connections)
			if err != nil {
				return fmt.Errorf("%s: %w", a.name, err)
			}
			times[i].Rounds = append(times[i].Rounds, 1e9/seen.PerSecond)
			processor[i].Rounds = append(processor[i].Rounds, seen.Processor)
		}
	}
	table := p.figures.Add(name, "rounds", turns)
	for i, a := range requests {
		ratio := times[0].Over(times[i])
		table.Row(a.name, report.Figure{Name: "rate", Unit: report.PerSecond, Value: 1e9 / measure.Median(times[i].Rounds)},
			report.Figure{Name: cpuTime, Unit: report.Nanoseconds, Value: measure.Median(processor[i].Rounds)},
			report.Figure{Name: "÷ " + requests[0].name, Unit: report.Ratio, Value: ratio.Median},
			report.Figure{Name: "lower quartile", Unit: report.Ratio, Value: ratio.Low},
			report.Figure{Name: "upper quartile", Unit: report.Ratio, Value: ratio.High})
	}
	return nil
}
