package mesh

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/doorward/doorward/cluster/pki"
	"github.com/doorward/doorward/internal/dnscache"
)

// greetingTime bounds the exchange of certificates and greetings.
const greetingTime = 5 * time.Second

// Carrier is where connections come from.
type Carrier interface {
	Listen(address string) (net.Listener, error)
	Dial(ctx context.Context, address string) (net.Conn, error)
}

// TCP is the carrier of production.
type TCP struct{}

// Listen binds a TCP address.
func (TCP) Listen(address string) (net.Listener, error) { return net.Listen("tcp", address) }

// Dial connects to a TCP address.
func (TCP) Dial(ctx context.Context, address string) (net.Conn, error) {
	return (&dnscache.Dialer{Security: dnscache.MutualTLS}).DialContext(ctx, "tcp", address)
}

// Remember looks members up that this one may have to reach later, when no name can be.
func (m *Mesh) Remember(addresses []string) {
	if m.cfg.Carrier == (TCP{}) {
		dnscache.Prefetch(addresses)
	}
}

// Config says who a member is and how it is reached.
type Config struct {
	// ID is this node's; a sidecar's name.
	ID string
	// Cluster returns the id of the cluster that this member belongs to, empty while
	// it belongs to none.
	Cluster func() string
	// History returns that of this node's store; nil: a sidecar, which has none. Contradicted is told of a
	// node with another one; nil: nobody is.
	History      func() History
	Contradicted func(id, address string, theirs History, reason string)
	// Was is the id that this node had in a former store, which it has given up; empty: none. Reconciled is told of such an id of
	// another node; nil: nobody is.
	Was        string
	Reconciled func(was string)
	// Site returns the site that sidecars are told; nil: none.
	Site func() string
	// API is the listen address of the node's API, which is reported to sidecars; empty: none.
	API string
	// Listen is the address to bind, host:port. Advertise is where others reach it;
	// empty: what was bound.
	Listen, Advertise string
	// TLS is the member's certificate. Nil: none and no encryption, which is for one
	// machine: only loopback addresses are bound or dialled.
	TLS *pki.Files
	// Admitted says why no connection with a member may be made, or go on, though its certificate
	// was verified, nil if it may; nil lets all.
	Admitted func(pki.Identity) error
	// Replaced reports whether a removed node lost its membership in a restore or recovery. Its store may still be
	// running, so its history is compared. Nil: none did.
	Replaced func(node string) bool

	// Carrier is where connections come from; nil means TCP.
	Carrier Carrier
	// Logger gets refused connections; nil discards.
	Logger *slog.Logger
}

// Mesh is a member's port. All methods are safe for concurrent use.
type Mesh struct {
	cfg       Config
	listener  net.Listener
	listeners map[Protocol]*listener
	server    *tls.Config // nil without TLS, as is enrolling
	enrolling *tls.Config

	mu     sync.Mutex
	conns  map[*Conn]kept
	told   map[string]time.Time // when refusals were logged, by host and reason
	closed bool
	done   chan struct{}
}

// kept is what the carrier gave for a connection, the name in the certificate of the
// other side and the fingerprint of the authority that signed it, empty while none was
// shown.
type kept struct {
	raw          net.Conn
	name, signer string
	id           pki.Identity
	established  bool // the greetings were exchanged
}

// New binds the port.
func New(cfg Config) (*Mesh, error) {
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	if cfg.TLS == nil && cfg.Carrier == nil && !isLoopback(cfg.Listen) {
		return nil, fmt.Errorf("mesh: %s is not a loopback address: certificates are needed (doorward tls init, doorward tls issue)", cfg.Listen)
	}
	m := &Mesh{cfg: cfg, listeners: make(map[Protocol]*listener), conns: make(map[*Conn]kept), done: make(chan struct{})}
	if cfg.TLS != nil {
		// A member without a certificate yet is heard by nobody until it has one.
		if err := cfg.TLS.Check(); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		m.server, m.enrolling = cfg.TLS.Server(protocols), cfg.TLS.Enrolling(string(Enrol))
	}
	if m.cfg.Carrier == nil {
		m.cfg.Carrier = TCP{}
	}
	l, err := m.cfg.Carrier.Listen(cfg.Listen)
	if err != nil {
		return nil, fmt.Errorf("mesh: %w", err)
	}
	m.listener = l
	if m.cfg.Advertise == "" {
		m.cfg.Advertise = l.Addr().String()
	}
	for _, p := range protocols {
		m.listeners[Protocol(p)] = &listener{mesh: m, conns: make(chan net.Conn)}
	}
	m.listeners[Enrol] = &listener{mesh: m, conns: make(chan net.Conn)}
	return m, nil
}

