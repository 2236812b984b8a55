package middleware

import (
	"cmp"
	"crypto/tls"
	"errors"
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
	// Public, if set, has the routes that need no authorization, such as GET /healthz. A request that matches one of its patterns
	// bypasses the gateway and the S3 handler. [Serve] rejects a pattern that matches an arbitrary key, such as / or /{bucket}/.
	Public *http.ServeMux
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
