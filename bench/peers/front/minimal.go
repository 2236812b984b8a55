package front

import (
	"bufio"
	"context"
	"io"
	"maps"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"github.com/doorward/doorward/internal/freeport"
)

// MinimalCommand is the first argument with which a [DataPath] runs the current program again. The program must then call
// [ServeMinimal] with the other three arguments.
const MinimalCommand = "minimal-proxy"

// Minimal is the name of that proxy.
const Minimal = "minimal"

// ServeMinimal serves TLS on address with the least work that net/http allows: its handler writes each request to a pooled
// connection and reads the response. It checks nothing, and returns only if it fails.
func ServeMinimal(address, server, pemFile string) error {
	proxy := &minimalProxy{server: server, idle: make(chan *serverConn, 64)}
	return (&http.Server{Addr: address, Handler: proxy, ReadHeaderTimeout: 10 * time.Second}).ListenAndServeTLS(pemFile, pemFile)
}

type minimalProxy struct {
	server string
	idle   chan *serverConn
}

type serverConn struct {
	net.Conn
	in     *bufio.Reader
	out    *bufio.Writer
	buffer [16 << 10]byte
}

func (p *minimalProxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var c *serverConn
	select {
	case c = <-p.idle:
	default:
		conn, err := net.Dial("tcp", p.server)
		if err != nil {
			panic(http.ErrAbortHandler)
		}
		c = &serverConn{Conn: conn, in: bufio.NewReaderSize(conn, 16<<10), out: bufio.NewWriterSize(conn, 16<<10)}
	}
	if err := c.forward(w, r); err != nil {
		c.Close()
		panic(http.ErrAbortHandler)
	}
	select {
	case p.idle <- c:
	default:
		c.Close()
	}
}

func (c *serverConn) forward(w http.ResponseWriter, r *http.Request) error {
	if err := r.Write(c.out); err != nil {
		return err
	}
	if err := c.out.Flush(); err != nil {
		return err
	}
	response, err := http.ReadResponse(c.in, r)
	if err != nil {
		return err
	}
	maps.Copy(w.Header(), response.Header)
	w.WriteHeader(response.StatusCode)
	_, err = io.CopyBuffer(struct{ io.Writer }{w}, response.Body, c.buffer[:]) // the wrapper hides ReadFrom, which allocates a buffer
	return err
}

func (d *DataPath) startMinimal(ctx context.Context) (Route, error) {
	self, err := os.Executable()
	if err != nil {
		return Route{}, err
	}
	address, err := freeport.Address()
	if err != nil {
		return Route{}, err
	}
	err = d.run(ctx, filepath.Join(d.dir, "minimal.log"), nil, func() error { return checkListening(address) }, self, MinimalCommand, address, d.serverAddress, d.pemFile)
	return Route{Name: Minimal, url: "https://" + address, bucket: bucket, as: backend, proxy: d.lastProcess(), tls: d.clientTLS}, err
}
