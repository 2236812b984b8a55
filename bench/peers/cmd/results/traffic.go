package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"time"

	"github.com/doorward/doorward/bench"
	"github.com/doorward/doorward/bench/load"
	"github.com/doorward/doorward/bench/peers/front"
)

// traffic is one kind of request.
type traffic struct {
	name          string
	tls           bool
	upload        front.Encoding // nil for downloads
	size, clients int
	isLogged      bool
}

// withDataPath runs the gateways of a program during use.
func withDataPath(ctx context.Context, program string, use func(*front.DataPath) error) (err error) {
	dir, err := os.MkdirTemp("", "doorward-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	path, err := front.StartDataPath(ctx, program, dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, path.Close()) }()
	return use(path)
}

// measureTraffic returns the CPU time of each route's proxy: per GiB for the largest objects, otherwise per request.
func (p *page) measureTraffic(path *front.DataPath, t traffic, rounds int, routes ...front.Route) ([]series, error) {
	ctx, cancel := context.WithCancel(p.ctx)
	defer cancel() // closes the clients' connections
	var proxies []product
	for _, route := range routes {
		method, payload := t.encodeFor(path, route)
		door, err := route.Send(ctx, method, t.size, t.clients, payload)
		if err != nil {
			return nil, err
		}
		proxies = append(proxies, t.sendThrough(ctx, route, door))
	}
	all, err := p.runRounds(rounds, proxies...)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", t.name, err)
	}
	return all, nil
}

func (t traffic) encodeFor(path *front.DataPath, route front.Route) (method string, _ front.Payload) {
	switch {
	case t.upload == nil:
		return http.MethodGet, front.EncodeSHA256(nil)
	case route.Name == front.Versitygw: // it cannot pass a trailer to a server without TLS
		return http.MethodPut, path.Encode(front.EncodeUnsigned, t.size)
	}
	return http.MethodPut, path.Encode(t.upload, t.size)
}

// sendThrough counts all CPU time since the last round of logged traffic, because a proxy writes its log while others have their turn.
func (t traffic) sendThrough(ctx context.Context, route front.Route, door bench.Door) product {
	var counted time.Duration
	return product{route.Name, func() (_ sample, err error) {
		if !t.isLogged {
			if counted, err = route.ReadCPUTime(); err != nil {
				return sample{}, err
			}
		}
		r := load.Plan{Workers: t.clients, For: 300 * time.Millisecond}.Run(ctx, door.Ask)
		used, err := route.ReadCPUTime()
		s := newSample(r, used-counted)
		counted = used
		if t.size == front.Largest {
			s.cpu *= (1 << 30) / front.Largest
		}
		return s, errors.Join(checkLoad(r), err)
	}}
}
