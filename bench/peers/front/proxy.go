package front

import (
	"context"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/doorward/doorward/internal/freeport"
)

// ProxyCommand is the first argument with which [Start] re-executes the current program. The program must then call [Proxy] with
// the other two arguments. This gives the plain proxy its own process, like the gateway and nginx.
const ProxyCommand = "plain-proxy"

// Proxy listens on address and forwards all requests to server, without checking them. It returns only if it fails.
func Proxy(address, server string) error {
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: server})
	proxy.Transport = &http.Transport{MaxIdleConnsPerHost: 64, DisableCompression: true}
	proxy.BufferPool = new(buffers) // without it, each response would leave 32 KiB of garbage
	return (&http.Server{Addr: address, Handler: proxy, ReadHeaderTimeout: time.Minute}).ListenAndServe()
}

// buffers is an [httputil.BufferPool].
type buffers struct{ pool sync.Pool }

type buffer = [32 << 10]byte

func (p *buffers) Get() []byte {
	if b, ok := p.pool.Get().(*buffer); ok {
		return b[:]
	}
	return new(buffer)[:]
}

func (p *buffers) Put(b []byte) { p.pool.Put((*buffer)(b)) }

// startProxy runs the plain proxy, and returns its address.
func (s *Site) startProxy(ctx context.Context, dir, server string) (string, error) {
	self, err := os.Executable()
	if err != nil {
		return "", err
	}
	address, err := freeport.Address()
	if err != nil {
		return "", err
	}
	return address, s.run(ctx, filepath.Join(dir, "proxy.log"), nil, func() error { return checkListening(address) }, self, ProxyCommand, address, server)
}
