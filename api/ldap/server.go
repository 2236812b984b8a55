package ldap

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/url"
	"strings"
	"time"

	"github.com/go-ldap/ldap/v3"

	"github.com/doorward/doorward/internal/printable"
	"github.com/doorward/doorward/internal/textfile/pemfile"
)

// server is one of the servers of a directory.
type server struct {
	url string
	tls *tls.Config
}

func parseServers(c Config) (servers []server, err error) {
	var roots *x509.CertPool
	if c.Authorities != "" {
		if roots, err = pemfile.Pool(c.Authorities); err != nil {
			return nil, fmt.Errorf("ldap authorities: %w", err)
		}
	}
	for _, address := range strings.Fields(strings.ReplaceAll(c.URL, ",", " ")) {
		shown := address
		if strings.Contains(c.URL, "@") { // a password can contain a comma
			shown = printable.WithoutUser(c.URL)
		}
		at, err := url.Parse(address)
		if err != nil || at.Hostname() == "" || at.Scheme != "ldap" && at.Scheme != "ldaps" {
			return nil, fmt.Errorf("ldap url %q: want ldaps://HOST or ldap://HOST", shown)
		}
		isLocal := at.Hostname() == "localhost" || net.ParseIP(at.Hostname()).IsLoopback()
		switch {
		case at.Scheme == "ldaps" && c.StartTLS:
			return nil, errors.New("ldap: ldaps:// already uses TLS: omit start_tls")
		case at.Scheme == "ldap" && !c.StartTLS && !isLocal:
			return nil, fmt.Errorf("ldap url %q: passwords would be sent in plain text: use ldaps://, or start_tls", shown)
		}
		at.User = nil // it is not used, and errors name the server
		servers = append(servers, server{at.String(), &tls.Config{MinVersion: tls.VersionTLS12, ServerName: at.Hostname(), RootCAs: roots}})
	}
	if len(servers) == 0 {
		return nil, fmt.Errorf("ldap url %q: want ldaps://HOST or ldap://HOST", c.URL)
	}
	return servers, nil
}

// query runs read as the lookup account. While the error is [ErrUnreachable], it fails over to the next server, and later queries
// start there. If read succeeds, query returns the connection, which the caller must close, and the number of its server. ctx must
// have a deadline.
func (d *Directory) query(ctx context.Context, read func(*ldap.Conn) error) (*ldap.Conn, int, error) {
	deadline, _ := ctx.Deadline()
	first := int(d.current.Load())
	var failures error
	for tried := range d.servers {
		i := (first + tried) % len(d.servers)
		share := time.Until(deadline) / time.Duration(len(d.servers)-tried) // a server that hangs leaves time for the others
		conn, err := d.queryServer(ctx, d.servers[i], share, read)
		if !errors.Is(err, ErrUnreachable) {
			d.current.CompareAndSwap(int32(first), int32(i)) // a concurrent sign-in may have left this server
			return conn, i, err
		}
		if len(d.servers) > 1 {
			err = fmt.Errorf("%s: %w", d.servers[i].url, err)
		}
		if failures != nil {
			err = fmt.Errorf("%w; %w", failures, err)
		}
		failures = err
	}
	return nil, 0, failures
}

// leaveServer makes later queries start after a server that has not responded to a password within some time. The server is not at
// fault if the client has disconnected, or if the sign-in had spent its time in a queue.
func (d *Directory) leaveServer(ctx context.Context, i int, waited time.Duration) {
	if ctx.Err() == nil || errors.Is(ctx.Err(), context.DeadlineExceeded) && waited >= d.config.Timeout/10 {
		d.current.CompareAndSwap(int32(i), int32((i+1)%len(d.servers)))
	}
}

// queryServer is [Directory.query] for one server, with a time limit.
func (d *Directory) queryServer(ctx context.Context, s server, limit time.Duration, read func(*ldap.Conn) error) (*ldap.Conn, error) {
	deadline := time.Now().Add(limit)
	conn, err := ldap.DialURL(s.url, ldap.DialWithDialer(&net.Dialer{Deadline: deadline}), ldap.DialWithTLSConfig(s.tls))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnreachable, err)
	}
	conn.SetTimeout(d.config.Timeout)
	if err := runWithin(ctx, conn, time.Until(deadline), func(conn *ldap.Conn) error {
		if err := d.bindLookup(conn, s); err != nil {
			return err
		}
		return read(conn)
	}); err != nil {
		return nil, err
	}
	return conn, nil
}

// runWithin closes a connection if use fails, exceeds a time limit, or outlasts ctx. The library does not limit the TLS handshake after
// StartTLS.
func runWithin(ctx context.Context, conn *ldap.Conn, limit time.Duration, use func(*ldap.Conn) error) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	defer closeWith(ctx, conn)()
	err := use(conn)
	if err != nil {
		conn.Close()
	}
	return err
}

// closeWith closes a connection when ctx ends, unless stop was called before.
func closeWith(ctx context.Context, conn *ldap.Conn) (stop func() bool) {
	return context.AfterFunc(ctx, func() { conn.Close() })
}

func (d *Directory) bindLookup(conn *ldap.Conn, s server) error {
	if d.config.StartTLS {
		if err := conn.StartTLS(s.tls); err != nil {
			return fmt.Errorf("%w: %w", ErrUnreachable, err)
		}
	}
	if d.config.LookupDN == "" { // a new connection is anonymous
		return nil
	}
	err := conn.Bind(d.config.LookupDN, d.config.LookupPassword)
	if ldap.IsErrorWithCode(err, ldap.LDAPResultInvalidCredentials) {
		return fmt.Errorf("%w: bind as the lookup account: %w", ErrLookupRejected, err)
	}
	if err != nil {
		return fmt.Errorf("%w: bind as the lookup account: %w", ErrUnreachable, err)
	}
	return nil
}
