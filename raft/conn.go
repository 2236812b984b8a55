package raft

import (
	"context"
	"fmt"
	"net"
	"time"
)

// peerConn is a connection that ends with the transport. The library leaves connections in use open, and waits for them when it stops.
type peerConn struct {
	net.Conn
	release func() bool
}

func closeWith(open context.Context, conn net.Conn) net.Conn {
	return peerConn{conn, context.AfterFunc(open, func() { conn.Close() })}
}

func (c peerConn) Close() error {
	c.release()
	return c.Conn.Close()
}

// How long a sender can pause within a request. An election can depend on a voter. Nothing waits for another node, so its
// snapshot outlasts a short outage.
const (
	maxVoterPause = 10 * time.Second
	maxOtherPause = 2 * time.Minute
)

// acceptedConn ends if a request stops halfway. The library reads a snapshot on its main goroutine and without a deadline, and
// does not vote meanwhile. Only the time within Read counts, so this node's disk causes no pause.
type acceptedConn struct {
	net.Conn
	isVoter     func() bool
	isInRequest bool // bytes have arrived since the last response
}

func (c *acceptedConn) Read(p []byte) (int, error) {
	if !c.isInRequest {
		n, err := c.Conn.Read(p)
		c.isInRequest = n > 0
		return n, err
	}
	limit := maxOtherPause
	if c.isVoter() {
		limit = maxVoterPause
	}
	pause := time.AfterFunc(limit, func() { c.Close() }) // after a mere deadline, the library would read on
	n, err := c.Conn.Read(p)
	if !pause.Stop() {
		return n, fmt.Errorf("the sender has paused for %v within a request", limit)
	}
	return n, err
}

func (c *acceptedConn) Write(p []byte) (int, error) {
	c.isInRequest = false
	return c.Conn.Write(p)
}
