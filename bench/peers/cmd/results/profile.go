package main

import (
	"bytes"
	"cmp"
	"runtime/pprof"
	"slices"
	"strings"
	"time"

	"github.com/google/pprof/profile"

	"github.com/doorward/doorward/bench/measure"
	"github.com/doorward/doorward/bench/report"
)

// The length of a profile, and how many of its functions are shown.
const (
	profileTime  = 2 * time.Second
	profileLines = 12
)

// profile adds the functions in which a work spends the most time.
func (p *page) profile(work measure.Work) error {
	var raw bytes.Buffer
	if err := pprof.StartCPUProfile(&raw); err != nil {
		return err
	}
	for began := time.Now(); time.Since(began) < profileTime; {
		work.Do(1000)
	}
	pprof.StopCPUProfile()
	made, err := profile.Parse(&raw)
	if err != nil {
		return err
	}
	flat, total := map[string]int64{}, int64(0)
	for _, s := range made.Sample {
		if len(s.Location) == 0 || len(s.Location[0].Line) == 0 {
			continue
		}
		// Inlined functions count as themselves: the first line is the innermost.
		flat[s.Location[0].Line[0].Function.Name] += s.Value[1]
		total += s.Value[1]
	}
	functions := make([]string, 0, len(flat))
	for name := range flat {
		functions = append(functions, name)
	}
	slices.SortFunc(functions, func(a, b string) int { return cmp.Or(cmp.Compare(flat[b], flat[a]), strings.Compare(a, b)) })
	table := p.figures.Add("requests/profile", "seconds", profileTime.Seconds())
	for _, name := range functions[:min(profileLines, len(functions))] {
		table.Row("`"+strings.TrimPrefix(name, "github.com/doorward/doorward/")+"`",
			report.Figure{Name: "% of CPU time", Unit: report.Count, Value: 100 * float64(flat[name]) / float64(max(total, 1))})
	}
	return nil
}
