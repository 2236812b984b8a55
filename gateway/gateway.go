package gateway

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/netip"
	"net/url"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/gateway/compat"
	"github.com/doorward/doorward/gateway/failover"
	"github.com/doorward/doorward/internal/forwarded"
	"github.com/doorward/doorward/sidecar"
	"github.com/doorward/doorward/sidecar/protocol"
)

// Sidecar decides about requests. [Inside] and [Socket] are the two.
type Sidecar interface {
	// AuthorizeObjects is that of [sidecar.Authorizer].
	AuthorizeObjects(context.Context, *sidecar.Request, *sidecar.Decision, func(*sidecar.Decision))
	// Witness is that of [sidecar.Authorizer].
	Witness(context.Context, *sidecar.Request) (string, error)
	// SeesBuckets is that of [sidecar.Authorizer].
	SeesBuckets(context.Context, *sidecar.Attested, []string, *sidecar.Decision) []bool
	// Links proves the chunk signatures of a request that was allowed.
	Links(context.Context, *sigv4.Credential) (sigv4.Links, error)
	// Turn says when a request may begin or a body go on that counts against limits.
	Turn(context.Context, *protocol.Turn) (protocol.TurnAnswer, error)
	// Traffic takes what requests have moved that have ended. After an error it is told again.
	Traffic([]protocol.Traffic) error
	// Stored takes what the S3 server says of buckets, and answers which count for a quota.
	Stored(context.Context, []protocol.Stored) ([]protocol.StoredAnswer, error)
	// StoreAPI is that of [sidecar.Authorizer].
	StoreAPI(context.Context) string
}

// Config says what a gateway stands between.
type Config struct {
	Sidecar Sidecar
	// Backend is the URL of the S3 server, without a path.
	Backend *url.URL
	// Key is the server's own, which may do everything there, and Region what it is signed for.
	Key    sigv4.Credentials
	Region string
	// KeySource, if set, renews Key while [Gateway.Run] runs.
	KeySource KeySource
	// ExactKeys says whether the server keeps a//b and x/../b apart from a/b and b. Keys with such
	// segments are refused otherwise. Nil: as the server that it proves to be does.
	ExactKeys *bool
	// Trailers says whether the server takes the checksums of S3, before and behind a body. They
	// are proven here and not passed on otherwise. Nil: as the server that it proves to be does.
	Trailers *bool
	// Conditions says that the server heeds If-Match and If-None-Match at all operations that store or delete, as Amazon S3
	// does. Nil: as the server that it proves to be does.
	Conditions *bool
	// Supports names operations, such as PutBucketWebsite, and groups, such as versioning, that the server supports in
	// addition to those known for it.
	Supports []string
	// AES256 is what happens to writes that request SSE-S3 from a server that ignores it.
	AES256 AES256Mode
	// Hashes says whether the server compares a body with the SHA-256 that is signed. That is done here
	// otherwise. Nil: as the server that it proves to be does.
	Hashes *bool
	// Store is the URL of the store's API, which answers IAM and STS and keeps the policies of
	// buckets; nil: nobody does.
	Store *url.URL
	// MoreStores are the URLs of other nodes to fail over to.
	MoreStores []*url.URL
	// StoreTransport reaches it; nil is [NewTransport].
	StoreTransport *http.Transport
	// Console are the origins of the web console, as [Origin] writes them: its pages may use the gateway.
	Console []string
	// TrustedProxies are the load balancers whose X-Forwarded-For and X-Forwarded-Proto count.
	TrustedProxies []netip.Prefix
	// Transport reaches the server; nil is [NewTransport].
	Transport http.RoundTripper
	// Observe is told of each request that has ended; nil: nobody is.
	Observe func(*Record)
	// Logger is told what an operator can mend; nil: nobody is.
	Logger *slog.Logger
}

// Gateway is the handler. It is safe for concurrent use.
type Gateway struct {
	config  Config
	signer  *backendSigner
	proxies *forwarded.Proxies
	nodes   *failover.Transport
	store   http.Handler
	least   atomic.Uint64 // index of the newest change that passed here
	known   atomic.Pointer[dialect]
	asking  chan struct{} // full while one request finds out the dialect

	traffic   traffic
	lingering *rate.Limiter // of bytes that clients send after their answer
	waiting   atomic.Int64  // requests, for their turn

	administrations map[string]*administration
	declared        compat.Set  // by the settings
	ignoredAES256   atomic.Bool // a write that requested AES256 went to a server that ignores it
}

