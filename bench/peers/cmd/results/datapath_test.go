package main

import (
	"strings"
	"testing"

	"github.com/doorward/doorward/bench/measure"
	"github.com/doorward/doorward/bench/peers/front"
	"github.com/doorward/doorward/bench/report"
)

func TestGatewayIsComparedWithTheCheapestPeer(t *testing.T) {
	ways := []front.Route{{Name: front.Gateway}, {Name: front.HAProxy}, {Name: front.HAProxy}, {Name: front.Nginx}}
	for want, times := range map[string][]float64{
		"1.20 | met":        {120, 100, 200, 300},
		"1.50 | **missed**": {120, 200, 80, 300},
		"2.00 | **missed**": {120, 200, 100, 60},
	} {
		var costs []measure.Cost
		for _, time := range times {
			costs = append(costs, measure.Cost{Rounds: []float64{time}, Nanoseconds: time})
		}
		p := &page{figures: report.New(report.NewRun(""))}
		p.figures.Add(peersTable).Row(plainGet, compareWithPeers(ways, costs)...)
		if row := plainGet + " | ≤ 1.3× the best peer's CPU time | " + want; !strings.Contains(p.targets(), row) {
			t.Errorf("with times %v, the targets lack %q", times, row)
		}
	}
}