func isLoopback(address string) bool {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return false
	}
	ip := net.ParseIP(host)
	return host == "localhost" || ip != nil && ip.IsLoopback()
}

// Address returns where others reach this member.
func (m *Mesh) Address() string { return m.cfg.Advertise }

// Listener returns the connections of one protocol. Closing it changes nothing;
// they end with the mesh.
func (m *Mesh) Listener(p Protocol) net.Listener { return m.listeners[p] }

// Run accepts connections until ctx is done, then ends all there are and leaves
// nothing running.
func (m *Mesh) Run(ctx context.Context) error {
	var greetings sync.WaitGroup
	stop := context.AfterFunc(ctx, func() { m.Close() })
	defer stop()
	for {
		raw, err := m.listener.Accept()
		if err != nil {
			if m.isClosed() {
				greetings.Wait()
				return ctx.Err()
			}
			m.cfg.Logger.Warn("cannot accept a connection", "error", err)
			select {
			case <-time.After(50 * time.Millisecond): // out of files, most likely
			case <-m.done:
			}
			continue
		}
		greetings.Go(func() { m.greet(raw) }) // ends after greetingTime
	}
}

func (m *Mesh) isClosed() bool {
	select {
	case <-m.done:
		return true
	default:
		return false
	}
}

// Close ends the port and every connection. It is safe to call twice.
func (m *Mesh) Close() error {
	m.mu.Lock()
	if m.closed {
		m.mu.Unlock()
		return nil
	}
	m.closed = true
	close(m.done)
	conns := m.conns
	m.conns = nil
	m.mu.Unlock()
	err := m.listener.Close()
	for _, c := range conns {
		c.raw.Close()
	}
	return err
}

// keep registers a connection, so that it ends with the mesh.
func (m *Mesh) keep(c *Conn) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.closed {
		return net.ErrClosed
	}
	m.conns[c] = kept{raw: c.Conn}
	return nil
}

// vouched notes whose certificate the other side has shown, and who signed it.
func (m *Mesh) vouched(c *Conn, name string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if k, ok := m.conns[c]; ok {
		m.conns[c] = kept{raw: k.raw, name: name, signer: c.Peer.Signer, id: c.Peer.Identity}
	}
}

// establish makes a connection subject to [Mesh.Review] after its greeting. It also reviews the connection, because
// the other member may have been removed during the greeting.
func (m *Mesh) establish(c *Conn) error {
	if m.cfg.TLS == nil {
		return nil
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	k, ok := m.conns[c]
	if !ok {
		return net.ErrClosed
	}
	k.established = true
	m.conns[c] = k
	if k.signer == "" { // a new member that enrols has no certificate
		return nil
	}
	trust, err := m.cfg.TLS.Trust()
	if err != nil {
		return err
	}
	return m.cfg.review(k, trust.Authorities)
}

// Review ends the established connections with members who would be refused by now. It lets a greeting finish, so
// that a refused member learns the reason.
func (m *Mesh) Review() {
	if m.cfg.TLS == nil {
		return
	}
	trust, err := m.cfg.TLS.Trust()
	if err != nil {
		return // there is no certificate yet, and so no connection
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	for c, k := range m.conns {
		if err := m.cfg.review(k, trust.Authorities); err != nil {
			m.cfg.Logger.Warn("connection ended", "with", k.name, "reason", err)
			k.raw.Close()
			delete(m.conns, c) // its holder may keep it until it is needed
		}
	}
}

// review says why a connection ends, nil if it goes on.
func (cfg *Config) review(k kept, authorities []string) error {
	switch {
	case !k.established || k.signer == "": // still greeting, or no certificate was shown
		return nil
	case !slices.Contains(authorities, k.signer):
		return errors.New("the authority of its certificate is no longer trusted")
	}
	return cfg.admit(k.id)
}

func (m *Mesh) forget(c *Conn) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.conns, c)
}

// greet accepts a connection or refuses it.
func (m *Mesh) greet(raw net.Conn) {
	c, p, err := m.accept(raw)
	if err != nil {
		if from := raw.RemoteAddr().String(); m.tells(from, err) {
			m.cfg.Logger.Warn("connection rejected", "from", from, "reason", err)
		}
		raw.Close()
		return
	}
	select {
	case m.listeners[p].conns <- c:
	case <-m.done:
		c.Close()
	}
}

