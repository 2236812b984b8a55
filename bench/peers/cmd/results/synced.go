package main

import (
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/doorward/doorward/bench/load"
	"github.com/doorward/doorward/bench/peers/files"
)

// syncedSection compares the file server with MinIO, each with syncing on.
func syncedSection(p *page) error {
	const rounds = 7
	return p.withServices([]starter{
		{name: builtInStack, start: func(s *files.Stacks) (*files.Server, error) {
			return s.StartPlainBuiltIn(p.ctx, p.doorward, builtInStack)
		}},
		{name: sharedStack, start: func(s *files.Stacks) (*files.Server, error) {
			return s.StartPlainShared(p.ctx, p.doorward, sharedStack)
		}},
		p.startPeer(minioServer, contents{}, (*files.Stacks).StartPlainMinIO),
	}, func(services []service) error {
		all, err := p.runRounds(rounds, p.uploadTo(services[0]), p.uploadTo(services[1]), p.uploadTo(services[2]))
		if err != nil {
			return err
		}
		table := p.figures.Add("synced", "rounds", rounds, "uploads per round", syncedUploads)
		addRow := func(name string, m metric) {
			table.Row(name, slices.Concat(m.listMedians(all...), m.divide(builtInStack+" ÷ MinIO", all[0], all[2]), m.divide(sharedStack+" ÷ MinIO", all[1], all[2]))...)
		}
		addRow("rate", rateMetric)
		addRow("CPU time", cpuMetric)
		return nil
	})
}

const syncedUploads = 60 * files.MaxClients

// uploadTo gives each client a folder of its own.
func (p *page) uploadTo(s service) product {
	body := make([]byte, 4<<10)
	return product{s.name, func() (sample, error) {
		round := time.Now().UnixNano()
		return p.measureLoad(s.plain.ReadCPUTime, load.Plan{Workers: files.MaxClients, Calls: syncedUploads, For: time.Minute}, func(client int, n uint64) error {
			return s.plain.Send(p.ctx, 0, http.MethodPut, fmt.Sprintf("/%d/%d-%d", client, round, n), body)
		})
	}}
}
