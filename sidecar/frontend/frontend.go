package frontend

import (
	"log/slog"
	"net/http"
	"strings"
	"time"

	"golang.org/x/time/rate"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar"
)

// Config says which doors there are.
type Config struct {
	// Proxy is the kind of proxy that asks at /auth; those of [Proxies] ask at /auth/NAME. Nil closes these paths and
	// Keystone's, at which any local user could lock an access key for any client address.
	Proxy *Proxy
	// MinIOToken is what the webhook of MinIO or RustFS must send in Authorization
	// (MINIO_POLICY_PLUGIN_AUTH_TOKEN), and MinIO's audit log; empty closes these paths.
	MinIOToken string
	// MinIOBehindProxy says that clients reach MinIO through a proxy alone, which puts their address in the place of what
	// they sent in X-Forwarded-For. Otherwise a request with such a field has no aws:SourceIp: MinIO takes it from there.
	MinIOBehindProxy bool
	// Busy says that more requests wait than can be answered soon; questions are refused
	// then. Nil: never.
	Busy func() bool
	// Ready says why the sidecar is not fit to be asked, for /readyz; nil asks whether
	// it would decide.
	Ready func() error
	// Metrics serves /metrics; nil: 404.
	Metrics http.Handler
	// Logger gets what could not be answered; nil discards.
	Logger *slog.Logger
}

// New returns the handler of all doors that config opens, and of /livez and /readyz.
func New(config Config, a *sidecar.Authorizer) http.Handler {
	if config.Busy == nil {
		config.Busy = func() bool { return false }
	}
	if config.Ready == nil {
		config.Ready = func() error { return a.Status().Err }
	}
	if config.Metrics == nil {
		config.Metrics = http.NotFoundHandler()
	}
	if config.Logger == nil {
		config.Logger = slog.New(slog.DiscardHandler)
	}
	d := &doors{config: config, authorizer: a, health: Health(a, config.Ready, config.Metrics)}
	d.told.Interval, d.toldOfProxy.Interval = time.Minute, time.Minute
	return http.HandlerFunc(d.serve)
}

type doors struct {
	config      Config
	authorizer  *sidecar.Authorizer
	health      http.Handler
	told        rate.Sometimes // that it is busy
	toldOfProxy rate.Sometimes // that the setting proxy is empty
}

// noStore keeps a proxy from caching a decision. All its queries have the same URL, so one would decide every request.
var noStore = []string{"no-store"}

// serve chooses by the exact path: nothing is cleaned or redirected.
func (d *doors) serve(w http.ResponseWriter, r *http.Request) {
	proxy, pathStyle := d.proxyAt(r.URL.Path)
	if proxy != nil {
		w.Header()["Cache-Control"] = noStore
	}
	switch {
	case r.URL.Path == "/livez", r.URL.Path == "/readyz", r.URL.Path == "/metrics":
		d.health.ServeHTTP(w, r)
	case d.config.Proxy == nil && (proxy != nil || r.URL.Path == "/auth" || strings.HasPrefix(r.URL.Path, "/v3/")):
		d.rejectWithoutProxy(w)
	case d.config.Busy():
		d.throttleBusy(w)
	case proxy != nil && (hasForeign(r.Header) || s3.NamesNewer(r.Header.Get(proxy.Target))):
		proxy.refuse(w, errForeign, "")
	case proxy != nil:
		d.forward(proxy, pathStyle, w, r)
	case r.URL.Path == "/minio/authz" && d.config.MinIOToken != "":
		d.minio(w, r, d.readMinIO)
	case r.URL.Path == "/rustfs/authz" && d.config.MinIOToken != "":
		d.minio(w, r, readRustFS)
	case r.URL.Path == "/minio/audit" && d.config.MinIOToken != "":
		d.log(w, r)
	case r.URL.Path == "/v3/auth/tokens" && r.Method == http.MethodPost:
		keystoneService(w)
	case r.URL.Path == "/v3/s3tokens" && r.Method == http.MethodPost:
		d.keystoneSigner(w, r)
	default:
		d.health.ServeHTTP(w, r)
	}
}

// rejectWithoutProxy names the setting in the log, and in the error that a proxy passes on to its client.
func (d *doors) rejectWithoutProxy(w http.ResponseWriter) {
	d.toldOfProxy.Do(func() {
		d.config.Logger.Warn("rejected a query of a proxy or of Keystone, because the setting proxy is empty")
	})
	new(Proxy).refuse(w, errNoProxy, "")
}

var errNoProxy = &sigv4.Error{
	Code: iam.ServiceUnavailable, Status: http.StatusNotFound,
	Message: "The sidecar serves no proxy. The operator must set its setting proxy.",
}

var errForeign = &sigv4.Error{
	Code: sigv4.InvalidArgument, Status: http.StatusBadRequest,
	Message: "The request has a header field that is not an S3 header, or a subresource that few servers support: the S3 server could perform an operation other than the authorized one.",
}

func hasForeign(header http.Header) bool {
	for name := range header {
		if s3.Foreign(name) {
			return true
		}
	}
	return false
}
