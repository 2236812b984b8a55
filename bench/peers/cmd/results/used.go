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

// costliestRows is the number of pages and of commands that are shown for each column.
const costliestRows = 5

// usedSection measures every console page and list command in a store that is in use, at two sizes.
func usedSection(p *page) error {
	p.WriteString(`## A store that is in use

The usual size has 5,000 users with an access key and three groups each, 500 groups, 2,000 buckets (a quarter with a policy, a tenth with a quota), 50 accounts,
26 days of usage and 100,000 changes. The tenfold size has ten times the identities and buckets. Chromium opens every console page and tab three times, and each
list command runs once and reads its whole list. CPU times are the node's, to 10 ms; bytes are the API's responses. The tables show the costliest rows.

`)
	sizes := [2]used.Size{used.Usual, used.Tenfold}
	if p.short {
		sizes = [2]used.Size{used.Tiny, used.Tiny}
	}
	var results [2]*used.Result
	var failed error
	for i, size := range sizes {
		result, err := used.Measure(p.ctx, p.doorward, size, p.say)
		if failed = errors.Join(failed, err); result == nil {
			return failed
		}
		results[i] = result
	}
	usual, large := results[0], results[1]
	p.costTable("used/pages", usual.Pages, large.Pages)
	p.costTable("used/commands", usual.Commands, large.Commands)
	sizing := p.figures.Add("used/sizing")
	row := func(name string, unit report.Unit, of func(*used.Result) uint64) {
		sizing.Row(name, report.Figure{Name: "usual", Unit: unit, Value: float64(of(usual))}, report.Figure{Name: "tenfold", Unit: unit, Value: float64(of(large))})
	}
	row("node memory, after traffic, pages and commands", report.ByteCount, func(r *used.Result) uint64 { return r.Node.Resident })
	row("node memory, peak since its restart", report.ByteCount, func(r *used.Result) uint64 { return r.Node.Peak })
	row("node memory, peak of the import, its undo and the changes", report.ByteCount, func(r *used.Result) uint64 { return r.Building.Peak })
	row("node disk", report.ByteCount, func(r *used.Result) uint64 { return uint64(r.Disk) })
	row("node restart", report.Nanoseconds, func(r *used.Result) uint64 { return uint64(r.Restart) })
	row("sidecar memory, peak after a request of every user", report.ByteCount, func(r *used.Result) uint64 { return r.Sidecar.Peak })
	p.table("used/sizing")
	return failed
}

// costTable writes the rows that are among the costliest in any column.
func (p *page) costTable(name string, usual, large []used.Cost) {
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
	p.table(name)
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