// tellAgain is how long the same refusal is not logged again: who is refused tries again at once, for as
// long as the reason lasts. maxTold bounds those that are remembered.
const (
	tellAgain = time.Minute
	maxTold   = 256
)

// tells reports whether a refusal is to be logged.
func (m *Mesh) tells(from string, reason error) bool {
	host, _, _ := net.SplitHostPort(from)
	what, now := host+" "+reason.Error(), time.Now()
	m.mu.Lock()
	defer m.mu.Unlock()
	if last, known := m.told[what]; known && now.Sub(last) < tellAgain {
		return false
	}
	if m.told == nil || len(m.told) >= maxTold {
		m.told = make(map[string]time.Time)
	}
	m.told[what] = now
	return true
}

func (m *Mesh) accept(raw net.Conn) (*Conn, Protocol, error) {
	if err := raw.SetDeadline(time.Now().Add(greetingTime)); err != nil {
		return nil, "", err
	}
	c := &Conn{Conn: raw, mesh: m}
	if err := m.keep(c); err != nil {
		return nil, "", err
	}
	p, err := m.welcome(c)
	if err == nil {
		err = m.establish(c)
	}
	if err == nil {
		err = c.SetDeadline(time.Time{})
	}
	if err != nil {
		m.forget(c)
		return nil, "", err
	}
	return c, p, nil
}

// welcome checks certificate and greeting, and answers.
func (m *Mesh) welcome(c *Conn) (Protocol, error) {
	role, negotiated := pki.Node, ""
	if m.server != nil {
		secure := tls.Server(c.Conn, &tls.Config{MinVersion: tls.VersionTLS13, GetConfigForClient: m.settingsFor})
		ctx, cancel := context.WithTimeout(context.Background(), greetingTime)
		defer cancel()
		if err := secure.HandshakeContext(ctx); err != nil {
			return "", err
		}
		state := secure.ConnectionState()
		negotiated = state.NegotiatedProtocol
		if err := m.cfg.recognise(c, state); err != nil {
			return "", err
		}
		role, c.Conn = c.Peer.Identity.Role, secure
		if negotiated == string(Enrol) {
			return Enrol, m.cfg.admit(c.Peer.Identity)
		}
	}
	var h hello
	if err := readMessage(c.Conn, &h); err != nil {
		return "", fmt.Errorf("greeting: %w", err)
	}
	c.Peer.ID, c.Peer.Cluster = h.From, h.Cluster
	answer := welcome{Cluster: m.cfg.Cluster(), ID: m.cfg.ID, History: m.cfg.history()}
	if h.Protocol == Feed && m.cfg.Site != nil {
		answer.Site, answer.API = m.cfg.Site(), m.cfg.API
	}
	invalid, rejected := m.check(h, role, c.Peer.Name, negotiated), m.cfg.admit(c.Peer.Identity)
	// A restored node learns of the former cluster from calls that are meant for its predecessor at this address.
	misdirected := h.To != "" && h.From != "" && h.Cluster != "" && h.Cluster == answer.Cluster
	var conflict error
	if role == pki.Node && (invalid == nil || misdirected) { // a sidecar must not be able to make a cluster reject changes
		conflict = m.cfg.compareIfCredible(rejected, h.History, h.From, cmp.Or(h.Address, c.RemoteAddr().String()))
	}
	reason := cmp.Or(invalid, conflict, rejected)
	if reason == nil && role == pki.Node && h.Was != "" && m.cfg.Reconciled != nil {
		m.cfg.Reconciled(h.Was)
	}
	if reason != nil {
		answer.Refusal = reason.Error()
		answer.Removed, _ = errors.AsType[*RemovedError](reason)
	}
	if err := writeMessage(c.Conn, answer); err != nil {
		return "", err
	}
	return h.Protocol, reason
}

// settingsFor returns the settings for a client that wants to enrol and nothing else,
// or those for members.
func (m *Mesh) settingsFor(client *tls.ClientHelloInfo) (*tls.Config, error) {
	if slices.Equal(client.SupportedProtos, []string{string(Enrol)}) {
		return m.enrolling.GetConfigForClient(client)
	}
	return m.server.GetConfigForClient(client)
}

