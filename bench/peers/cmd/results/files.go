package main

import (
	"errors"
	"fmt"
	"net/http"

	"github.com/doorward/doorward/bench/peers/files"
	"github.com/doorward/doorward/bench/report"
)

// filesSection compares the CPU time of the server for shared file systems with that of stock versitygw, which never syncs.
func filesSection(p *page) error {
	ours := starter{name: "doorward-s3", start: func(s *files.Stacks) (*files.Server, error) {
		return s.StartPlainShared(p.ctx, p.doorward, sharedStack, "--no-sync")
	}}
	return p.withServices([]starter{ours, p.startPeer(versitygwServer, contents{}, (*files.Stacks).StartLocalVersitygw)}, func(all []service) error {
		if err := p.compareServices("files", []stackRequest{smallPut, smallGet, largePut, largeGet, listing}, 1, all); err != nil {
			return err
		}
		return p.measureFileMemory(all[0].plain)
	})
}

// measureFileMemory reports the peak memory after the comparison, after a larger object, and after many users.
func (p *page) measureFileMemory(s *files.Server) error {
	size, users := 512<<20, 5000
	if p.short {
		size, users = 64<<20, 100
	}
	table := p.figures.Add("files/memory")
	record := func(name string, err error) error {
		usage, failed := s.Usage()
		table.Row(name, report.Figure{Name: "peak memory", Unit: report.ByteCount, Value: float64(usage.Peak)})
		return errors.Join(err, failed)
	}
	err := errors.Join(record("after these requests", nil), record(fmt.Sprintf("after a PUT and a GET of %d MiB", size>>20),
		errors.Join(s.Send(p.ctx, 0, http.MethodPut, "/data/huge", make([]byte, size)), s.Send(p.ctx, 0, http.MethodGet, "/data/huge", nil))))
	for user := 0; user < users && err == nil; user++ {
		err = s.Send(p.ctx, user, http.MethodGet, "/data/small0", nil)
	}
	return record(fmt.Sprintf("after requests of %d users", users), err)
}
