package main

import (
	"fmt"
	"math"
	"net/http"

	"github.com/doorward/doorward/bench"
	"github.com/doorward/doorward/bench/peers/front"
	"github.com/doorward/doorward/bench/report"
)

// transfer is a method of reading and writing large objects.
type transfer struct {
	name    string
	workers int
	door    func(site *front.Site, way front.Route, method string, size, workers int) (bench.Door, error)
}

// transfers measures large objects on versitygw, through every route.
func (p *page) transfers() error {
	versitygw, err := p.versitygw()
	if err != nil {
		return err
	}
	table := p.figures.Add("front/large", "size", report.Bytes(front.Largest), "rounds", forLarge.turns)
	return p.withSite(versitygw, func(site *front.Site) error {
		for _, how := range []transfer{{"a file", 1, (*front.Site).Copy}, {"two streams", 2, (*front.Site).NewClient}} {
			for _, method := range []string{http.MethodPut, http.MethodGet} { // PUT first, so that GET finds the objects
				if err := p.transfer(site, table, how, method); err != nil {
					return err
				}
			}
		}
		return nil
	})
}

func (p *page) transfer(site *front.Site, table *report.Table, how transfer, method string) error {
	medians, err := p.measureRounds(site, forLarge, how.workers, func(way front.Route) (bench.Door, error) {
		return how.door(site, way, method, front.Largest, how.workers)
	})
	for i, r := range medians {
		gib := float64(r.Done) * front.Largest / (1 << 30)
		table.Row(fmt.Sprintf("%s %s, %s", method, how.name, site.Routes[i].Name),
			report.Figure{Name: "MiB/s", Unit: report.Count, Value: math.Round(r.PerSecond() * front.Largest / (1 << 20))},
			report.Figure{Name: "÷ direct", Unit: report.Ratio, Value: r.PerSecond() / medians[0].PerSecond()},
			report.Figure{Name: "server CPU per GiB", Unit: report.Nanoseconds, Value: float64(r.server) / gib},
			report.Figure{Name: "proxy CPU per GiB", Unit: report.Nanoseconds, Value: float64(r.proxy) / gib})
	}
	return err
}
