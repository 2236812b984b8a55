package transfer

import (
	"context"
	"crypto/tls"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"syscall"
)

// Listen returns a listener whose TCP connections are [Conn]. TLS goes on top of it, and the HTTP/1 server
// needs [ConnContext]. A gateway also works without both, at a higher cost.
func Listen(inner net.Listener) net.Listener { return listener{inner} }

type listener struct{ net.Listener }

func (l listener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if tcp, ok := conn.(*net.TCPConn); ok {
		conn = Quick(tcp)
	}
	if tcp, ok := conn.(Socket); ok {
		return &Conn{socket: tcp}, nil
	}
	return conn, err
}

// Socket is the part of [net.TCPConn] that a Conn exposes. WriteTo is missing, because it would skip the
// bytes that were read ahead.
type Socket interface {
	net.Conn
	io.ReaderFrom
	syscall.Conn
	CloseWrite() error
	SetLinger(seconds int) error
}

// socket embeds a Socket without exporting it.
type socket = Socket

// Conn is a client's connection. TLS reads and writes one record of 16 KiB per system call, and aws-chunked
// framing is read in still smaller pieces; a Conn combines these calls. It has no buffer while it is idle.
type Conn struct {
	socket

	gathering atomic.Bool // Gather is running, so Read may read ahead
	hasUnread atomic.Bool
	ahead     *[]byte // from the pool large; nil unless hasUnread
	unread    []byte  // the rest of ahead

	mu   sync.Mutex // guards held, because TLS also writes while it reads or closes
	held []byte     // the current batch of writes; nil outside a batch
}

type connKey struct{}

// ConnContext is the ConnContext of an HTTP server that accepts from [Listen].
func ConnContext(ctx context.Context, conn net.Conn) context.Context {
	if secure, ok := conn.(*tls.Conn); ok {
		conn = secure.NetConn()
	}
	return context.WithValue(ctx, connKey{}, conn)
}

// ConnFrom returns the connection of a request's context, or nil if it is not a [Conn].
func ConnFrom(ctx context.Context) *Conn {
	c, _ := ctx.Value(connKey{}).(*Conn)
	return c
}
