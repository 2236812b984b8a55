package gateway

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"io"
	"net/http"
	"net/http/httputil"
	"net/url"
	"strconv"
	"strings"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/gateway/failover"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/forwarded"
)

// The path prefixes of MinIO's admin API, up to its version number, and of its health checks.
const (
	minioAdmin  = "/minio/admin/v"
	minioHealth = "/minio/health/"
)

// isStoreRequest reports whether a request goes entirely to the store's API: IAM, STS or MinIO's admin API. Other
// requests for a bucket named minio go to the S3 server.
func isStoreRequest(r *http.Request) bool {
	path, signed := r.URL.Path, r.Header.Get("Authorization")
	if strings.Contains(signed, "/iam/aws4_request") || strings.Contains(signed, "/sts/aws4_request") {
		return true
	}
	if version, is := strings.CutPrefix(path, minioAdmin); is && len(version) > 1 && '0' <= version[0] && version[0] <= '9' && version[1] == '/' {
		return true
	}
	if strings.HasPrefix(path, minioHealth) && (r.Method == http.MethodGet || r.Method == http.MethodHead) { // health checks are unsigned
		return signed == "" && !strings.Contains(r.URL.RawQuery, "X-Amz-Signature=")
	}
	if path != "/" && path != "" {
		return false
	}
	query := r.URL.Query()
	if query.Has("Action") {
		return true
	}
	for name := range query {
		if s3.SendsParameter(name) { // a virtual-hosted-style S3 request
			return false
		}
	}
	media, _, _ := strings.Cut(r.Header.Get("Content-Type"), ";")
	return r.Method == http.MethodPost && strings.EqualFold(strings.TrimSpace(media), "application/x-www-form-urlencoded")
}

func (c *Config) storeNodes() *failover.Transport {
	nodes := failover.Config{Transport: c.StoreTransport, Logger: c.Logger, Followed: func(ctx context.Context) string { return c.Sidecar.StoreAPI(ctx) }}
	nodes.Settings = c.StoreSettings
	if c.Store != nil {
		nodes.URLs = append([]*url.URL{c.Store}, c.MoreStores...)
	}
	return failover.New(nodes)
}

// CheckStore returns an error if Store has the wrong scheme or certificate, or is not a node. It needs StoreTransport, but no Sidecar.
func (c *Config) CheckStore(ctx context.Context) error { return c.storeNodes().CheckSettings(ctx) }

// newStore returns a reverse proxy that forwards requests to the store's API with the client's signature. It calls
// [Gateway.awaitIndex] with the index of each change.
func (g *Gateway) newStore(transport http.RoundTripper) http.Handler {
	config := &g.config
	if config.Store == nil {
		return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			writeQueryError(w, newS3Error("NotImplemented", http.StatusNotImplemented, "This gateway serves only S3. IAM and STS require its setting store, which is empty."))
		})
	}
	proxy := &httputil.ReverseProxy{
		Transport: transport,
		Rewrite:   func(r *httputil.ProxyRequest) { g.redirectToStore(r.Out, r.In) },
		ModifyResponse: func(r *http.Response) error {
			g.awaitIndex(r.Request.Context(), r.Header.Get("X-Doorward-Index"))
			return nil
		},
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, err error) {
			if errors.Is(err, failover.ErrBusy) {
				w.Header().Set("Retry-After", "1")
				writeQueryError(w, errStoreBusy)
				return
			}
			g.warnOfStore(err)
			if errors.Is(err, failover.ErrUnconfirmed) {
				writeQueryError(w, errStoreUnconfirmed)
				return
			}
			writeStoreUnreachable(w)
		},
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !g.awaitProof(r.Context()) {
			writeStoreUnreachable(w)
			return
		}
		proxy.ServeHTTP(w, r)
	})
}

func (g *Gateway) warnOfStore(err error) {
	g.storeWarning.Do(func() {
		g.config.Logger.Warn("the store is not responding", "store", g.config.Store.Host, "reason", err)
	})
}

var (
	errStoreUnreachable = newS3Error(iam.ServiceUnavailable, http.StatusServiceUnavailable, "The store cannot be reached. Please try again.")
	errStoreBusy        = newS3Error(iam.ServiceUnavailable, http.StatusServiceUnavailable, "Too many STS calls are waiting at this gateway. Please try again.")
	errStoreUnconfirmed = newS3Error(iam.ServiceUnavailable, http.StatusServiceUnavailable, "The store did not respond, and may have applied the request.")
)

func writeStoreUnreachable(w http.ResponseWriter) {
	w.Header().Set("Retry-After", "1")
	writeQueryError(w, errStoreUnreachable)
}

