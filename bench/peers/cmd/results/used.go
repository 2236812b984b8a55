package main

import (
	"errors"
	"time"

	"github.com/doorward/doorward/bench/peers/used"
	"github.com/doorward/doorward/bench/report"
)

// The rows of the table used/summary. docs/figures_test.go copies worstRestart, and the table used/sizing, into the manual.
const (
	slowestPage  = "slowest console page, node CPU time"
	firstHome    = "sign-in and Home after a restart, node CPU time"
	loadingState = "restart just after a snapshot"
	worstRestart = "restart just before a snapshot"
)

// usedSection measures every console page and list command in a store that is in use, at two sizes.
func usedSection(p *page) error {
	versitygw, failed := p.findProgram("versitygw")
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
