package front

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	v1 "github.com/doorward/doorward/api/v1"
)

// StartLoggingGateway returns a TLS route through a gateway that replicates the store itself and logs every request. All gateways
// of the store log writes from then on.
func (d *DataPath) StartLoggingGateway(ctx context.Context) (Route, error) {
	store, err := d.store.Client(0)
	if err == nil {
		_, err = store.EnableAccessLog(ctx, v1.AccessLogBucket)
	}
	if err != nil {
		return Route{}, err
	}
	return d.runLoggingGateway(ctx, d.embedding("logging")...)
}

// StartLoggingGateways returns the route of [DataPath.StartLoggingGateway], and one through such a gateway with a separate sidecar.
func (d *DataPath) StartLoggingGateways(ctx context.Context) ([]Route, error) {
	embedded, err := d.StartLoggingGateway(ctx)
	if err != nil {
		return nil, err
	}
	socket, err := d.store.StartSidecar(ctx)
	if err != nil {
		return nil, err
	}
	beside, err := d.runLoggingGateway(ctx, "--sidecar-socket", socket, "--state", filepath.Join(d.dir, "beside"))
	beside.sidecarCPUTime = d.store.ReadSidecarCPUTime
	return []Route{embedded, beside}, err
}

func (d *DataPath) runLoggingGateway(ctx context.Context, flags ...string) (Route, error) {
	route, err := d.runGateway(ctx, d.clientTLS, append(flags, "--access-log-reads", "*", "--access-log-flush-seconds", "1")...)
	if err != nil {
		return route, err
	}
	return route, d.awaitLogging(ctx, route)
}

// UseSecureServer replaces the routes with TLS routes through the gateway and its peers to a server with TLS.
func (d *DataPath) UseSecureServer(ctx context.Context) error {
	certificate, err := tls.LoadX509KeyPair(d.pemFile, d.pemFile)
	if err != nil {
		return err
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	server := &http.Server{Handler: http.HandlerFunc(d.serveQuickly), ReadHeaderTimeout: time.Minute}
	d.servers = append(d.servers, server)
	go server.Serve(tls.NewListener(listener, &tls.Config{Certificates: []tls.Certificate{certificate}})) // returns on Close
	d.serverScheme, d.serverAddress, d.Routes, d.TLSRoutes = "https", listener.Addr().String(), nil, nil
	gateway, err := d.runGateway(ctx, d.clientTLS, d.embedding("secure")...)
	if err != nil {
		return err
	}
	d.TLSRoutes = []Route{gateway}
	return d.StartPeers(ctx)
}

// awaitLogging sends requests until the server has received an event of one, so that the measurement includes the log.
func (d *DataPath) awaitLogging(ctx context.Context, route Route) error {
	size := len(d.parts) // no earlier request has this key
	client, err := d.NewClientContext(ctx, route, http.MethodGet, size, 1)
	if err != nil {
		return err
	}
	return route.proxy.Within(ctx, time.Minute, func() error {
		if err := client.Ask(0, 0); err != nil || bytes.Contains(d.log.takeEvents(), fmt.Appendf(nil, `"%d/0"`, size)) {
			return err
		}
		return errors.New("the gateway writes no access log")
	})
}

// logBucket is the bucket of the access log. It retains only the beginning of the last batch of events.
type logBucket struct{ last atomic.Pointer[[]byte] }

func (b *logBucket) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	switch {
	case strings.Contains(r.URL.RawQuery, "list-type="):
		_, _ = io.WriteString(w, "<ListBucketResult/>") // the gateway reports a failed request
	case r.Method == http.MethodGet:
		http.NotFound(w, r)
	default:
		if events, err := gzip.NewReader(r.Body); err == nil {
			first, _ := io.ReadAll(io.LimitReader(events, 16<<10))
			b.last.Store(&first)
		}
		_, _ = io.Copy(io.Discard, r.Body)
	}
}

func (b *logBucket) takeEvents() []byte { return *cmp.Or(b.last.Swap(nil), new([]byte)) }
