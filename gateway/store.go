package gateway

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/xml"
	"errors"
	"io"
	"net/http"
	"net/http/httputil"
	"net/url"
	"strconv"
	"strings"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/gateway/confine"
	"github.com/doorward/doorward/gateway/failover"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/forwarded"
	"github.com/doorward/doorward/sidecar"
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
	out.Header.Set("X-Forwarded-For", "unknown")
	if client := forwarded.Address(in.RemoteAddr); client.IsValid() {
		out.Header.Set("X-Forwarded-For", client.String())
	}
	out.Header.Set("X-Forwarded-Proto", "http")
	if in.TLS != nil {
		out.Header.Set("X-Forwarded-Proto", "https")
	}
}

// stateHeader sends the store the state of a bucket on the S3 server.
const stateHeader = "X-Doorward-Bucket"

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

// bucketCalls are the operations that read or change the store's record of a bucket, by their required action.
var bucketCalls = map[string]func(*exchange) error{
	"s3:CreateBucket": (*exchange).createBucket, "s3:DeleteBucket": (*exchange).deleteBucket,
	"s3:PutBucketPolicy": (*exchange).putBucketPolicy, "s3:DeleteBucketPolicy": (*exchange).proxyToStore,
	"s3:GetBucketPolicy": (*exchange).proxyToStore, "s3:GetBucketPolicyStatus": (*exchange).proxyToStore,
	"s3:PutBucketPublicAccessBlock": (*exchange).putBucketPolicy, "s3:GetBucketPublicAccessBlock": (*exchange).proxyToStore,
}

// ownCalls are the operations whose response the gateway rewrites.
var ownCalls = map[string]func(*exchange) error{
	"s3:ListAllMyBuckets": (*exchange).listBuckets, "s3:GetBucketLocation": (*exchange).serveLocation,
}

// bucketCall returns the handler from [ownCalls] or [bucketCalls], or nil for other operations.
func (x *exchange) bucketCall() func(*exchange) error {
	if x.decision.Key != "" {
		return nil
	}
	if call := ownCalls[x.decision.Action]; call != nil || x.gateway.config.Store == nil {
		return call
	}
	return bucketCalls[x.decision.Action]
}

// proxyToStore sends the request to the store and relays the response.
func (x *exchange) proxyToStore() (err error) {
	if _, err = x.readDocument(); err != nil {
		return err
	}
	if x.response, err = x.sendToStore(""); err != nil {
		return err
	}
	return x.relayResponse()
}

// createBucket creates the record before the server's bucket, which reserves the name, and rolls the record back if
// the server does not create the bucket; see package api/bucket.
func (x *exchange) createBucket() (err error) {
	if _, err = x.readDocument(); err != nil {
		return err
	}
	if err := x.checkNameUnused(); err != nil {
		return err
	}
	if err := x.translateRegion(); err != nil {
		return err
	}
	switch exists, err := x.bucketExists(); {
	case err != nil:
		return err
	case exists && x.decision.Placement == sidecar.Placement{IsNamed: true}:
		return errNameInUse
	case exists:
		return x.createExistingBucket()
	}
	if err := x.fetchWitness(); err != nil {
		return err
	}
	if x.response, err = x.sendToStore(""); err != nil {
		return err
	}
	if x.response.StatusCode != http.StatusOK {
		return x.relayResponse()
	}
	x.response.Body.Close()
	err = x.forwardRequest()
	if err == nil && x.response.StatusCode < 300 {
		return x.relayResponse()
	}
	refused, unknown := x.response, x.outcomeUnknown
	undone := x.rollBackRecord()
	x.response, x.outcomeUnknown = refused, unknown || !undone
	if e, is := errors.AsType[*sigv4.Error](err); is && e.Status >= 500 && !undone {
		return newS3Error(e.Code, e.Status, "The request was applied in part (the bucket's name is reserved). "+e.Message)
	}
	if err != nil {
		return err
	}
	if !undone {
		refused.Header.Del("Retry-After")
	}
	return x.relayResponse()
}

// createExistingBucket changes nothing. Clients such as rclone send it before each upload, so the gateway itself responds to the
// bucket's owner if the store does not.
func (x *exchange) createExistingBucket() (err error) {
	x.response, err = x.sendToStore("exists")
	x.outcomeUnknown = false
	isOwner := x.decision.Account != "" && x.decision.Account == x.decision.BucketAccount
	switch {
	case err != nil && !isOwner:
		return errStoreUnreachable
	case err != nil:
	case x.response.StatusCode < http.StatusInternalServerError || !isOwner:
		return x.relayResponse()
	default:
		x.response.Body.Close()
	}
	const owned = xml.Header + "<Error><Code>BucketAlreadyOwnedByYou</Code>" +
		"<Message>Your previous request to create the named bucket succeeded and you already own it.</Message></Error>"
	x.response = &http.Response{
		StatusCode: http.StatusConflict, Header: http.Header{"Content-Type": {"application/xml"}},
		Body: io.NopCloser(strings.NewReader(owned)), ContentLength: int64(len(owned)),
	}
	return x.relayResponse()
}

// rollBackRecord deletes the record of a bucket that the server has not created, and reports whether the store confirmed that.
func (x *exchange) rollBackRecord() bool {
	if exists, err := x.bucketExists(); err != nil || exists {
		return false
	}
	response, err := x.sendToStore("refused")
	if err != nil {
		return false
	}
	response.Body.Close()
	return response.StatusCode < 300
}

// bucketExists reports whether the server has the bucket.
func (x *exchange) bucketExists() (bool, error) {
	return confine.BucketExists(x.queries(), x.decision.Bucket)
}

// errRecordRemains has status 500, which clients retry too, because the Retry-After of a 503 means that nothing was changed.
var errRecordRemains = newS3Error(sigv4.InternalError, http.StatusInternalServerError,
	"The request was applied in part (the bucket was deleted). The store did not confirm the deletion of its owner and policy. Repeat the request to finish it.")

// deleteBucket deletes the server's bucket, and then the record. It obtains the witness first, so that a failure to
// obtain it deletes nothing.
func (x *exchange) deleteBucket() error {
	if err := x.fetchWitness(); err != nil {
		return err
	}
	if err := x.forwardRequest(); err != nil {
		return err
	}
	deleted := x.response
	if deleted.StatusCode >= 300 && deleted.StatusCode != http.StatusNotFound {
		return x.relayResponse()
	}
	told, err := x.sendToStore("")
	if deleted.StatusCode < 300 && (err != nil || told.StatusCode >= 500) {
		if err == nil {
			told.Body.Close()
		}
		err = errRecordRemains
	}
	if err != nil {
		deleted.Body.Close()
		return err
	}
	if told.StatusCode >= 300 {
		deleted.Body.Close()
		x.response = told
		return x.relayResponse()
	}
	told.Body.Close()
	return x.relayResponse()
}

// putBucketPolicy stores the policy or public access block of a bucket, if the bucket exists on the server.
func (x *exchange) putBucketPolicy() error {
	exists, err := x.bucketExists()
	if err == nil && !exists {
		err = confine.ErrNoSuchBucket
	}
	if err != nil {
		return err
	}
	return x.proxyToStore()
}
