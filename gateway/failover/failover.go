// Package failover sends a gateway's calls to a node of the store that is up.
package failover

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"iter"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// The gateway probes the store's nodes at these intervals, and waits probeTimeout for each response.
const (
	probeInterval        = 5 * time.Second
	probeIntervalFailing = time.Second
	probeTimeout         = 2 * time.Second
)

// endpoint is one way to reach the store's API.
type endpoint struct {
	url       *url.URL
	transport *http.Transport
	settings  SettingNames
}

// SettingNames has the names of the settings that error messages recommend.
type SettingNames struct{ Store, Authorities string }

// Transport is an [http.RoundTripper] that fails over between the nodes of the store: those that
// are configured, then the one that the sidecar follows.
type Transport struct {
	configured []endpoint
	// shared verifies certificates against the first configured host name, for nodes that all
	// have the same certificate. It is nil without TLS.
	shared      *http.Transport
	followedAPI func(context.Context) string
	log         *slog.Logger
	preferred   atomic.Pointer[endpoint] // the node that was ready last
	problem     atomic.Value             // string: the result of the last check
	responded   sync.Map                 // by host: the time.Time of its latest response to a call

	turns    turnQueues
	liveness sync.Map // by the hosts of its nodes: a running *livenessCheck

	rechecking sync.Mutex    // one check at a time is started by failed requests
	rechecks   atomic.Uint64 // how many have begun
}

// Config describes how to reach the store.
type Config struct {
	// URLs are the configured nodes, all with the same scheme.
	URLs      []*url.URL
	Transport *http.Transport
	// Followed returns the HOST:PORT of the API of the node that the sidecar follows, or "".
	Followed func(context.Context) string
	Logger   *slog.Logger
	// Settings defaults to the names in the configuration of `doorward gateway`.
	Settings SettingNames
}

// New returns a transport to the store. It starts nothing.
func New(config Config) *Transport {
	n := &Transport{followedAPI: config.Followed, log: config.Logger, turns: newTurnQueues()}
	settings := cmp.Or(config.Settings, SettingNames{Store: "store", Authorities: "store_authorities"})
	for _, address := range config.URLs {
		n.configured = append(n.configured, endpoint{address, config.Transport, settings})
	}
	if len(config.URLs) > 0 && config.URLs[0].Scheme == "https" {
		n.shared = config.Transport.Clone()
		if n.shared.TLSClientConfig == nil {
			n.shared.TLSClientConfig = &tls.Config{MinVersion: tls.VersionTLS12}
		}
		n.shared.TLSClientConfig.ServerName = config.URLs[0].Hostname()
	}
	return n
}

// Problem describes the configured nodes that failed the last check. It is empty if none did.
func (n *Transport) Problem() string {
	problem, _ := n.problem.Load().(string)
	return problem
}

// followed returns the node that the sidecar follows. It always has the configured scheme, so
// that failing over never drops TLS.
func (n *Transport) followed(ctx context.Context) []endpoint {
	address := n.followedAPI(ctx)
	if address == "" || slices.ContainsFunc(n.configured, func(node endpoint) bool { return node.url.Host == address }) {
		return nil
	}
	first := n.configured[0]
	at := &url.URL{Scheme: first.url.Scheme, Host: address}
	if n.shared == nil {
		return []endpoint{{at, first.transport, first.settings}}
	}
	return []endpoint{{at, first.transport, first.settings}, {at, n.shared, first.settings}}
}

// candidates yields each node once, the preferred one first.
func (n *Transport) candidates(ctx context.Context) iter.Seq[endpoint] {
	return func(yield func(endpoint) bool) {
		preferred := n.preferred.Load()
		if preferred != nil && !yield(*preferred) {
			return
		}
		yieldAll := func(nodes []endpoint) bool {
			for _, node := range nodes {
				tried := preferred != nil && node.url.Host == preferred.url.Host && node.transport == preferred.transport
				if !tried && !yield(node) {
					return false
				}
			}
			return true
		}
		_ = yieldAll(n.configured) && yieldAll(n.followed(ctx))
	}
}

// ErrUnconfirmed is part of the error for a request that a node may have received.
var ErrUnconfirmed = errors.New("the node may have applied the request")

// maxRepeatable is the size of the largest body that is buffered, so that it can be sent to a second node.
const maxRepeatable = 64 << 10

