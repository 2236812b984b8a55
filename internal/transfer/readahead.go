package transfer

import (
	"io"
	"syscall"

	"github.com/doorward/doorward/internal/platform"
)

// Reading ahead saves 26% of the gateway's CPU time for unsigned TLS uploads of 64 MiB. With a CRC32 trailer, it
// saves 19% under TLS and 27% without.

// Gather reads from a request body of this connection into p. It continues while more of the body has already
// arrived and isBulk returns true. Only Gather makes the connection read ahead, so idle, queued and throttled
// clients hold no large buffer. c may be nil.
func (c *Conn) Gather(body io.Reader, p []byte, isBulk func() bool) (n int, err error) {
	if c == nil || len(p) <= SmallBuffer {
		return body.Read(p)
	}
	c.gathering.Store(true)
	defer c.gathering.Store(false)
	for n, err = body.Read(p); err == nil && n < len(p) && c.hasUnread.Load() && isBulk(); {
		var next int
		next, err = body.Read(p[n:])
		n += next
	}
	return n, err
}

// Read implements [net.Conn].
func (c *Conn) Read(p []byte) (int, error) {
	if c.ahead == nil {
		n, err := c.socket.Read(p)
		// net/http reads a single byte to detect a disconnect. A large read needs no help.
		if n == len(p) && n > 1 && n < LargeBuffer/2 && c.gathering.Load() {
			c.readAhead()
		}
		return n, err
	}
	n := copy(p, c.unread)
	if c.unread = c.unread[n:]; len(c.unread) == 0 {
		large.Put(c.ahead)
		c.ahead, c.unread = nil, nil
		c.hasUnread.Store(false)
	}
	return n, nil
}

// readAhead buffers the bytes that have arrived, without blocking. After an error, the next Read finds the
// connection closed.
func (c *Conn) readAhead() {
	buffer, n := large.Get().(*[]byte), 0
	if raw, err := c.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { n, _ = syscall.Read(platform.Descriptor(fd), *buffer) })
	}
	if n <= 0 {
		large.Put(buffer)
		return
	}
	c.ahead, c.unread = buffer, (*buffer)[:n]
	c.hasUnread.Store(true)
}
