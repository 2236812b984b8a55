// Package middleware adds IAM and STS to an S3 server that is an [http.Handler]. It runs Doorward's gateway in the server's process.
//
// The handler receives only allowed requests, rebuilt in path style, with decoded bodies. They have the client's RemoteAddr,
// Traceparent and Tracestate, and all context values except the route of an outer router. Follow three rules:
//   - Replace an object only after reading its whole body without an error. A wrong signature or checksum fails the last read.
//   - Implement or reject the core operations, which include CopyObject and UploadPartCopy, and those in [Config.Supports].
//     HeadBucket, HeadObject, ListObjects, ListObjectsV2 and ListBuckets are required, because the middleware itself sends them.
//   - Wrap the whole S3 router. The handler also receives the middleware's own reads, even for a denied request. Behind a router's
//     Use, or around a single route, they reach the wrong operation, which can destroy data.
package middleware

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/gateway"
	"github.com/doorward/doorward/gateway/compat"
	"github.com/doorward/doorward/gateway/failover"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar"
)

// Config configures the middleware. Only Store is required.
type Config struct {
	// Store is the URL of the store's API, which serves IAM and STS and records the owners and policies of buckets. The web
	// console at this address can browse the buckets.
	Store string
	// StoreTLS configures connections to the store. If nil, the system's certificate authorities are trusted.
	StoreTLS *tls.Config
	// Socket is the path of the sidecar's socket. The default is /run/doorward/sidecar.sock.
	Socket string
	// Authorizer, if set, is an embedded authorizer to use instead of the socket.
	Authorizer *sidecar.Authorizer
	// Region is the region that clients sign for, which the sidecar must accept. The default is us-east-1.
	Region string
	// Supports lists what the handler implements beyond the core operations; the rest is rejected. It takes the operations and
	// groups of the gateway's setting backend_supports, such as tags or versioning, and these names:
	//   - conditional-writes: every write honors If-Match and If-None-Match
	//   - folder-objects: an upload to a/ does not create or replace the object a
	//   - exact-keys: a//b, x/../b, /b and b/ are different keys from a/b and b
	Supports []string
}

// New returns a handler that passes allowed requests to next. Pass the handler to the HTTP server, or mount it at / in another
// router. next must be the whole S3 router, never a single route. The handler logs to [slog.Default].
//
// Background tasks, such as status reports and measurements for quotas, stop when ctx is done. The handler continues to serve
// requests, so that [http.Server.Shutdown] can finish them.
func New(ctx context.Context, next http.Handler, config Config) (http.Handler, error) {
	c, err := config.forGateway(next)
	if err != nil {
		return nil, err
	}
	d, err := newDecider(&config)
	if err != nil {
		return nil, err
	}
	status := d.attach(&c)
	g, err := gateway.New(c)
	if err != nil {
		return nil, fmt.Errorf("middleware: Supports: %w; or %s, %s or %s", err, compat.ConditionalWrites, compat.ExactKeys, compat.FolderObjects)
	}
	go d.run(ctx, g, status)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		defer reportLateUsage(ctx, g)
		g.ServeHTTP(w, withClientInfo(r))
	}), nil
}

// reportLateUsage sends one report of usage if the background task for that has stopped.
func reportLateUsage(ctx context.Context, g *gateway.Gateway) {
	if ctx.Err() != nil {
		g.Report(ctx)
	}
}

func (config *Config) forGateway(next http.Handler) (gateway.Config, error) {
	store, err := url.Parse(config.Store)
	if err != nil || store.Host == "" || store.Scheme != "http" && store.Scheme != "https" || store.User != nil {
		return gateway.Config{}, errStoreURL
	}
	c := gateway.Config{
		Backend: &url.URL{Scheme: "http", Host: iam.MiddlewareBackend}, Type: compat.Middleware, Transport: transport{next},
		Key: sigv4.Credentials{AccessKeyID: "unused"}, Region: cmp.Or(config.Region, "us-east-1"), MeasureQuotasOnly: true,
		Store: store, StoreTransport: gateway.NewStoreTransport(store), Console: []string{gateway.Origin(store)},
		WithCaller: withCaller, Logger: slog.Default(),
	}
	c.StoreTransport.TLSClientConfig = config.StoreTLS
	c.StoreSettings = failover.SettingNames{Store: "Config.Store", Authorities: "Config.StoreTLS"}
	c.AccessLog.IsUnsupported = true
	for _, name := range config.Supports {
		switch name {
		case compat.ConditionalWrites:
			c.Conditions = new(true)
		case compat.ExactKeys:
			c.ExactKeys = new(true)
		case compat.FolderObjects:
			c.FolderObjects = true
		default:
			c.Supports = append(c.Supports, name)
		}
	}
	return c, nil
}

// errStoreURL does not repeat the URL, which may have a password.
var errStoreURL = errors.New("middleware: Store must be the URL of the store's API, such as https://store-1:8470")
