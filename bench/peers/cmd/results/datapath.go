package main

import (
	"cmp"
	"context"
	"slices"

	"github.com/doorward/doorward/bench/peers/front"
	"github.com/doorward/doorward/bench/report"
)

const proxyRounds = 7

// overFloor is the ratio to the cheapest proxy that only forwards.
const overFloor = "÷ floor"

var plainUpload = traffic{name: "plain PUT of 64 MiB with a CRC32 trailer, per GiB", upload: front.EncodeTrailer, size: front.Largest, clients: 2}

var traffics = []traffic{
	{name: "TLS GET of 64 MiB, per GiB", tls: true, size: front.Largest, clients: 2},
	{name: "TLS PUT of 64 MiB, unsigned, per GiB", tls: true, upload: front.EncodeUnsigned, size: front.Largest, clients: 2},
	{name: "TLS PUT of 64 MiB with SHA-256, per GiB", tls: true, upload: front.EncodeSHA256, size: front.Largest, clients: 2},
	{name: "TLS PUT of 64 MiB with a CRC32 trailer, per GiB", tls: true, upload: front.EncodeTrailer, size: front.Largest, clients: 2},
	{name: "TLS GET of 1 MiB, per request", tls: true, size: 1 << 20, clients: 4},
	{name: "plain GET of 64 MiB, per GiB", size: front.Largest, clients: 2},
	plainUpload,
	{name: "plain GET of 4 KiB, per request", size: 4 << 10, clients: 16},
}

// dataPathSection compares the gateway's CPU time with that of other proxies.
func dataPathSection(p *page) error {
	return withDataPath(p.ctx, p.doorward, func(path *front.DataPath) error {
		if err := path.StartPeers(p.ctx); err != nil {
			return err
		}
		if err := p.compareProxies("datapath", path, traffics); err != nil {
			return err
		}
		return p.measureLimit(path)
	})
}

// compareProxies adds a table for the routes of [front.DataPath.StartPeers].
func (p *page) compareProxies(name string, path *front.DataPath, traffics []traffic) error {
	table := p.figures.Add(name, "rounds", proxyRounds)
	for _, t := range traffics {
		routes := path.Routes
		if t.tls {
			routes = path.TLSRoutes
		}
		all, err := p.measureTraffic(path, t, proxyRounds, routes...)
		if err != nil {
			return err
		}
		gateway, signing := all[0], findCheapest(all, front.SigningNginx)
		table.Row(t.name, slices.Concat(
			cpuMetric.listMedians(gateway, signing, findCheapest(all, front.HAProxy), findCheapest(all, front.Nginx)),
			cpuMetric.divide("÷ "+signing.name, gateway, signing),
			cpuMetric.divide(overFloor, gateway, findCheapest(all, front.HAProxy, front.Nginx)))...)
	}
	return nil
}

// findCheapest returns the product with the least CPU time among those with one of the names.
func findCheapest(all []series, names ...string) series {
	named := slices.DeleteFunc(slices.Clone(all), func(s series) bool { return !slices.Contains(names, s.name) })
	return slices.MinFunc(named, func(a, b series) int {
		return cmp.Compare(cpuMetric.extract(a).Nanoseconds, cpuMetric.extract(b).Nanoseconds)
	})
}

// measureLimit compares a limited download, which is never spliced, with an unlimited one that is copied too.
func (p *page) measureLimit(path *front.DataPath) error {
	ctx, cancel := context.WithCancel(p.ctx)
	defer cancel()
	if err := path.OccupyPipes(ctx); err != nil {
		return err
	}
	t := traffic{name: "plain GET of 64 MiB with a limit that is not reached, per GiB", size: front.Largest, clients: 2}
	all, err := p.measureTraffic(path, t, proxyRounds, path.Limited, path.Routes[0])
	if err != nil {
		return err
	}
	all[0].name, all[1].name = front.Gateway, "copying without a limit"
	ratio := report.Figure{Name: "÷ copying", Unit: report.Ratio, Value: cpuMetric.extract(all[0]).Over(cpuMetric.extract(all[1])).Median}
	p.figures.Add("datapath/limit", "rounds", proxyRounds).Row(t.name, append(cpuMetric.listMedians(all...), ratio)...)
	return nil
}
