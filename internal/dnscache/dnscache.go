// Package dnscache connects to the last addresses of a host name while DNS fails. While DNS works, each connection resolves its name.
package dnscache

import (
	"context"
	"errors"
	"net"
	"sync"
	"time"
)

const (
	// lookupTimeout is how long callers wait for a name that has usable addresses. A later response serves the next caller.
	lookupTimeout = time.Second
	// retryInterval is the pause between two lookups during an outage.
	retryInterval = time.Second
	// maxOutage is how long lookups are retried without a caller.
	maxOutage = time.Hour
)

// Security is how a connection authenticates its server. It decides when an old address is safe, which another host may have by now.
type Security int

const (
	// TLS uses the last addresses after timeouts and server failures.
	TLS Security = iota
	// MutualTLS also uses them if the name no longer exists, so that the members of a store can still elect a leader.
	MutualTLS
)

// hosts has a *host for each name. The names are those of settings and of members, so they are few.
var hosts sync.Map

type host struct {
	name    string
	resolve func(context.Context, string) ([]net.IPAddr, error)

	mu           sync.Mutex
	query        *query       // nil: none is running
	addresses    []net.IPAddr // of the last successful lookup
	err          error        // of the last lookup
	failingSince time.Time    // zero: the last lookup has succeeded
	isWithdrawn  bool         // a name server has denied the name since the last success
}

// query is a lookup and its retries. Its callers share one timeout, so only the first second of an outage delays connections.
type query struct {
	deadline time.Time
	answered chan struct{} // closed after the first lookup
}

// findHost returns the host and the port of an address, or nil if the address has no host name.
func findHost(address string) (_ *host, port string) {
	name, port, err := net.SplitHostPort(address)
	if err != nil || name == "" || net.ParseIP(name) != nil {
		return nil, ""
	}
	h, _ := hosts.LoadOrStore(name, &host{name: name, resolve: net.DefaultResolver.LookupIPAddr})
	return h.(*host), port
}

// Prefetch starts to resolve addresses of the form HOST:PORT that may be needed during an outage.
func Prefetch(addresses []string) {
	for _, address := range addresses {
		if h, _ := findHost(address); h != nil {
			h.startQuery()
		}
	}
}

func (h *host) lookUp(ctx context.Context, security Security) ([]net.IPAddr, error) {
	q := h.startQuery()
	var timeout <-chan time.Time
	if usable, _ := h.listUsable(security); usable != nil {
		timeout = time.After(time.Until(q.deadline))
	}
	select {
	case <-q.answered:
	case <-timeout:
	case <-ctx.Done():
		return nil, &net.DNSError{UnwrapErr: ctx.Err(), Err: "the name server has not responded", Name: h.name, IsTimeout: true}
	}
	return h.listUsable(security)
}

func (h *host) listUsable(security Security) ([]net.IPAddr, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.addresses == nil || h.isWithdrawn && security != MutualTLS {
		return nil, h.err
	}
	return h.addresses, nil
}

func (h *host) startQuery() *query {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.query == nil {
		h.query = &query{deadline: time.Now().Add(lookupTimeout), answered: make(chan struct{})}
		go h.runQuery(h.query)
	}
	return h.query
}

func (h *host) runQuery(q *query) {
	needsRetry := h.refresh()
	close(q.answered)
	for needsRetry {
		time.Sleep(retryInterval)
		needsRetry = h.refresh()
	}
}

// refresh resolves the name once, and ends the query unless it needs a retry.
func (h *host) refresh() (needsRetry bool) {
	addresses, err := h.resolve(context.Background(), h.name) // the resolver has its own timeout
	h.mu.Lock()
	defer h.mu.Unlock()
	h.err = err
	switch {
	case err == nil:
		h.addresses = addresses
		h.failingSince = time.Time{}
		h.isWithdrawn = false
	case !isOutage(err):
		h.isWithdrawn = true
	case h.failingSince.IsZero():
		h.failingSince = time.Now()
	}
	if isOutage(err) && h.addresses != nil && time.Since(h.failingSince) < maxOutage {
		return true
	}
	h.query = nil
	return false
}

// isOutage reports a timeout, SERVFAIL, or a name server that cannot be reached.
func isOutage(err error) bool {
	failed, ok := errors.AsType[*net.DNSError](err)
	return ok && (failed.IsTimeout || failed.IsTemporary)
}
