package raft

import (
	"context"
	"net"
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