// RoundTrip sends r to the first node that accepts a connection. If that node reports that it has changed nothing, and another node
// is ready, r is sent there. A request that may have been applied is never sent again.
func (n *Transport) RoundTrip(r *http.Request) (*http.Response, error) {
	repeat, err := makeRepeatable(r)
	if err != nil {
		return nil, err
	}
	var actions []string
	if repeat != nil {
		actions = parseActions(repeat())
		r = repeat()
	}
	response, used, err := n.sendToFirst(r, actions)
	if err != nil || response.StatusCode != http.StatusServiceUnavailable || !isUnapplied(response) {
		return response, err
	}
	n.recheck(r.Context())
	if ready := n.preferred.Load(); repeat == nil || ready == nil || ready.url.Host == used.url.Host {
		return response, nil
	}
	response.Body.Close()
	response, _, err = n.sendToFirst(repeat(), actions)
	return response, err
}

// isUnapplied reports whether an error is a node's statement that nothing was changed. A proxy's Retry-After has no such meaning.
func isUnapplied(response *http.Response) bool {
	return response.Header.Get("Retry-After") != "" && response.Header.Get("X-Amzn-Requestid") != ""
}

// makeRepeatable returns a function that returns a copy of r with an unread body, or nil if the body is too large.
func makeRepeatable(r *http.Request) (func() *http.Request, error) {
	if r.Body == nil || r.Body == http.NoBody {
		return func() *http.Request { return r }, nil
	}
	if r.ContentLength <= 0 || r.ContentLength > maxRepeatable {
		return nil, nil
	}
	body, err := io.ReadAll(io.LimitReader(r.Body, maxRepeatable))
	if err != nil {
		return nil, fmt.Errorf("read the request: %w", err)
	}
	return func() *http.Request {
		out := *r
		out.Body = io.NopCloser(bytes.NewReader(body))
		return &out
	}, nil
}

// parseActions returns the actions that a call of the Query API names, usually one. It consumes the body.
func parseActions(r *http.Request) []string {
	parsed := *r
	_ = parsed.ParseForm() // the node rejects a malformed call
	return parsed.Form["Action"]
}

// recheck returns after a check that began after the call. Concurrent callers share it.
func (n *Transport) recheck(ctx context.Context) {
	begun := n.rechecks.Load()
	n.rechecking.Lock()
	defer n.rechecking.Unlock()
	if n.rechecks.CompareAndSwap(begun, begun+1) {
		n.check(context.WithoutCancel(ctx))
	}
}

// sendToFirst sends r to the first node that accepts a connection, and returns that node too.
func (n *Transport) sendToFirst(r *http.Request, actions []string) (*http.Response, endpoint, error) {
	var connected atomic.Pointer[endpoint]
	if !isLongChange(r) {
		call, abort := context.WithCancelCause(r.Context()) // it must outlast this function, for the response's body
		waiting, stop := context.WithCancel(call)
		defer stop()
		go n.abortIfSilent(waiting, &connected, func(cause error) {
			if !createsKey(actions) || connected.Load() == nil {
				abort(cause)
			}
		})
		r = r.WithContext(call)
	}
	if slices.ContainsFunc(actions, isSTSAction) {
		release, err := n.turns.queueFor(actions).awaitTurn(r.Context()) // a silent store also ends this wait
		if err != nil {
			return nil, endpoint{}, err
		}
		defer release()
	}
	var failures []error
	for node := range n.candidates(r.Context()) {
		trace := &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { connected.Store(&node) }}
		response, sent, err := node.send(r.WithContext(httptrace.WithClientTrace(r.Context(), trace)))
		connected.Store(nil)
		if err == nil {
			n.responded.Store(node.url.Host, time.Now())
			if failures != nil {
				n.preferred.Store(&node)
			}
			return response, node, nil
		}
		failures = append(failures, err)
		if sent {
			return nil, node, errors.Join(append(failures, ErrUnconfirmed)...)
		}
		if r.Context().Err() != nil {
			break
		}
	}
	return nil, endpoint{}, errors.Join(failures...)
}

// send sends r to the node. After an error, sent reports whether the node may have received r.
func (node endpoint) send(r *http.Request) (_ *http.Response, sent bool, _ error) {
	var connected atomic.Bool
	out := r.WithContext(httptrace.WithClientTrace(r.Context(), &httptrace.ClientTrace{
		GetConn: func(string) { connected.Store(false) }, // again if the transport itself found a retry safe
		GotConn: func(httptrace.GotConnInfo) { connected.Store(true) },
	}))
	out.URL = new(*r.URL)
	out.URL.Scheme, out.URL.Host = node.url.Scheme, node.url.Host
	if r.Body != nil && r.Body != http.NoBody {
		out.Body = io.NopCloser(r.Body) // the next node may need it
	}
	response, err := node.transport.RoundTrip(out)
	if err == nil && isHTTPSRequired(response) {
		response.Body.Close()
		return nil, true, &misconfigured{fmt.Errorf("the store at %s requires TLS: change the setting %s to https://%[1]s, and set %[3]s if its certificate is private",
			node.url.Host, node.settings.Store, node.settings.Authorities)}
	}
	if err != nil {
		return nil, connected.Load(), node.explain(err)
	}
	return response, true, nil
}

