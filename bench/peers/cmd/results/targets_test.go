package main

import (
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/bench/report"
)

// TestAMissedTargetSaysByHowMuchAndWhy, and one that is met says nothing.
func TestAMissedTargetSaysByHowMuchAndWhy(t *testing.T) {
	for path := range reasons {
		if !slices.ContainsFunc(targets, func(t target) bool { return t.path == path }) {
			t.Errorf("there is a reason for %q, which is no target", path)
		}
	}
	const path = "restore, 1,000,000 keys"
	for took, want := range map[float64]string{5e9: "", 6e9: "- **" + path + "**: 6 s instead of ≤ 5 s. " + reasons[path]} {
		p := &page{figures: report.New(report.NewRun(""))}
		p.figures.Add("scale/store").Row("1000000 keys", report.Figure{Name: "store, restore", Unit: report.Nanoseconds, Value: took})
		if _, why, _ := strings.Cut(p.targets(), "### Why targets are missed"); strings.TrimSpace(why) != want {
			t.Errorf("at %v: %q, want %q", took, why, want)
		}
	}
}
