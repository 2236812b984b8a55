package main

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/doorward/doorward/bench/measure"
	"github.com/doorward/doorward/bench/peers/files"
	"github.com/doorward/doorward/bench/report"
	"github.com/doorward/doorward/internal/freeport"
)

const (
	syncedTable    = "synced"
	syncedCPUTable = "synced/cpu"
	overMinIO      = "÷ MinIO"
	sharedMode     = "doorward-s3, shared"
	privateMode    = "doorward-s3, private"
	minioServer    = "MinIO"
)

// syncedServer is a server with the uploads per second and the CPU time per upload of each round.
type syncedServer struct {
	*files.Server
	name      string
	rate, cpu measure.Cost
}

// syncedSection compares the file server with MinIO, each with syncing on.
func syncedSection(p *page) (err error) {
	dir, err := os.MkdirTemp("", "doorward-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	servers, err := p.startSyncedServers(dir)
	for _, s := range servers {
		defer func() { err = errors.Join(err, s.Kill()) }()
	}
	if err != nil {
		return err
	}
	rounds, count := 9, 60
	if p.short {
		rounds, count = 3, 5
	}
	for round := range 1 + rounds { // the first round warms up
		for _, s := range servers {
			if err := p.measureSyncedRound(s, round, count); err != nil {
				return err
			}
		}
	}
	rates := p.figures.Add(syncedTable, "rounds", rounds, "uploads per round", count*files.MaxClients)
	costs := p.figures.Add(syncedCPUTable)
	peer := servers[len(servers)-1]
	for _, s := range servers {
		rate := []report.Figure{{Name: "rate", Unit: report.PerSecond, Value: measure.Median(s.rate.Rounds)}}
		cost := []report.Figure{{Name: "CPU time", Unit: report.Nanoseconds, Value: measure.Median(s.cpu.Rounds)}}
		if peer.name == minioServer && s != peer {
			rate = append(rate, formatRatio(overMinIO, s.rate.Over(peer.rate))...)
			cost = append(cost, formatRatio(overMinIO, s.cpu.Over(peer.cpu))...)
		}
		rates.Row(s.name, rate...)
		costs.Row(s.name, cost...)
	}
	return nil
}

// startSyncedServers returns the servers that have started, also with an error. MinIO is the last, if it has been built.
func (p *page) startSyncedServers(dir string) (servers []*syncedServer, _ error) {
	minio := filepath.Join(filepath.Dir(p.doorward), "minio")
	names := []string{sharedMode, privateMode}
	if _, err := os.Stat(minio); err == nil {
		names = append(names, minioServer)
	}
	for i, name := range names {
		address, err := freeport.Address()
		if err != nil {
			return servers, err
		}
		s, data := &syncedServer{name: name}, filepath.Join(dir, fmt.Sprint(i))
		switch name {
		case sharedMode:
			s.Server, err = files.StartShared(p.ctx, p.doorward+"-s3", data)
		case privateMode:
			s.Server, err = files.StartPrivate(p.ctx, p.doorward+"-s3", data, address)
		case minioServer:
			s.Server, err = files.StartMinIO(p.ctx, minio, data, address)
		}
		if err != nil {
			return servers, fmt.Errorf("%s: %w", name, err)
		}
		servers = append(servers, s)
	}
	return servers, nil
}

// measureSyncedRound has each client send count uploads. It records all rounds but round 0.
func (p *page) measureSyncedRound(s *syncedServer, round, count int) error {
	before, err := s.ReadCPUTime()
	if err != nil {
		return err
	}
	body, failures := make([]byte, 4<<10), make([]error, files.MaxClients)
	var clients sync.WaitGroup
	start := time.Now()
	for client := range files.MaxClients {
		clients.Go(func() {
			for n := 0; n < count && failures[client] == nil; n++ {
				failures[client] = s.Send(p.ctx, 0, http.MethodPut, fmt.Sprintf("/%d/%d-%d", client, round, n), body)
			}
		})
	}
	clients.Wait()
	elapsed := time.Since(start)
	after, err := s.ReadCPUTime()
	if err := errors.Join(append(failures, err)...); err != nil || round == 0 {
		return err
	}
	uploads := float64(count * files.MaxClients)
	s.rate.Rounds = append(s.rate.Rounds, uploads/elapsed.Seconds())
	s.cpu.Rounds = append(s.cpu.Rounds, float64(after-before)/uploads)
	return nil
}
