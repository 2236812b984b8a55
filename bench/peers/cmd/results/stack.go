package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/doorward/doorward/bench/measure"
	"github.com/doorward/doorward/bench/peers/files"
	"github.com/doorward/doorward/bench/report"
)

// The services of the section.
const (
	builtInStack   = "built-in"
	sharedStack    = "shared"
	versitygwStack = "versitygw"
	unsynced       = ", --no-sync"
)

var stackModes = []string{builtInStack, sharedStack}

func stackTable(clients int) string { return fmt.Sprint("stack/", clients) }

// versionedSuffix names the table of the versioned requests, which has no columns for the shared mode.
const versionedSuffix = "/versioned"

func (r stackRequest) tableIn(base string) string {
	if r.isVersioned {
		return base + versionedSuffix
	}
	return base
}

// stack is a running S3 service.
type stack struct {
	name             string
	plain, versioned *files.Server // versioned is nil unless the service is measured with versioning
	hasHuge          bool
}

// serverFor returns nil if the service is not measured with a request.
func (s stack) serverFor(r stackRequest, clients int) *files.Server {
	switch {
	case r.isLarge && clients > 1, r.isPaged && !s.hasHuge:
		return nil
	case r.isVersioned:
		return s.versioned
	}
	return s.plain
}

// stackSection compares the CPU time of the gateway and the file server together with that of complete S3 servers.
func stackSection(p *page) (err error) {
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
	synced, others, err := p.startStacks(stacks)
	if err != nil {
		return err
	}
	for _, clients := range []int{1, files.MaxClients} {
		if err := p.compareStacks(stackTable(clients), clients, synced); err != nil {
			return err
		}
	}
	return p.compareStacks("stack/versitygw", 1, others)
}

// compareStacks adds the tables for Doorward's two modes and, as the third service, their peer.
func (p *page) compareStacks(name string, clients int, all []stack) error {
	rounds := 5
	if p.short {
		rounds = 1
	}
	tables := map[string]*report.Table{name: p.figures.Add(name, "clients", clients, "rounds", rounds)}
	if all[0].versioned != nil {
		tables[name+versionedSuffix] = p.figures.Add(name + versionedSuffix)
	}
	for _, r := range stackRequests {
		costs, err := p.measureStacks(r, clients, rounds, all)
		if err != nil {
			return fmt.Errorf("%s: %w", r.name, err)
		}
		var times, ratios []report.Figure
		peer := len(stackModes)
		for i, cost := range costs {
			if cost.Rounds == nil {
				continue
			}
			times = append(times, formatCost(all[i].name, cost))
			if i < peer && peer < len(all) {
				ratios = append(ratios, formatRatio(stackModes[i]+" ÷ "+all[peer].name, cost.Over(costs[peer]))[0])
			}
		}
		if times != nil {
			tables[r.tableIn(name)].Row(r.name, append(times, ratios...)...)
		}
	}
	return nil
}

// measureStacks alternates between the services. The first round warms up.
func (p *page) measureStacks(r stackRequest, clients, rounds int, all []stack) ([]measure.Cost, error) {
	costs := make([]measure.Cost, len(all))
	r.Body = make([]byte, r.size)
	for round := range 1 + rounds {
		for i, s := range all {
			server := s.serverFor(r, clients)
			if server == nil {
				continue
			}
			cost, err := r.measureRound(p.ctx, server, clients)
			if err != nil {
				return nil, fmt.Errorf("%s: %w", s.name, err)
			}
			if round > 0 {
				costs[i].Rounds = append(costs[i].Rounds, cost)
				costs[i].Nanoseconds = measure.Median(costs[i].Rounds)
			}
		}
	}
	return costs, nil
}

// startStacks returns the services that sync, and those that do not. It omits MinIO unless that has been built.
func (p *page) startStacks(stacks *files.Stacks) (synced, others []stack, failed error) {
	versitygw, failed := p.versitygw()
	start := func(group *[]stack, name string, run func() (*files.Server, error)) {
		if failed != nil {
			return
		}
		s, err := p.fillStack(name, group == &synced, run)
		if err != nil {
			failed = fmt.Errorf("%s: %w", name, err)
		}
		*group = append(*group, s)
	}
	start(&synced, builtInStack, func() (*files.Server, error) { return stacks.StartBuiltIn(p.ctx, p.doorward, "builtin") })
	start(&synced, sharedStack, func() (*files.Server, error) { return stacks.StartShared(p.ctx, p.doorward, "shared") })
	if minio := p.findMinIO(); minio != "" {
		start(&synced, minioServer, func() (*files.Server, error) { return stacks.StartMinIO(p.ctx, minio) })
	}
	start(&others, builtInStack+unsynced, func() (*files.Server, error) {
		return stacks.StartBuiltIn(p.ctx, p.doorward, "builtin-unsynced", "--no-sync")
	})
	start(&others, sharedStack+unsynced, func() (*files.Server, error) {
		return stacks.StartShared(p.ctx, p.doorward, "shared-unsynced", "--no-sync")
	})
	start(&others, versitygwStack, func() (*files.Server, error) { return stacks.StartVersitygw(p.ctx, versitygw) })
	return synced, others, failed
}

// findMinIO returns "" unless MinIO has been built.
func (p *page) findMinIO() string {
	program := filepath.Join(filepath.Dir(p.doorward), "minio")
	if _, err := os.Stat(program); err != nil {
		return ""
	}
	return program
}

// fillStack starts a service, and creates its buckets and the objects of the listings.
func (p *page) fillStack(name string, hasHuge bool, run func() (*files.Server, error)) (s stack, err error) {
	s = stack{name: name, hasHuge: hasHuge}
	s.plain, err = run()
	if err != nil {
		return s, err
	}
	if err := p.putListedObjects(s.plain); err != nil || !hasHuge {
		return s, err
	}
	if err := s.plain.LinkObjects("many", "huge", 1000*hugePages); err != nil {
		return s, err
	}
	if name != sharedStack {
		s.versioned, err = s.plain.AddVersionedBucket(p.ctx)
	}
	return s, err
}
