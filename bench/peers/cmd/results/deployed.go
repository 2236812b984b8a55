package main

import (
	"slices"

	"github.com/doorward/doorward/bench/peers/front"
)

// withSidecar ends the name of a row whose gateway queries a separate sidecar.
const withSidecar = ", separate sidecar"

// overMinimal is the ratio to the floor for net/http.
const overMinimal = "÷ minimal"

var smallTraffics = []traffic{
	{name: "logged TLS GET of 4 KiB", tls: true, size: 4 << 10, clients: 16, isLogged: true},
	{name: "logged TLS PUT of 4 KiB with a CRC32 trailer", tls: true, upload: front.EncodeTrailer, size: 4 << 10, clients: 16, isLogged: true},
}

var secureTraffics = []traffic{
	{name: "TLS GET of 64 MiB from an HTTPS server, per GiB", tls: true, size: front.Largest, clients: 2},
	{name: "TLS GET of 4 KiB from an HTTPS server", tls: true, size: 4 << 10, clients: 16},
}

// deployedSection measures the gateway with the features that sites turn on.
func deployedSection(p *page) error {
	return withDataPath(p.ctx, p.doorward, func(path *front.DataPath) error {
		if err := p.compareLoggingProxies(path); err != nil {
			return err
		}
		if err := path.UseSecureServer(p.ctx); err != nil {
			return err
		}
		return p.compareProxies("deployed/https", path, secureTraffics)
	})
}

func (p *page) compareLoggingProxies(path *front.DataPath) error {
	const rounds = 15
	versitygw, err := p.findProgram("versitygw")
	if err != nil {
		return err
	}
	gateways, err := path.StartLoggingGateways(p.ctx)
	if err != nil {
		return err
	}
	peers, err := path.StartLoggingPeers(p.ctx, versitygw)
	if err != nil {
		return err
	}
	table := p.figures.Add("deployed", "rounds", rounds)
	for _, t := range smallTraffics {
		all, err := p.measureTraffic(path, t, rounds, slices.Concat(gateways, peers)...)
		if err != nil {
			return err
		}
		others := all[len(gateways):]
		for i, suffix := range []string{"", withSidecar} {
			table.Row(t.name+suffix, slices.Concat(
				cpuMetric.listMedians(all[i]), cpuMetric.listMedians(others...),
				cpuMetric.divide("÷ "+front.SigningNginx, all[i], findCheapest(others, front.SigningNginx)),
				cpuMetric.divide("÷ "+front.Versitygw, all[i], findCheapest(others, front.Versitygw)),
				cpuMetric.divide(overMinimal, all[i], findCheapest(others, front.Minimal)),
				cpuMetric.divide(overFloor, all[i], findCheapest(others, front.Nginx)))...)
		}
	}
	return nil
}