// New returns a gateway.
func New(config Config) (*Gateway, error) {
	if config.Sidecar == nil || config.Backend == nil || config.Key.AccessKeyID == "" {
		return nil, errors.New("gateway: Sidecar, Backend and Key are required")
	}
	if config.Transport == nil {
		config.Transport = NewTransport()
	}
	config.Transport = withDirect(&config)
	if config.StoreTransport == nil {
		config.StoreTransport = NewTransport()
	}
	if config.Observe == nil {
		config.Observe = func(*Record) {}
	}
	if config.Logger == nil {
		config.Logger = slog.New(slog.DiscardHandler)
	}
	g := &Gateway{config: config, signer: newBackendSigner(config.Key, config.Region), asking: make(chan struct{}, 1), lingering: newLingering()}
	g.proxies, g.nodes = forwarded.New(config.TrustedProxies, config.Logger), config.storeNodes()
	g.store = newStore(&config, informing{g.nodes, g}, g.reached)
	declared, unknown := compat.Declare(config.Supports, g.declaresConditions())
	if err := errors.Join(unknown, config.AES256.Validate()); err != nil {
		return nil, fmt.Errorf("gateway: %w", err)
	}
	g.declared = declared
	g.administrations = make(map[string]*administration, len(administrations))
	for name := range administrations {
		g.administrations[name] = new(administration)
	}
	return g, nil
}

// Run does what a gateway does beside requests, until ctx is done: it finds out which server is behind, tells the
// sidecar what requests have moved, measures buckets that have quotas, renews its credentials and probes the store's nodes.
func (g *Gateway) Run(ctx context.Context) error {
	var parts sync.WaitGroup
	for _, part := range []func(context.Context){g.Inspect, g.Report, g.Measure, g.maintainKey, g.nodes.Watch} {
		parts.Go(func() { part(ctx) })
	}
	parts.Wait()
	return nil
}

// ServeHTTP answers one request. Whatever goes wrong before the server behind has answered
// ends in an S3 error; afterwards the connection is broken off, so that nobody takes part of
// an answer for all of it.
func (g *Gateway) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	continueEmpty(w, r)
	r = g.proxies.Resolve(r)
	if forStore(r) || asksCephUsage(r) {
		g.store.ServeHTTP(w, r)
		return
	}
	dropConnectionOptions(r.Header)
	if link := g.linked(w, r); link != nil {
		link.serve()
		return
	}
	x := &exchange{gateway: g, in: r, out: w, began: time.Now()}
	if r.ContentLength != 0 {
		x.body = &upload{from: r.Body}
		x.in = r.WithContext(r.Context()) // a copy: net/http looks at the body of its own
		x.in.Body = x.body
		defer x.linger(x.body)
	}
	defer x.end()
	switch console := x.fromConsole(); {
	case r.URL.Path == linksPath:
		x.welcome()
		return
	case x.serveFavicon():
		return
	case console && r.Method == http.MethodOptions:
		x.welcome()
		return
	case r.Method == http.MethodOptions:
		if err := x.preflight(); err != nil {
			x.refuse(err)
		}
		return
	}
	err := x.authorize() // may the caller do that?
	if err == nil {
		err = x.refuseAmbiguous() // and would the server do just that?
	}
	if err == nil {
		err = x.checkBackendSupport()
	}
	if err == nil {
		err = x.owned()
	}
	if err == nil {
		err = x.grants()
	}
	if err == nil {
		err = x.countable()
	}
	if err == nil {
		err = x.copyFits()
	}
	switch call := x.bucketCall(); {
	case err != nil:
	case call != nil:
		err = call(x)
	case len(x.listed) > 0:
		err = x.deleteAllowed()
	case x.form != nil:
		err = x.upload()
	default:
		err = x.pass()
	}
	if err != nil && !x.serveExpiredLink(err) {
		x.refuse(err)
	}
}

// pass sends the request on, and the answer back.
func (x *exchange) pass() error {
	out, err := x.request()
	if err == nil {
		err = x.forward(out)
	}
	if err == nil {
		x.locate()
		err = x.answer()
	}
	return err
}