// isHTTPSRequired recognizes the response of a node with TLS to a plain request.
func isHTTPSRequired(response *http.Response) bool {
	return response.TLS == nil && response.StatusCode == http.StatusBadRequest && !response.ProtoAtLeast(1, 1) && len(response.Header) == 0
}

// misconfigured is an error that only a change of settings or certificates fixes.
type misconfigured struct{ error }

// explain adds the node and the remedy to an error of the transport.
func (node endpoint) explain(err error) error {
	if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return &misconfigured{fmt.Errorf("the certificate of the store at %s is not accepted (%w): set %s to a host name in the certificate, and %s to its CA",
			node.url.Host, err, node.settings.Store, node.settings.Authorities)}
	}
	if header, ok := errors.AsType[tls.RecordHeaderError](err); ok && string(header.RecordHeader[:]) == "HTTP/" {
		return &misconfigured{fmt.Errorf("the store at %s does not use TLS: change the setting %s to http://%[1]s, or give the node a certificate", node.url.Host, node.settings.Store)}
	}
	if failed, ok := errors.AsType[*net.OpError](err); ok {
		err = failed.Err // without the local port, so that the same failure has the same text
	}
	return fmt.Errorf("the store at %s is unreachable: %w", node.url.Host, err)
}

// probe returns nil if the node is ready for writes.
func (node endpoint) probe(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, node.url.JoinPath("readyz").String(), nil)
	if err != nil {
		return err
	}
	response, _, err := node.send(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	_, _ = io.CopyN(io.Discard, response.Body, 4096)                                                           // so that the connection is reused
	if response.Header.Get("X-Amzn-Requestid") == "" && response.StatusCode < http.StatusInternalServerError { // a proxy may return 502
		return &misconfigured{fmt.Errorf("the server at %s is not a Doorward node: set %s to the address of a node's API, such as port 8470", node.url.Host, node.settings.Store)}
	}
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("the store at %s is not ready: its /readyz returns %d", node.url.Host, response.StatusCode)
	}
	return nil
}

// probeAll probes nodes in parallel. It returns the first that is ready, or nil, and the errors of the others.
func probeAll(ctx context.Context, nodes []endpoint) (ready *endpoint, failures []error) {
	results := make([]error, len(nodes))
	var probes sync.WaitGroup
	for i, node := range nodes {
		probes.Go(func() { results[i] = node.probe(ctx) })
	}
	probes.Wait()
	if i := slices.Index(results, nil); i >= 0 {
		ready = &nodes[i]
	}
	return ready, slices.DeleteFunc(results, func(err error) bool { return err == nil })
}

// Watch probes the nodes until ctx is done.
func (n *Transport) Watch(ctx context.Context) {
	for len(n.configured) > 0 {
		interval := probeInterval
		if !n.check(ctx) {
			interval = probeIntervalFailing
		}
		select {
		case <-time.After(interval):
		case <-ctx.Done():
			return
		}
	}
}

// check prefers a node that is ready, and reports whether there is one. A node that accepts
// connections but has no quorum or a stalled disk is avoided only through this check.
func (n *Transport) check(ctx context.Context) bool {
	ready, failures := probeAll(ctx, n.configured)
	if ready == nil {
		var more []error
		if ready, more = probeAll(ctx, n.followed(ctx)); ready == nil && len(more) > 0 {
			failures = append(failures, more[0])
		}
	}
	if ctx.Err() != nil {
		return false
	}
	problem := ""
	if len(failures) > 0 {
		effect := "IAM, STS and bucket management fail"
		if ready != nil {
			effect = "using " + ready.url.Host + " instead"
		}
		problem = strings.ReplaceAll(errors.Join(failures...).Error(), "\n", "; ") + "; " + effect
	}
	if ready != nil {
		n.preferred.Store(ready)
	}
	if former := n.problem.Swap(problem); problem != "" && problem != former {
		n.log.Warn("a store node is unavailable", "reason", problem)
	}
	return ready != nil
}

// CheckSettings returns an error if a configured node responds with a scheme or certificate that does
// not match the configuration. A node that is down is not an error.
func (n *Transport) CheckSettings(ctx context.Context) error {
	_, failures := probeAll(ctx, n.configured)
	return errors.Join(slices.DeleteFunc(failures, func(err error) bool {
		_, ok := errors.AsType[*misconfigured](err)
		return !ok
	})...)
}