// recognise notes whose certificate was shown, if one was.
func (cfg *Config) recognise(c *Conn, state tls.ConnectionState) (err error) {
	if len(state.PeerCertificates) == 0 {
		return nil // settings for members ask for one
	}
	if c.Peer.Identity, err = pki.IdentityOf(state.PeerCertificates[0]); err != nil {
		return err
	}
	c.Peer.Name = c.Peer.Identity.Name
	return cfg.sign(c, state.PeerCertificates[0])
}

// admit says why a member is refused, nil if it is not.
func (cfg *Config) admit(id pki.Identity) error {
	if cfg.Admitted == nil {
		return nil
	}
	return cfg.Admitted(id)
}

// sign notes which authority signed the certificate of the other side. It was verified,
// but an authority may have gone in between.
func (cfg *Config) sign(c *Conn, certificate *x509.Certificate) error {
	if c.Peer.Signer = cfg.TLS.SignerOf(certificate); c.Peer.Signer == "" {
		return pki.ErrOtherAuthority
	}
	if c.mesh != nil {
		c.mesh.vouched(c, certificate.Subject.CommonName)
	}
	return nil
}

// check returns why a greeting is refused, nil if it is not.
func (m *Mesh) check(h hello, role pki.Role, name, negotiated string) error {
	mine := m.cfg.Cluster()
	switch {
	case m.listeners[h.Protocol] == nil || h.Protocol == Enrol:
		return fmt.Errorf("protocol %q is not known", h.Protocol)
	case negotiated != "" && negotiated != string(h.Protocol):
		return fmt.Errorf("protocol %q was negotiated, but %q is requested", negotiated, h.Protocol)
	case m.server != nil && negotiated == "":
		return errors.New("no protocol was negotiated")
	case role != pki.Node && h.Protocol != Feed:
		return fmt.Errorf("a %s may not use protocol %q", role, h.Protocol)
	case role == pki.Sidecar && h.From != name:
		return fmt.Errorf("the certificate names %q, but the member identifies itself as %q", name, h.From)
	case h.From == "" || h.From == m.cfg.ID:
		return fmt.Errorf("the caller's ID %q is invalid", h.From)
	case h.To != "" && h.To != m.cfg.ID:
		return fmt.Errorf("this is node %s, not %s", m.cfg.ID, h.To)
	case h.Protocol == Raft && (h.To == "" || h.Cluster == "" || mine == ""):
		return errors.New("a Raft connection requires the ID of the target node, and two nodes that belong to one cluster")
	case h.Cluster != "" && mine != "" && h.Cluster != mine:
		return fmt.Errorf("this is cluster %s, not %s", mine, h.Cluster)
	}
	return nil
}

// Dial connects to a member. With an id, it connects to that node or to none; the
// error is then [ErrRefused].
func (m *Mesh) Dial(ctx context.Context, p Protocol, id, address string) (*Conn, error) {
	return m.DialBy(ctx, time.Now().Add(greetingTime), p, id, address)
}

// DialBy is [Mesh.Dial] with a deadline for the other host to accept the connection. The handshake may take longer.
func (m *Mesh) DialBy(ctx context.Context, deadline time.Time, p Protocol, id, address string) (*Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, greetingTime)
	defer cancel()
	connecting, stop := context.WithDeadline(ctx, deadline)
	defer stop()
	raw, err := m.cfg.dial(connecting, address)
	if err != nil {
		return nil, err
	}
	c := &Conn{Conn: raw, mesh: m}
	if err := m.keep(c); err != nil {
		raw.Close()
		return nil, err
	}
	return m.cfg.introduce(ctx, c, p, id, address)
}

// Dial connects to a member on behalf of one without a port of its own, such as a
// sidecar. Listen and Advertise of the configuration are not looked at.
func Dial(ctx context.Context, cfg Config, p Protocol, id, address string) (*Conn, error) {
	if cfg.Carrier == nil {
		cfg.Carrier = TCP{}
	}
	ctx, cancel := context.WithTimeout(ctx, greetingTime)
	defer cancel()
	raw, err := cfg.dial(ctx, address)
	if err != nil {
		return nil, err
	}
	return cfg.introduce(ctx, &Conn{Conn: raw}, p, id, address)
}

func (cfg *Config) dial(ctx context.Context, address string) (net.Conn, error) {
	if cfg.TLS == nil && cfg.Carrier == (TCP{}) && !isLoopback(address) {
		return nil, fmt.Errorf("mesh: %s is not a loopback address: certificates are needed", address)
	}
	raw, err := cfg.Carrier.Dial(ctx, address)
	if err != nil {
		return nil, fmt.Errorf("mesh: %w", err)
	}
	return raw, nil
}

