package main

import (
	"errors"
	"fmt"
	"time"

	"github.com/doorward/doorward/bench/load"
	"github.com/doorward/doorward/bench/measure"
	"github.com/doorward/doorward/bench/report"
)

// sample is the result of one round. Its times are nanoseconds per operation.
type sample struct{ cpu, rate, p50, p99 float64 }

// newSample returns the sample of a load that has taken some CPU time.
func newSample(r *load.Result, cpu time.Duration) sample {
	return sample{
		cpu: float64(cpu) / float64(r.Done), rate: r.PerSecond(),
		p50: float64(r.Latency.ValueAtPercentile(50)), p99: float64(r.Latency.ValueAtPercentile(99)),
	}
}

// product measures one round of an operation at Doorward or at a peer.
type product struct {
	name  string
	round func() (sample, error)
}

// series has the samples of a product.
type series struct {
	name    string
	samples []sample
}

// runRounds alternates between the products. An additional first round warms up.
func (p *page) runRounds(rounds int, products ...product) ([]series, error) {
	if p.short {
		rounds = min(rounds, p.rounds)
	}
	all := make([]series, len(products))
	for round := range 1 + rounds {
		for i, product := range products {
			s, err := product.round()
			if err != nil {
				return nil, fmt.Errorf("%s: %w", product.name, err)
			}
			all[i].name = product.name
			if round > 0 {
				all[i].samples = append(all[i].samples, s)
			}
		}
	}
	return all, nil
}

// metric is a field of [sample].
type metric struct {
	unit report.Unit
	of   func(sample) float64
}

var (
	cpuMetric  = metric{report.Nanoseconds, func(s sample) float64 { return s.cpu }}
	rateMetric = metric{report.PerSecond, func(s sample) float64 { return s.rate }}
	p50Metric  = metric{report.Nanoseconds, func(s sample) float64 { return s.p50 }}
	p99Metric  = metric{report.Nanoseconds, func(s sample) float64 { return s.p99 }}
)

func (m metric) extract(from series) (c measure.Cost) {
	for _, s := range from.samples {
		c.Rounds = append(c.Rounds, m.of(s))
	}
	c.Nanoseconds = measure.Median(c.Rounds)
	return c
}

// listMedians returns a figure for each product.
func (m metric) listMedians(all ...series) (figures []report.Figure) {
	for _, s := range all {
		figures = append(figures, report.Figure{Name: s.name, Unit: m.unit, Value: m.extract(s).Nanoseconds})
	}
	return figures
}

// divide compares two products round by round.
func (m metric) divide(name string, ours, peer series) []report.Figure {
	return formatComparison(name, m.extract(ours).Over(m.extract(peer)))
}

// compare returns a row with the median of each product, and the ratios of the first to the others.
func (m metric) compare(all ...series) []report.Figure {
	figures := m.listMedians(all...)
	for _, peer := range all[1:] {
		figures = append(figures, m.divide("÷ "+peer.name, all[0], peer)...)
	}
	return figures
}

// measureCalls returns the CPU time that a process uses for each of count calls.
func measureCalls(readCPUTime func() (time.Duration, error), count int, call func(n int) error) (sample, error) {
	before, err := readCPUTime()
	for n := 0; n < count && err == nil; n++ {
		err = call(n)
	}
	if err != nil {
		return sample{}, err
	}
	after, err := readCPUTime()
	return sample{cpu: float64(after-before) / float64(count)}, err
}

// measureLoad runs a load against a process.
func (p *page) measureLoad(readCPUTime func() (time.Duration, error), plan load.Plan, call func(worker int, n uint64) error) (sample, error) {
	before, err := readCPUTime()
	if err != nil {
		return sample{}, err
	}
	r := plan.Run(p.ctx, call)
	after, err := readCPUTime()
	return newSample(r, after-before), errors.Join(err, checkLoad(r))
}
