package main

import (
	"slices"
	"strings"

	"github.com/doorward/doorward/bench/measure"
	"github.com/doorward/doorward/bench/report"
)

// A ratio compares Doorward with a peer if its row also has figures whose names add these suffixes.
const lowerSuffix, upperSuffix = ", lower quartile", ", upper quartile"

// formatComparison returns the figures of Doorward's ratio to a peer.
func formatComparison(name string, r measure.Ratio) []report.Figure {
	return []report.Figure{
		{Name: name, Unit: report.Ratio, Value: r.Median},
		{Name: name + lowerSuffix, Unit: report.Ratio, Value: r.Low},
		{Name: name + upperSuffix, Unit: report.Ratio, Value: r.High},
	}
}

func isQuartile(f report.Figure) bool { return strings.HasSuffix(f.Name, " quartile") }

// comparison is what a ratio means for Doorward.
type comparison struct {
	advantage float64 // how many times Doorward is better
	isLevel   bool    // the quartiles include 1
}

// readComparison returns false unless the figure is a ratio to a peer. A higher ratio is better in a row that begins with a rate.
func readComparison(row report.Row, f report.Figure) (comparison, bool) {
	if !slices.ContainsFunc(row.Figures, func(other report.Figure) bool { return other.Name == f.Name+lowerSuffix }) {
		return comparison{}, false
	}
	c := comparison{advantage: 1 / f.Value, isLevel: row.Get(f.Name+lowerSuffix) <= 1 && 1 <= row.Get(f.Name+upperSuffix)}
	if row.Figures[0].Unit == report.PerSecond {
		c.advantage = f.Value
	}
	return c, true
}

// mark returns the text of a ratio in bold for a loss, or with a note if it is level.
func (c comparison) mark(text string) string {
	switch {
	case c.isLevel:
		return text + " (level)"
	case c.advantage < 1:
		return "**" + text + "**"
	}
	return text
}
