package gateway

import (
	"crypto/tls"
	"net/http"

	"github.com/doorward/doorward/gateway/proxyprotocol"
	"github.com/doorward/doorward/internal/transfer"
)

// resolveClient returns r with the RemoteAddr and TLS of its client, as a trusted load balancer reports them.
func (g *Gateway) resolveClient(r *http.Request) *http.Request {
	if !g.config.ProxyProtocol {
		return g.proxies.Resolve(r)
	}
	// A TCP load balancer passes the client's forwarding headers on, so they are ignored. The listener has set RemoteAddr.
	conn := transfer.ConnFrom(r.Context())
	if conn == nil || r.TLS != nil {
		return r
	}
	if client, _ := conn.RemoteAddr().(proxyprotocol.Client); client.TLS {
		r = r.WithContext(r.Context()) // a shallow copy
		r.TLS = &tls.ConnectionState{} // of an unknown version
	}
	return r
}
