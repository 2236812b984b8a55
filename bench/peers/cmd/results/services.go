package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"

	"github.com/doorward/doorward/bench/peers/files"
)

// The names of S3 services.
const (
	builtInStack    = "built-in"
	sharedStack     = "shared"
	oneProcess      = "one process"
	minioServer     = "MinIO"
	versitygwServer = "versitygw"
)

// shortDivisor reduces the requests and the objects of a dry run.
const shortDivisor = 50

// contents is what a service has in addition to a folder of 1,000 objects.
type contents struct{ hasVersions, hasHugeFolder bool }

// service is a running S3 service.
type service struct {
	name             string
	plain, versioned *files.Server // versioned is nil unless the service is measured with versioning
}

// starter describes a service.
type starter struct {
	name string
	contents
	start func(*files.Stacks) (*files.Server, error)
}

// startPeer describes a service of the program that has its name in lower case.
func (p *page) startPeer(name string, c contents, start func(*files.Stacks, context.Context, string) (*files.Server, error)) starter {
	return starter{name, c, func(s *files.Stacks) (*files.Server, error) {
		path, err := p.findProgram(strings.ToLower(name))
		if err != nil {
			return nil, err
		}
		return start(s, p.ctx, path)
	}}
}

// withStacks stops the servers of use, and unmounts their file systems.
func withStacks(use func(*files.Stacks) error) (err error) {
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
	return use(stacks)
}

// withServices runs services during use, each on a new file system.
func (p *page) withServices(starters []starter, use func([]service) error) error {
	return withStacks(func(stacks *files.Stacks) error {
		var all []service
		for _, s := range starters {
			running, err := p.startService(stacks, s)
			if err != nil {
				return fmt.Errorf("%s: %w", s.name, err)
			}
			all = append(all, running)
		}
		return use(all)
	})
}

func (p *page) startService(stacks *files.Stacks, from starter) (s service, err error) {
	s.name = from.name
	if s.plain, err = from.start(stacks); err != nil {
		return s, err
	}
	upload := stackRequest{Request: files.Request{Method: http.MethodPut, Path: "/many/", Body: []byte("listed")}, count: 1000, isNumbered: true}
	if err := upload.sendAll(p.ctx, s.plain, files.MaxClients); err != nil {
		return s, err
	}
	if from.hasHugeFolder {
		objects := 1000 * hugePages
		if p.short {
			objects /= shortDivisor
		}
		if err := s.plain.LinkObjects("many", "huge", objects); err != nil {
			return s, err
		}
	}
	if from.hasVersions {
		if s.versioned, err = s.plain.AddVersionedBucket(p.ctx); err != nil {
			return s, err
		}
	}
	return s, nil
}

// compareServices adds a table with the CPU time of each service, and with the ratios to the last one. Large requests have one client.
func (p *page) compareServices(name string, requests []stackRequest, clients int, services []service) error {
	const rounds = 7
	table := p.figures.Add(name, "clients", clients, "rounds", rounds)
	for _, r := range requests {
		products := p.listProducts(r, clients, services)
		if len(products) == 0 {
			continue
		}
		all, err := p.runRounds(rounds, products...)
		if err != nil {
			return fmt.Errorf("%s: %w", r.name, err)
		}
		figures, peer := cpuMetric.listMedians(all...), all[len(all)-1]
		for _, ours := range all[:len(all)-1] {
			column := "÷ " + peer.name
			if len(services) > 2 {
				column = ours.name + " " + column
			}
			figures = append(figures, cpuMetric.divide(column, ours, peer)...)
		}
		table.Row(r.name, figures...)
	}
	return nil
}

// listProducts omits the services without versioning for a versioned request.
func (p *page) listProducts(r stackRequest, clients int, services []service) (products []product) {
	r.Body = make([]byte, r.size)
	if p.short {
		r.count = max(1, r.count/shortDivisor)
	}
	if r.isLarge {
		clients = 1
	}
	for _, s := range services {
		server := s.plain
		if r.isVersioned {
			server = s.versioned
		}
		if server != nil {
			products = append(products, product{s.name, func() (sample, error) { return r.measureRound(p.ctx, server, clients) }})
		}
	}
	return products
}
