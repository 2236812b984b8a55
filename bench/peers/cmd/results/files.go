package main

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"

	"github.com/doorward/doorward/bench/measure"
	"github.com/doorward/doorward/bench/peers/files"
	"github.com/doorward/doorward/bench/report"
)

const filesTable, overVersitygw = "files", "÷ versitygw"

// fileRequest is one kind of request, which is sent count times in each round.
type fileRequest struct {
	name, method, path string
	size, count        int
}

// fileRequests has each upload before the download of its object.
var fileRequests = []fileRequest{
	{"PUT of 4 KiB", http.MethodPut, "/data/small", 4 << 10, 500},
	{"GET of 4 KiB", http.MethodGet, "/data/small", 0, 1000},
	{"PUT of 32 MiB", http.MethodPut, "/data/large", 32 << 20, 3},
	{"GET of 32 MiB", http.MethodGet, "/data/large", 0, 6},
	{"listing of 1,000 objects", http.MethodGet, "?list-type=2&prefix=many/", 0, 8},
}

// filesSection compares the CPU time of the server for shared file systems with that of stock versitygw.
func filesSection(p *page) (err error) {
	versitygw, err := p.versitygw()
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "doorward-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	shared, err := files.StartShared(p.ctx, p.doorward+"-s3", filepath.Join(dir, "shared"), "--no-sync") // versitygw never syncs
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, shared.Kill()) }()
	stock, err := files.StartVersitygw(p.ctx, versitygw, filepath.Join(dir, "stock"))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, stock.Kill()) }()
	if err := p.putListedObjects(shared, stock); err != nil {
		return err
	}
	rounds := 9
	if p.short {
		rounds = 3
	}
	table := p.figures.Add(filesTable, "rounds", rounds)
	for _, r := range fileRequests {
		costs, err := p.measureFileRequest(r, rounds, shared, stock)
		if err != nil {
			return err
		}
		table.Row(r.name, append([]report.Figure{formatCost("doorward-s3", costs[0]), formatCost("versitygw", costs[1])}, formatRatio(overVersitygw, costs[0].Over(costs[1]))...)...)
	}
	return p.measureFileMemory(shared)
}

// putListedObjects stores the objects for the listing of [fileRequests].
func (p *page) putListedObjects(servers ...*files.Server) error {
	for _, s := range servers {
		for n := range 1000 {
			path := fmt.Sprint("/many/", n)
			if err := s.Send(p.ctx, 0, http.MethodPut, path, []byte(path)); err != nil {
				return err
			}
		}
	}
	return nil
}

// measureFileRequest returns each server's CPU time per request. The first round warms up.
func (p *page) measureFileRequest(r fileRequest, rounds int, servers ...*files.Server) ([]measure.Cost, error) {
	costs, body := make([]measure.Cost, len(servers)), make([]byte, r.size)
	for round := range 1 + rounds {
		for i, s := range servers {
			before, err := s.ReadCPUTime()
			for n := 0; n < r.count && err == nil; n++ {
				err = s.Send(p.ctx, 0, r.method, r.path, body)
			}
			after, failed := s.ReadCPUTime()
			if err := errors.Join(err, failed); err != nil {
				return nil, err
			}
			if round > 0 {
				costs[i].Rounds = append(costs[i].Rounds, float64(after-before)/float64(r.count))
				costs[i].Nanoseconds = measure.Median(costs[i].Rounds)
			}
		}
	}
	return costs, nil
}

// measureFileMemory reports the peak memory after the comparison, after a larger object, and after many users.
func (p *page) measureFileMemory(s *files.Server) error {
	size, users := 512<<20, 5000
	if p.short {
		size, users = 64<<20, 100
	}
	table := p.figures.Add(filesTable + "/memory")
	record := func(name string, err error) error {
		usage, failed := s.Usage()
		table.Row(name, report.Figure{Name: "peak memory", Unit: report.ByteCount, Value: float64(usage.Peak)})
		return errors.Join(err, failed)
	}
	err := errors.Join(record("after the requests above", nil), record(fmt.Sprintf("after a PUT and a GET of %d MiB", size>>20),
		cmp.Or(s.Send(p.ctx, 0, http.MethodPut, "/data/huge", make([]byte, size)), s.Send(p.ctx, 0, http.MethodGet, "/data/huge", nil))))
	for user := 0; user < users && err == nil; user++ {
		err = s.Send(p.ctx, user, http.MethodGet, "/data/small", nil)
	}
	return record(fmt.Sprintf("after requests of %d users", users), err)
}
