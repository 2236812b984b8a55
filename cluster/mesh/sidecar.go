package mesh

import (
	"context"
	"net"

	"github.com/doorward/doorward/cluster/pki"
)

// SidecarDialer returns a function that connects a sidecar to a node. A nil carrier means TCP.
func SidecarDialer(name string, files *pki.Files, carrier Carrier) func(ctx context.Context, address string) (net.Conn, error) {
	member := Config{ID: name, Cluster: func() string { return "" }, TLS: files, Carrier: carrier}
	return func(ctx context.Context, address string) (net.Conn, error) {
		conn, err := Dial(ctx, member, Feed, "", address)
		if err != nil {
			return nil, err
		}
		return conn, nil
	}
}

// AtSite returns a function that reports whether a connection of [SidecarDialer] leads to a node
// at site. It returns nil for an empty site.
func AtSite(site string) func(net.Conn) bool {
	if site == "" {
		return nil
	}
	return func(conn net.Conn) bool {
		c, ok := conn.(*Conn)
		return ok && c.Peer.Site == site
	}
}
