package main

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/doorward/doorward/bench/peers/used"
	"github.com/doorward/doorward/bench/report"
)

// The columns of the tables of a store that is in use.
const (
	usualCPU, usualBytes     = "usual: node CPU", "usual: bytes"
	tenfoldCPU, tenfoldBytes = "tenfold: node CPU", "tenfold: bytes"
)

// The rows of the table used/summary. docs/figures_test.go copies slowestPage, and the table used/sizing, into the manual.
const (
	slowestPage  = "slowest console page, node CPU time"
	firstHome    = "sign-in and Home after a restart, node CPU time"
	loadingState = "restart just after a snapshot"
	worstRestart = "restart just before a snapshot"
)

// costliestRows is the number of pages and of commands that are shown for each column.
const costliestRows = 5

// usedSection measures every console page and list command in a store that is in use, at two sizes.
func usedSection(p *page) error {
	versitygw, failed := p.versitygw()
	if failed != nil {
		return failed
	}
	sizes := [2]used.Size{used.Usual, used.Tenfold}
	if p.short {
		sizes = [2]used.Size{used.Tiny, used.Tiny}
	}
	var results [2]*used.Result
	for i, size := range sizes {
		result, err := used.Measure(p.ctx, used.Programs{Doorward: p.doorward, Versitygw: versitygw}, size, p.say)
		failed = errors.Join(failed, err)
		if result == nil {
			return failed
		}
		results[i] = result
	}
	p.addUsedTables(results[0], results[1])
	return failed
}

func (p *page) addUsedTables(usual, large *used.Result) {
	table := p.figures.Add("used/summary")
	add := func(name string, unit report.Unit, usual, large float64) {
		table.Row(name, report.Figure{Name: "usual", Unit: unit, Value: usual}, report.Figure{Name: "tenfold", Unit: unit, Value: large})
	}
	addTime := func(name string, of func(*used.Result) time.Duration) {
		if of(usual) > 0 && of(large) > 0 { // otherwise it failed, which the section reports
			add(name, report.Nanoseconds, float64(of(usual)), float64(of(large)))
		}
	}
	addBytes := func(name string, of func(*used.Result) uint64) {
		if of(usual) > 0 && of(large) > 0 {
			add(name, report.ByteCount, float64(of(usual)), float64(of(large)))
		}
	}

	addTime(slowestPage, func(r *used.Result) time.Duration { return highestCPUTime(r.Pages, "") })
	addTime(firstHome, func(r *used.Result) time.Duration { return r.FirstHome.Processor })
	for _, name := range []string{used.Export, used.Import, used.Undo} {
		addTime(name+", node CPU time", func(r *used.Result) time.Duration { return highestCPUTime(r.Commands, name) })
	}
	addTime(loadingState, func(r *used.Result) time.Duration { return r.Loading })
	addTime(worstRestart, func(r *used.Result) time.Duration { return r.Restart })

	table = p.figures.Add("used/sizing")
	addBytes("node memory", func(r *used.Result) uint64 { return r.Node.Resident })
	addBytes("node memory, live heap", func(r *used.Result) uint64 { return r.LiveHeap })
	addBytes("node memory, peak while serving", func(r *used.Result) uint64 { return r.Node.Peak })
	addBytes("node memory, peak during import and undo", func(r *used.Result) uint64 { return r.Building.Peak })
	addBytes("sidecar memory, peak", func(r *used.Result) uint64 { return r.Sidecar.Peak })
	addBytes("node disk", func(r *used.Result) uint64 { return uint64(r.Disk) })

	p.addCostTable("used/pages", usual.Pages, large.Pages)
	p.addCostTable("used/commands", usual.Commands, large.Commands)
}

// highestCPUTime returns the CPU time of the named cost, or the highest of all if name is empty.
func highestCPUTime(costs []used.Cost, name string) (highest time.Duration) {
	for _, c := range costs {
		if name == "" || c.Name == name {
			highest = max(highest, c.Processor)
		}
	}
	return highest
}

// addCostTable adds the rows that are among the costliest in any column.
func (p *page) addCostTable(name string, usual, large []used.Cost) {
	var rows []report.Row
	for _, a := range usual {
		at := slices.IndexFunc(large, func(b used.Cost) bool { return b.Name == a.Name })
		if at < 0 {
			continue // it failed, which the section reports
		}
		rows = append(rows, report.Row{Name: a.Name, Figures: []report.Figure{
			{Name: usualCPU, Unit: report.Nanoseconds, Value: float64(a.Processor)}, {Name: usualBytes, Unit: report.ByteCount, Value: float64(a.Bytes)},
			{Name: tenfoldCPU, Unit: report.Nanoseconds, Value: float64(large[at].Processor)}, {Name: tenfoldBytes, Unit: report.ByteCount, Value: float64(large[at].Bytes)},
		}})
	}
	table, shown := p.figures.Add(name, "measured", len(rows)), map[string]bool{}
	for _, column := range []string{tenfoldBytes, usualBytes, tenfoldCPU, usualCPU} {
		slices.SortStableFunc(rows, func(a, b report.Row) int { return cmp.Compare(b.Get(column), a.Get(column)) })
		for _, row := range rows[:min(len(rows), costliestRows)] {
			shown[row.Name] = true
		}
	}
	table.Rows = slices.DeleteFunc(rows, func(row report.Row) bool { return !shown[row.Name] })
}