// introduce makes a connection ready for a protocol. If that fails it is closed.
func (cfg *Config) introduce(ctx context.Context, c *Conn, p Protocol, id, address string) (*Conn, error) {
	err := cfg.greet(ctx, c, hello{Protocol: p, Cluster: cfg.Cluster(), From: cfg.ID, To: id, History: cfg.history(), Address: cfg.Advertise, Was: cfg.Was}, address)
	if err == nil && c.mesh != nil {
		err = c.mesh.establish(c)
	}
	if err != nil {
		c.Close()
		return nil, fmt.Errorf("mesh: %s: %w", address, err)
	}
	return c, nil
}

func (cfg *Config) history() History {
	if cfg.History == nil {
		return History{}
	}
	return cfg.History()
}

// compare refuses a node whose store has another history.
func (cfg *Config) compare(theirs History, id, address string) error {
	reason := cfg.history().Contradicts(theirs, id, address)
	if reason == "" {
		return nil
	}
	if cfg.Contradicted != nil {
		cfg.Contradicted(id, address, theirs, reason)
	}
	return errors.New(reason)
}

// isReplaced reports whether a certificate was rejected only because a restore or recovery dropped its node.
func (cfg *Config) isReplaced(rejected error) bool {
	removed, is := errors.AsType[*RemovedError](rejected)
	return is && cfg.Replaced != nil && cfg.Replaced(removed.Node)
}

// compareIfCredible is compare for a node whose certificate may have been rejected. A rejected node can only reveal that a
// replaced store is still running. It cannot claim a later store, which would make this one reject changes.
func (cfg *Config) compareIfCredible(rejected error, theirs History, id, address string) error {
	if rejected != nil && (!cfg.isReplaced(rejected) || theirs.Began > cfg.history().Began) {
		return nil
	}
	return cfg.compare(theirs, id, address)
}

func (cfg *Config) greet(ctx context.Context, c *Conn, h hello, address string) error {
	deadline, _ := ctx.Deadline()
	if err := c.SetDeadline(deadline); err != nil {
		return err
	}
	var rejected error
	if cfg.TLS != nil {
		config, err := cfg.TLS.Client(string(h.Protocol))
		if err != nil {
			return err
		}
		secure := tls.Client(c.Conn, config)
		if err := secure.HandshakeContext(ctx); err != nil {
			return err
		}
		if err := cfg.recognise(c, secure.ConnectionState()); err != nil {
			return err
		}
		if rejected = cfg.admit(c.Peer.Identity); rejected != nil && !cfg.isReplaced(rejected) {
			return rejected
		}
		c.Conn = secure
	}
	if err := writeMessage(c.Conn, h); err != nil {
		return err
	}
	var w welcome
	if err := readMessage(c.Conn, &w); err != nil {
		return pki.Refused(err)
	}
	if h.Cluster == w.Cluster && w.Removed == nil { // a removed node belongs to no store that could be in conflict
		if err := cfg.compareIfCredible(rejected, w.History, w.ID, address); err != nil {
			return fmt.Errorf("%w: %w", ErrRefused, err)
		}
	}
	if rejected != nil {
		return rejected
	}
	if w.Removed != nil {
		return fmt.Errorf("%w: %w", ErrRefused, w.Removed)
	}
	if w.Refusal != "" {
		return fmt.Errorf("%w: %s", ErrRefused, w.Refusal)
	}
	c.Peer.ID, c.Peer.Cluster, c.Peer.Site = w.ID, w.Cluster, w.Site
	c.api, c.history = resolveAPI(w.API, address), w.History
	if h.Cluster != "" && w.Cluster != "" && h.Cluster != w.Cluster {
		return fmt.Errorf("%w: it belongs to cluster %s, this node to %s", ErrRefused, w.Cluster, h.Cluster)
	}
	return c.SetDeadline(time.Time{})
}

// listener hands out the connections of one protocol.
type listener struct {
	mesh  *Mesh
	conns chan net.Conn
}

// Accept returns the next connection, a [*Conn].
func (l *listener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.mesh.done:
		return nil, net.ErrClosed
	}
}

// Close does nothing: the port is the mesh's.
func (l *listener) Close() error { return nil }

type address string

func (address) Network() string  { return "doorward" }
func (a address) String() string { return string(a) }

// Addr returns where others reach this member.
func (l *listener) Addr() net.Addr { return address(l.mesh.Address()) }
