package gossip

import (
	"context"
	"errors"
	"fmt"
	"log"
	"net"
	"time"

	"github.com/hashicorp/memberlist"
)

// ErrNoPeer reports that a node cannot find its own address until the cluster has another member.
var ErrNoPeer = errors.New("the node's name resolves to loopback, and there is no other member")

// routeTimeout limits the lookup of one peer's name.
const routeTimeout = 5 * time.Second

// Network is the carrier of production.
type Network struct {
	// Peers are the addresses of the other members. They are needed only if the node's own name resolves to loopback.
	Peers []string
}

// Open binds UDP and TCP. A host that is a name is looked up.
func (n Network) Open(ctx context.Context, listen, host string, logger *log.Logger) (memberlist.Transport, string, int, error) {
	bind, port, err := net.SplitHostPort(listen)
	if err != nil {
		return nil, "", 0, err
	}
	number, err := net.DefaultResolver.LookupPort(ctx, "udp", port)
	if err != nil {
		return nil, "", 0, err
	}
	if bind, err = lookup(ctx, bind); err != nil {
		return nil, "", 0, err
	}
	ip, err := n.chooseAdvertised(ctx, bind, host)
	if err != nil {
		return nil, "", 0, err
	}
	t, err := memberlist.NewNetTransport(&memberlist.NetTransportConfig{BindAddrs: []string{bind}, BindPort: number, Logger: logger})
	if err != nil {
		return nil, "", 0, err
	}
	return t, ip, t.GetAutoBindPort(), nil
}

// lookup returns an IP address of a host, empty for none.
func lookup(ctx context.Context, host string) (string, error) {
	if host == "" || net.ParseIP(host) != nil {
		return host, nil
	}
	all, err := net.DefaultResolver.LookupIPAddr(ctx, host)
	if err != nil {
		return "", err
	}
	return all[0].IP.String(), nil
}

// chooseAdvertised returns the IP address to which other nodes send their gossip; memberlist accepts no name, and no later change.
// Debian maps a host's own name to 127.0.1.1, at which every other node would reach itself.
func (n Network) chooseAdvertised(ctx context.Context, bind, host string) (string, error) {
	ip, err := lookup(ctx, host)
	switch {
	case err != nil || ip == host || !net.ParseIP(ip).IsLoopback():
		return ip, err
	case bind != "" && !net.ParseIP(bind).IsUnspecified():
		return bind, nil
	}
	return n.findSourceAddress(ctx)
}

// findSourceAddress returns this host's address on the route to a peer. It returns loopback only if all peers are on this host.
func (n Network) findSourceAddress(ctx context.Context) (string, error) {
	if len(n.Peers) == 0 {
		return "", ErrNoPeer
	}
	var source net.IP
	var failures error
	for _, peer := range n.Peers {
		dialer := net.Dialer{Timeout: routeTimeout}
		conn, err := dialer.DialContext(ctx, "udp", peer) // selects a route, and sends nothing
		if err != nil {
			failures = errors.Join(failures, err)
			continue
		}
		source = conn.LocalAddr().(*net.UDPAddr).IP
		conn.Close()
		if !source.IsLoopback() {
			return source.String(), nil
		}
	}
	if failures != nil {
		return "", fmt.Errorf("the node's name resolves to loopback, and it has no route to another member: %w", failures)
	}
	return source.String(), nil
}
