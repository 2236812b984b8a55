package main

import (
	"cmp"
	"errors"
	"fmt"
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

var usedTargets = []target{
	{"console in a store that is in use, the costliest page", "≤ 200 ms of the node's CPU, 500 kB", costliestPage(usualCPU, 200*time.Millisecond, usualBytes, 500e3)},
	{"the same at ten times the size", "≤ 1 s of the node's CPU, 1 MB", costliestPage(tenfoldCPU, time.Second, tenfoldBytes, 1e6)},
	{"restart of that store just before a snapshot, at both sizes", "≤ 2× a restart that only loads the state", limitRestart(2)},
}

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
		if failed = errors.Join(failed, err); result == nil {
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

// costliestPage is a target for the CPU time and the bytes of every page at one size.
func costliestPage(cpu string, maxCPU time.Duration, bytes string, maxBytes float64) func(*page) (string, bool, bool) {
	return func(p *page) (string, bool, bool) {
		t := p.figures.Find("used/pages")
		if t == nil || len(t.Rows) == 0 {
			return "", false, false
		}
		most := func(column string) report.Row {
			return slices.MaxFunc(t.Rows, func(a, b report.Row) int { return cmp.Compare(a.Get(column), b.Get(column)) })
		}
		slowest, largest := most(cpu), most(bytes)
		text := fmt.Sprintf("%s (%s); %s", report.Duration(slowest.Get(cpu)), slowest.Name, report.Bytes(largest.Get(bytes)))
		return text, slowest.Get(cpu) <= float64(maxCPU) && largest.Get(bytes) <= maxBytes, true
	}
}

// limitRestart is a target for the slowest restart, relative to loading the state.
func limitRestart(most float64) func(*page) (string, bool, bool) {
	return func(p *page) (string, bool, bool) {
		at := func(size string) (string, bool, bool) {
			return slower(most, place{"used/summary", worstRestart, size}, place{"used/summary", loadingState, size})(p)
		}
		usual, usualMet, measured := at("usual")
		large, largeMet, _ := at("tenfold")
		return usual + "; " + large, usualMet && largeMet, measured
	}
}
