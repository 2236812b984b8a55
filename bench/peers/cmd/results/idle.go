package main

import (
	"errors"
	"os"
	"time"

	"github.com/doorward/doorward/bench/peers/files"
	"github.com/doorward/doorward/bench/report"
)

const (
	idleRow       = "Doorward"
	idleQuotasRow = "Doorward, a quota on each bucket"
	coreShare     = "% of one core"
)

// reading is the CPU time that a service has used until a time.
type reading struct {
	at   time.Time
	used time.Duration
}

// idleService is a row of the table. Doorward has a reading at the end of each scan, and MinIO one for each poll.
type idleService struct {
	name     string
	read     func() (time.Duration, error)
	site     *files.IdleSite // nil for MinIO
	readings []reading
}

// idleSection waits for whole cycles of pause and scan, because any shorter period would contain too many scans or none.
func idleSection(p *page) (err error) {
	dir, err := os.MkdirTemp("", "doorward-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	stacks, err := files.NewStacks(dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, stacks.Close()) }()
	size := files.Site{Buckets: 30, Objects: 10_000}
	if p.short {
		size = files.Site{Buckets: 3, Objects: 100}
	}
	all, err := p.startIdleServices(stacks, size)
	if err != nil {
		return err
	}
	if err := p.awaitReadings(all, 2); err != nil {
		return err
	}
	table := p.figures.Add("idle", "buckets", size.Buckets, "objects per bucket", size.Objects)
	for _, s := range all {
		first, last := s.readings[0], s.readings[len(s.readings)-1]
		if s.site == nil { // MinIO's first scan costs more than later ones
			first = s.readings[(len(s.readings)-1)/2]
		}
		period := float64(last.at.Sub(first.at))
		table.Row(s.name, report.Figure{Name: coreShare, Unit: report.Count, Value: 100 * float64(last.used-first.used) / period},
			report.Figure{Name: "period", Unit: report.Nanoseconds, Value: period})
	}
	return nil
}

// startIdleServices waits for each first scan, because competition for the CPUs would lengthen the pause after it.
func (p *page) startIdleServices(stacks *files.Stacks, size files.Site) (all []*idleService, _ error) {
	if program := p.findMinIO(); program != "" {
		server, err := stacks.StartIdleMinIO(p.ctx, program, size)
		if err != nil {
			return nil, err
		}
		all = append(all, &idleService{name: minioServer, read: server.ReadCPUTime})
	}
	for _, row := range []struct {
		name, dir string
		quota     uint64
	}{{idleRow, "unlimited", 0}, {idleQuotasRow, "limited", 1 << 40}} {
		site, err := stacks.StartIdle(p.ctx, p.doorward, row.dir, size, row.quota)
		if err != nil {
			return nil, err
		}
		all = append(all, &idleService{name: row.name, read: site.ReadCPUTime, site: site})
		if err := p.awaitReadings(all, 1); err != nil {
			return nil, err
		}
	}
	return all, nil
}

func (p *page) awaitReadings(all []*idleService, count int) error {
	for isWaiting := true; isWaiting; {
		select {
		case <-time.After(5 * time.Second):
		case <-p.ctx.Done():
			return p.ctx.Err()
		}
		isWaiting = false
		for _, s := range all {
			if err := p.takeReading(s); err != nil {
				return err
			}
			isWaiting = isWaiting || len(s.readings) < count
		}
	}
	return nil
}

func (p *page) takeReading(s *idleService) error {
	if s.site != nil {
		since := p.figures.Run.Started
		if len(s.readings) > 0 {
			since = s.readings[len(s.readings)-1].at
		}
		if isScanned, err := s.site.IsScannedSince(p.ctx, since); err != nil || !isScanned {
			return err
		}
		p.say("idle: %s: scan %d is complete", s.name, len(s.readings)+1)
	}
	used, err := s.read()
	s.readings = append(s.readings, reading{time.Now(), used})
	return err
}
