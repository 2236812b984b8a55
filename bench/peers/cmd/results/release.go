package main

import (
	"fmt"
	"path/filepath"

	"github.com/doorward/doorward/bench/peers/front"
)

// release is the folder into which `make latest-release` builds, and releaseName its version.
const release, releaseName = "89ab8c4f", "0.23"

func (p *page) findRelease() string { return filepath.Join(p.programs, release, "doorward") }

// releaseGatewaySection compares the gateway's CPU time with that of the last release.
func releaseGatewaySection(p *page) error {
	return withDataPath(p.ctx, p.doorward, func(ours *front.DataPath) error {
		return withDataPath(p.ctx, p.findRelease(), func(released *front.DataPath) error { return p.compareGateways(ours, released) })
	})
}

func (p *page) compareGateways(ours, released *front.DataPath) error {
	const rounds = 21
	table := p.figures.Add("release-gateway", "rounds", rounds)
	addRow := func(name string, pair []series) {
		pair[0].name, pair[1].name = "Doorward", releaseName
		table.Row(name, cpuMetric.compare(pair...)...)
	}
	pair, err := p.measureTraffic(ours, plainUpload, rounds, ours.Routes[0], released.Routes[0])
	if err != nil {
		return err
	}
	addRow(plainUpload.name, pair)
	a, err := ours.StartLoggingGateways(p.ctx)
	if err != nil {
		return err
	}
	b, err := released.StartLoggingGateways(p.ctx)
	if err != nil {
		return err
	}
	for _, t := range smallTraffics {
		all, err := p.measureTraffic(ours, t, rounds, a[0], b[0], a[1], b[1])
		if err != nil {
			return err
		}
		addRow(t.name, all[:2])
		addRow(t.name+withSidecar, all[2:])
	}
	return nil
}

// releaseChangeSection compares writes to three nodes with the last release.
func releaseChangeSection(p *page) error {
	return p.withCluster(p.doorward, func(ours *cluster) error {
		return p.withCluster(p.findRelease(), func(released *cluster) error { return p.compareReleasedWrites(ours, released) })
	})
}

func (p *page) compareReleasedWrites(ours, released *cluster) error {
	costs, others := p.figures.Add("release-changes"), p.figures.Add("release-changes/rates")
	// The first two doors do not follow an election, which many writers can cause.
	for _, w := range []write{{atFollower, 1}, {putUserPolicy, 128}, {assumeRole, 128}, {assumeWithPolicy, 128}, {assumeWithPolicy, maxWriters}} {
		rounds := 5
		if w.call == assumeWithPolicy {
			rounds = 7
		}
		all, err := p.runRounds(rounds, p.writeTo("Doorward", ours, w), p.writeTo(releaseName, released, w))
		if err != nil {
			return fmt.Errorf("%s: %w", w, err)
		}
		costs.Row(w.String(), cpuMetric.compare(all...)...)
		w.addRow(others, all)
	}
	return nil
}
