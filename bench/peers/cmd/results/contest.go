package main

import (
	"fmt"
	"time"

	"github.com/doorward/doorward/bench/measure"
	"github.com/doorward/doorward/bench/report"
)

// contestant measures one round of an operation at one product.
type contestant struct {
	name  string
	round func() (float64, error)
}

// alternate runs the contestants in turns, and returns a figure for each. Then follow the ratios of the first to each other one.
// The first round warms up.
func (p *page) alternate(rounds int, unit report.Unit, all ...contestant) (figures []report.Figure, _ error) {
	if p.short {
		rounds = 1
	}
	costs := make([]measure.Cost, len(all))
	for round := range 1 + rounds {
		for i, c := range all {
			value, err := c.round()
			if err != nil {
				return nil, fmt.Errorf("%s: %w", c.name, err)
			}
			if round > 0 {
				costs[i].Rounds = append(costs[i].Rounds, value)
			}
		}
	}
	for i, c := range all {
		figures = append(figures, report.Figure{Name: c.name, Unit: unit, Value: measure.Median(costs[i].Rounds)})
	}
	for i, c := range all[1:] {
		figures = append(figures, formatRatio("÷ "+c.name, costs[0].Over(costs[i+1]))[0])
	}
	return figures, nil
}

// timePerCall returns the nanoseconds by which each of count calls advances a clock, such as a process's CPU time.
func timePerCall(clock func() (time.Duration, error), count int, call func(n int) error) (float64, error) {
	before, err := clock()
	for n := 0; n < count && err == nil; n++ {
		err = call(n)
	}
	if err != nil {
		return 0, err
	}
	after, err := clock()
	return float64(after-before) / float64(count), err
}
