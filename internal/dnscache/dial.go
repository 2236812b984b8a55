package dnscache

import (
	"cmp"
	"context"
	"net"
	"slices"
	"time"
)

// attemptDelay is the head start of each address over the next one (RFC 8305, section 5).
const attemptDelay = 250 * time.Millisecond

// Dialer is a [net.Dialer] that uses the cache. Use it only for TLS, which detects that an old address now belongs to another host.
type Dialer struct {
	Net      net.Dialer
	Security Security
}

// DialContext connects to an address.
func (d *Dialer) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	h, port := findHost(address)
	if h == nil || network != "tcp" {
		return d.Net.DialContext(ctx, network, address)
	}
	if d.Net.Timeout > 0 {
		limited, cancel := context.WithTimeout(ctx, d.Net.Timeout)
		defer cancel()
		ctx = limited
	}
	addresses, err := h.lookUp(ctx, d.Security)
	if err != nil {
		return nil, &net.OpError{Op: "dial", Net: network, Err: err}
	}
	return d.dialFastest(ctx, interleaveFamilies(addresses), port)
}

// interleaveFamilies alternates IPv6 and IPv4, because a whole version can be unreachable (RFC 8305, section 4).
func interleaveFamilies(addresses []net.IPAddr) (all []net.IPAddr) {
	var preferred, other []net.IPAddr
	for _, address := range addresses {
		if (address.IP.To4() == nil) == (addresses[0].IP.To4() == nil) {
			preferred = append(preferred, address)
		} else {
			other = append(other, address)
		}
	}
	pairs := min(len(preferred), len(other))
	for i := range pairs {
		all = append(all, preferred[i], other[i])
	}
	return slices.Concat(all, preferred[pairs:], other[pairs:])
}

// dialFastest returns the first connection to one of the addresses, or else the first error.
func (d *Dialer) dialFastest(ctx context.Context, addresses []net.IPAddr, port string) (_ net.Conn, firstErr error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	connected := make(chan net.Conn)
	failed := make(chan error, len(addresses))
	attempt := func(address net.IPAddr) {
		conn, err := d.Net.DialContext(ctx, "tcp", net.JoinHostPort(address.String(), port))
		if err != nil {
			failed <- err
			return
		}
		select {
		case connected <- conn:
		case <-ctx.Done():
			conn.Close()
			failed <- ctx.Err()
		}
	}
	for pending := len(addresses); pending > 0; {
		if len(addresses) > 0 {
			go attempt(addresses[0])
			addresses = addresses[1:]
		}
		select {
		case conn := <-connected:
			return conn, nil
		case err := <-failed:
			firstErr = cmp.Or(firstErr, err)
			pending--
		case <-time.After(attemptDelay):
		}
	}
	return nil, firstErr
}
