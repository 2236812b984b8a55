package main

import (
	"fmt"
	"math"

	"github.com/doorward/doorward/bench"
	"github.com/doorward/doorward/bench/measure"
	"github.com/doorward/doorward/bench/peers/policies"
	"github.com/doorward/doorward/bench/report"
	"github.com/doorward/doorward/bench/workload"
)

const (
	questionsAsked = 512
	seed           = 1
)

// statementCounts are the sizes of the policies.
var statementCounts = []int{1, 10, 20, 100, 1_000, 10_000, 100_000}

// policySection asks every engine the same questions at every size.
func policySection(page *page) error {
	curves := make([]report.Curve, len(policies.Engines))
	table := page.figures.Add("policies", "requests", questionsAsked, "seed", seed, "rounds", page.rounds)
	for _, n := range statementCounts {
		if page.short && n > 1000 {
			continue
		}
		costs, err := decide(n, page.rounds)
		if err != nil {
			return err
		}
		var row []report.Figure
		for i, c := range costs {
			curves[i].Name = policies.Engines[i].Name
			cost, allocations := report.Figure{Name: curves[i].Name}, report.Figure{Name: "allocs"} // empty cells without a unit
			if c != nil {
				cost.Unit, cost.Value, allocations.Unit, allocations.Value = report.Nanoseconds, c.Nanoseconds, report.Count, math.Round(c.Allocations)
				curves[i].Points = append(curves[i].Points, [2]float64{float64(n), c.Nanoseconds / 1e3})
			}
			row = append(row, cost, allocations)
		}
		table.Row(fmt.Sprint(n), row...)
		page.say("policies: %d statements measured", n)
	}
	page.addCurves("policies", curves)
	return page.measureGrowth()
}

const growthTable = "policies/growth"

// measureGrowth measures Doorward with the smallest and the largest policy in alternating rounds, because the
// speed of a shared machine varies over minutes.
func (p *page) measureGrowth() error {
	sizes := []int{statementCounts[0], statementCounts[len(statementCounts)-1]}
	var works []measure.Work
	for _, n := range sizes {
		work, err := decisions(policies.Engines[0].New, workload.Mix(n))
		if err != nil {
			return err
		}
		works = append(works, work)
	}
	table := p.figures.Add(growthTable, "rounds", p.rounds)
	for i, c := range measure.Compare(p.rounds, works...) {
		table.Row(fmt.Sprint(sizes[i]), bench.Costs(c)...)
	}
	return nil
}

// decide returns what a decision costs each engine among n statements, nil for an
// engine that is not asked with so many.
func decide(n, rounds int) ([]*measure.Cost, error) {
	statements := workload.Mix(n)
	var works []measure.Work
	for _, e := range policies.Engines {
		if n > e.Most {
			continue
		}
		work, err := decisions(e.New, statements)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", e.Name, err)
		}
		works = append(works, work)
	}
	measured := measure.Compare(rounds, works...)
	costs := make([]*measure.Cost, len(policies.Engines))
	at := 0
	for i, e := range policies.Engines {
		if n <= e.Most {
			costs[i] = &measured[at]
			at++
		}
	}
	return costs, nil
}

// decisions is one engine's work: to answer questions about statements in turn.
func decisions(give func([]workload.Statement) (policies.Engine, error), statements []workload.Statement) (measure.Work, error) {
	engine, err := give(statements)
	if err != nil {
		return measure.Work{}, err
	}
	return bench.Decisions(engine.Prepare, statements, questionsAsked, seed)
}
