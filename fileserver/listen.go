package fileserver

import (
	"errors"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"

	"github.com/doorward/doorward/fileserver/internal/download"
	"github.com/doorward/doorward/internal/transfer"
)

// listen replaces the socket that a crash has left.
func listen(address string, mode os.FileMode) (net.Listener, error) {
	if !filepath.IsAbs(address) {
		inner, err := net.Listen("tcp", address)
		if err != nil {
			return nil, err
		}
		return transfer.Listen(listener{inner}), nil
	}
	if info, err := os.Lstat(address); err == nil && info.Mode().Type() == fs.ModeSocket {
		_ = os.Remove(address) // otherwise Listen fails
	}
	inner, err := net.Listen("unix", address)
	if err != nil {
		return nil, err
	}
	if err := os.Chmod(address, mode); err != nil {
		return nil, errors.Join(err, inner.Close())
	}
	return transfer.Listen(listener{inner}), nil
}

// listener returns connections that send files with sendfile.
type listener struct{ net.Listener }

// Accept implements [net.Listener].
func (l listener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return connection{conn.(stream), transfer.QuickStream(conn)}, nil
}

// stream is a TCP or unix connection.
type stream interface {
	net.Conn
	download.Socket
	CloseWrite() error
}

// connection is a [transfer.Socket].
type connection struct {
	stream
	quick io.ReadWriter
}

// Read implements [net.Conn].
func (c connection) Read(p []byte) (int, error) { return c.quick.Read(p) }

// Write implements [net.Conn].
func (c connection) Write(p []byte) (int, error) { return c.quick.Write(p) }

// ReadFrom is called by net/http for the body of a response.
func (c connection) ReadFrom(body io.Reader) (int64, error) { return download.Send(c.stream, body) }

// SetLinger is never called, because the server resets no connection.
func (connection) SetLinger(int) error { return errors.ErrUnsupported }
