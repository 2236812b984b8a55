package dev

import (
	"context"
	"errors"
	"net"
	"sync"
)

// gate is a listener whose clients wait in the backlog until it is opened, so that none is served with a former secret or before
// its bucket exists. This process connects to a second port, on loopback.
type gate struct {
	net.Listener
	local    net.Listener
	accepted chan acceptance
	closed   <-chan struct{}
	close    func() error
}

type acceptance struct {
	conn net.Conn
	err  error
}

func newGate(public net.Listener) (net.Listener, error) {
	local, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, errors.Join(err, public.Close())
	}
	ctx, stop := context.WithCancel(context.Background())
	g := &gate{Listener: public, local: local, accepted: make(chan acceptance), closed: ctx.Done()}
	g.close = sync.OnceValue(func() error {
		stop()
		return errors.Join(public.Close(), local.Close())
	})
	go g.acceptFrom(local)
	return g, nil
}

func (g *gate) open() { go g.acceptFrom(g.Listener) }

func (g *gate) acceptFrom(listener net.Listener) {
	for {
		conn, err := listener.Accept()
		select {
		case g.accepted <- acceptance{conn, err}:
		case <-g.closed:
			if err == nil {
				conn.Close()
			}
			return
		}
	}
}

func (g *gate) Accept() (net.Conn, error) {
	select {
	case next := <-g.accepted:
		return next.conn, next.err
	case <-g.closed:
		return nil, net.ErrClosed
	}
}

// Close can be called concurrently, because http.Server also calls it as soon as Accept fails.
func (g *gate) Close() error { return g.close() }

// localAddress returns the address at which this process reaches its own listener.
func localAddress(listener net.Listener) net.Addr {
	if g, ok := listener.(*gate); ok {
		return g.local.Addr()
	}
	return listener.Addr()
}
