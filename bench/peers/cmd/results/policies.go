package main

import (
	"fmt"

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
var statementCounts = []int{1, 10, 100, 1_000, 10_000, 100_000}

// policySection asks every engine the same questions at every size.
func policySection(page *page) error {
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
		var best *measure.Cost // of the other engines
		for i, c := range costs {
			if c == nil {
				continue
			}
			row = append(row, report.Figure{Name: policies.Engines[i].Name, Unit: report.Nanoseconds, Value: c.Nanoseconds})
			page.addPoint("policies", policies.Engines[i].Name, float64(n), c.Nanoseconds/1e3)
			if i > 0 && (best == nil || c.Nanoseconds < best.Nanoseconds) {
				best = c
			}
		}
		if best != nil {
			row = append(row, formatComparison("÷ best peer", costs[0].Over(*best))...)
		}
		table.Row(fmt.Sprint(n), row...)
		page.say("policies: %d statements measured", n)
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
