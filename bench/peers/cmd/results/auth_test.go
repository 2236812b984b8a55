package main

import (
	"testing"

	"github.com/doorward/doorward/bench/report"
)

// TestManyConnectionsAreHeldAgainstABareHandler has both lose a part of their best rate.
func TestManyConnectionsAreHeldAgainstABareHandler(t *testing.T) {
	target := concurrencyTarget(0.9, concurrencyRows{"auth", auth, authCrowded}, concurrencyRows{"auth", bareHandler, bareCrowded})
	for name, row := range map[string]struct {
		bare, ours float64 // with 1,000 connections, of 100 with 32
		text       string
		met        bool
	}{
		"both lose as much":      {80, 80, "0.80 of its best rate; the bare handler 0.80", true},
		"ours loses little more": {80, 73, "0.73 of its best rate; the bare handler 0.80", true},
		"ours loses much more":   {80, 70, "0.70 of its best rate; the bare handler 0.80", false},
		"ours alone loses":       {100, 85, "0.85 of its best rate; the bare handler 1.00", false},
	} {
		p := &page{figures: report.New(report.NewRun(""))}
		if _, _, ok := target(p); ok {
			t.Errorf("%s: measured before it is", name)
		}
		table := p.figures.Add("auth")
		for row, rate := range map[string]float64{bareHandler: 100, auth: 100, bareCrowded: row.bare, authCrowded: row.ours} {
			table.Row(row, report.Figure{Name: "rate", Unit: report.PerSecond, Value: rate})
		}
		if text, met, ok := target(p); text != row.text || met != row.met || !ok {
			t.Errorf("%s: %q, %v, %v", name, text, met, ok)
		}
	}
}
