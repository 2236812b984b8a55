package main

import (
	"github.com/doorward/doorward/bench/peers/front"
	"github.com/doorward/doorward/bench/report"
)

// The tables, rows and columns of the section.
const (
	smallTable, secureTable = "deployed", "deployed/https"

	smallGet  = "GET of 4 KiB, with TLS and the access log"
	smallPut  = "PUT of 4 KiB with a CRC32 trailer, with TLS and the access log"
	secureGet = "TLS GET of 64 MiB from an HTTPS server, per GiB"

	smallSecureGet = "TLS GET of 4 KiB from an HTTPS server"

	overMinimal = "÷ minimal"
)

var smallTraffics = []traffic{{smallGet, true, nil, 4 << 10, 16}, {smallPut, true, front.EncodeTrailer, 4 << 10, 16}}

var secureTraffics = []traffic{{secureGet, true, nil, front.Largest, 2}, {smallSecureGet, true, nil, 4 << 10, 16}}

// deployedSection measures the gateway with the features that sites turn on.
func deployedSection(p *page) error { return p.withDataPath(21, p.measureDeployed) }

func (p *page) measureDeployed(path *front.DataPath, s schedule) error {
	routes, err := path.StartLogging(p.ctx)
	if err != nil {
		return err
	}
	table := p.figures.Add(smallTable, "rounds", s.turns)
	for _, t := range smallTraffics {
		costs, err := t.measureCosts(p.ctx, path, s, routes)
		if err != nil {
			return err
		}
		var figures []report.Figure
		for i, route := range routes {
			figures = append(figures, formatCost(route.Name, costs[i]))
		}
		table.Row(t.name, append(figures, formatRatio(overMinimal, costs[0].Over(costs[2]))...)...)
	}
	if routes, err = path.StartSecureServer(p.ctx); err != nil {
		return err
	}
	s.turns = min(s.turns, 7)
	table = p.figures.Add(secureTable, "rounds", s.turns)
	for _, t := range secureTraffics {
		costs, err := t.measureCosts(p.ctx, path, s, routes)
		if err != nil {
			return err
		}
		table.Row(t.name, compareWithPeers(routes, costs)...)
	}
	return nil
}
