package gateway

import (
	"context"
	"net"
	"net/http"
	"net/url"
	"syscall"
	"time"

	"github.com/doorward/doorward/internal/dnscache"
	"github.com/doorward/doorward/internal/platform"
	"github.com/doorward/doorward/internal/transfer"
)

// serverTimeout is how long a server may stay silent. A large copy or upload takes long to complete.
const serverTimeout = 5 * time.Minute

// NewTransport returns a transport for backend servers, with a large pool of idle connections.
func NewTransport() *http.Transport { return NewTransportTo(nil) }

// NewTransportTo is [NewTransport] for the requests to one server. If the server's URL has TLS, the transport uses the last addresses
// of its name while DNS fails.
func NewTransportTo(server *url.URL) *http.Transport { return newTransport(newDialer(server, nil)) }

// storeUserTimeout ends a pooled connection that a firewall has forgotten. It would also end a connection whose peer does not read for
// that long, which an S3 server may do during an upload.
const storeUserTimeout = 30 * time.Second

// NewStoreTransport returns a transport for the store's API at a URL, and at others with the same scheme.
func NewStoreTransport(store *url.URL) *http.Transport {
	return newTransport(newDialer(store, func(_, _ string, socket syscall.RawConn) error {
		return socket.Control(func(fd uintptr) { platform.SetUserTimeout(fd, storeUserTimeout) })
	}))
}

type dialer interface {
	DialContext(ctx context.Context, network, address string) (net.Conn, error)
}

// newDialer caches addresses only for TLS. Plain HTTP cannot detect that an address now belongs to another host.
func newDialer(server *url.URL, control func(network, address string, socket syscall.RawConn) error) dialer {
	direct := net.Dialer{Timeout: 5 * time.Second, KeepAlive: 15 * time.Second, Control: control}
	if server != nil && server.Scheme == "https" {
		return &dnscache.Dialer{Net: direct, Security: dnscache.TLS}
	}
	return &direct
}

func newTransport(dialer dialer) *http.Transport {
	return &http.Transport{
		DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			conn, err := dialer.DialContext(ctx, network, address)
			if err != nil {
				return nil, err
			}
			return newBulkConn(conn), nil
		},
		MaxIdleConnsPerHost:   1024,
		IdleConnTimeout:       time.Minute,
		TLSHandshakeTimeout:   5 * time.Second,
		ExpectContinueTimeout: 2 * time.Second,
		ResponseHeaderTimeout: serverTimeout,
		DisableCompression:    true,
		WriteBufferSize:       transfer.SmallBuffer,
		ReadBufferSize:        transfer.SmallBuffer,
	}
}