// writeQueryError sends an error in the format of IAM and STS, which differs from that of S3.
func writeQueryError(w http.ResponseWriter, e *sigv4.Error) {
	writeErrorResponse(w, e, "https://iam.amazonaws.com/doc/2010-05-08/")
}

// writeErrorResponse sends an error inside the element ErrorResponse, with the namespace of an API.
func writeErrorResponse(w http.ResponseWriter, e *sigv4.Error, namespace string) {
	id := rand.Text()[:16]
	w.Header().Set("Content-Type", "text/xml")
	w.Header().Set("X-Amzn-Requestid", id)
	w.WriteHeader(e.Status)
	_, _ = w.Write(e.AppendQuery(nil, namespace, id)) // fails only if the client has disconnected
}

// redirectToStore addresses out to the store. The store verifies the client's signature, so Host, the request target
// and the headers are unchanged. X-Forwarded-For and X-Forwarded-Proto describe the client's connection.
func (g *Gateway) redirectToStore(out, in *http.Request) {
	store := g.config.Store
	target, query, _ := strings.Cut(in.RequestURI, "?")
	out.URL = &url.URL{Scheme: store.Scheme, Host: store.Host, Opaque: target, RawQuery: query}
	if strings.HasPrefix(target, "//") { // in Opaque, it would begin a host name
		out.URL.Opaque = ""
		out.URL.Path, out.URL.RawPath = in.URL.Path, target
	}
	out.Host = in.Host
	g.setProof(out.Header)
	forwarded.Describe(out.Header, in)
}

// stateHeader sends the store the state of a bucket on the S3 server.
const stateHeader = "X-Doorward-Bucket"

// decidedHeader sends the store the index of the decision, which shows whether the bucket's record is newer.
const decidedHeader = "X-Doorward-Decided"

// attemptHeader distinguishes requests that have the same signature.
const attemptHeader = "X-Doorward-Attempt"

// backendHeader sends the store the name of the S3 server. It counts only together with [witnessHeader].
const backendHeader = "X-Doorward-Backend"

// witnessHeader authenticates the gateway to the store, so that a client cannot impersonate it.
const witnessHeader = "X-Doorward-Witness"

// fetchWitness obtains the value of [witnessHeader]. The store requires it for facts that only the S3 server can
// supply.
func (x *exchange) fetchWitness() (err error) {
	if x.witness, err = x.gateway.config.Sidecar.Witness(x.in.Context(), &x.authzRequest); err == nil {
		return nil
	}
	if refused, is := errors.AsType[*sigv4.Error](err); is {
		return refused
	}
	return errStoreUnreachable
}

// sendToStore sends a bucket operation to the store with the client's signature.
func (x *exchange) sendToStore(state string) (*http.Response, error) {
	g := x.gateway
	if !g.awaitProof(x.in.Context()) {
		return nil, errStoreUnreachable
	}
	out := x.in.Clone(x.in.Context())
	out.RequestURI = ""
	out.Body, out.ContentLength, out.TransferEncoding = io.NopCloser(bytes.NewReader(x.raw)), int64(len(x.raw)), nil
	if len(x.raw) == 0 {
		out.Body = http.NoBody
	}
	g.redirectToStore(out, x.in)
	out.Header.Del(stateHeader)
	if state != "" {
		out.Header.Set(stateHeader, state)
	}
	out.Header.Set(decidedHeader, strconv.FormatUint(uint64(x.decision.Index), 10))
	out.Header.Set(attemptHeader, strconv.FormatInt(x.began.UnixNano(), 10))
	out.Header.Del(witnessHeader)
	if x.witness != "" {
		out.Header.Set(witnessHeader, x.witness)
	}
	out.Header.Del(backendHeader)
	if x.decision.Placement.IsNamed {
		out.Header.Set(backendHeader, x.backend.config.Name)
	}
	response, err := g.nodes.RoundTrip(out)
	if err != nil {
		g.warnOfStore(err)
		if errors.Is(err, failover.ErrUnconfirmed) {
			x.outcomeUnknown = true
			return nil, errStoreUnconfirmed
		}
		return nil, errStoreUnreachable
	}
	g.awaitIndex(x.in.Context(), response.Header.Get("X-Doorward-Index"))
	return response, nil
}

// awaitIndex delays the response to a change until the sidecar has it, so that later requests observe it (read-your-writes). Tenants
// receive a placeholder, which means the newest index. If the sidecar cannot catch up in time, requests are evaluated against its
// current state, as during any disconnection.
func (g *Gateway) awaitIndex(ctx context.Context, index string) {
	if at, err := strconv.ParseUint(index, 10, 64); err == nil {
		_ = checkReady(ctx, g.config.Sidecar, iam.Index(at))
	}
}
