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
	"github.com/doorward/doorward/iam/released"
	"github.com/doorward/doorward/internal/forwarded"
	"github.com/doorward/doorward/sidecar"
)

// The paths of MinIO's administration, up to its version, and of its health, which the store
// answers, begin so.
const (
	minioAdmin  = "/minio/admin/v"
	minioHealth = "/minio/health/"
)

// forStore reports whether a request is for the store's API, as a whole: one of IAM, STS or
// MinIO's administration. What else clients ask of a bucket called minio is for the S3 server.
func forStore(r *http.Request) bool {
	path, signed := r.URL.Path, r.Header.Get("Authorization")
	if strings.Contains(signed, "/iam/aws4_request") || strings.Contains(signed, "/sts/aws4_request") {
		return true
	}
	if version, is := strings.CutPrefix(path, minioAdmin); is && len(version) > 1 && '0' <= version[0] && version[0] <= '9' && version[1] == '/' {
		return true
	}
	if strings.HasPrefix(path, minioHealth) && (r.Method == http.MethodGet || r.Method == http.MethodHead) { // nobody signs that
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
		if s3.SendsParameter(name) { // the bucket may stand in the host name
			return false
		}
	}
	media, _, _ := strings.Cut(r.Header.Get("Content-Type"), ";")
	return r.Method == http.MethodPost && strings.EqualFold(strings.TrimSpace(media), "application/x-www-form-urlencoded")
}

func (c *Config) storeNodes() *failover.Transport {
	nodes := failover.Config{Transport: c.StoreTransport, Logger: c.Logger, Followed: func(ctx context.Context) string { return c.Sidecar.StoreAPI(ctx) }}
	if c.Store != nil {
		nodes.URLs = append([]*url.URL{c.Store}, c.MoreStores...)
	}
	return failover.New(nodes)
}

// CheckStore returns an error if Store has the wrong scheme or certificate, or is not a node. It needs StoreTransport, but no Sidecar.
func (c *Config) CheckStore(ctx context.Context) error { return c.storeNodes().CheckSettings(ctx) }

// newStore returns what passes requests to the store's API as they were signed, by a transport. Reached hears
// the index of each change.
func newStore(config *Config, transport http.RoundTripper, reached func(ctx context.Context, index string)) http.Handler {
	if config.Store == nil {
		return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			refuseQuery(w, refusal("NotImplemented", http.StatusNotImplemented, "This gateway serves only S3. IAM and STS require its setting store, which is empty."))
		})
	}
	return &httputil.ReverseProxy{
		Transport: transport,
		Rewrite:   func(r *httputil.ProxyRequest) { readdress(r.Out, r.In, config.Store) },
		ModifyResponse: func(r *http.Response) error {
			reached(r.Request.Context(), r.Header.Get("X-Doorward-Index"))
			return nil
		},
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, err error) {
			config.Logger.Warn("the store is not responding", "store", config.Store.Host, "reason", err)
			w.Header().Set("Retry-After", "1")
			refuseQuery(w, refusal(iam.ServiceUnavailable, http.StatusServiceUnavailable, "The store cannot be reached. Please try again."))
		},
	}
}

// refuseQuery answers a client of IAM or STS, which have errors of another form than S3.
func refuseQuery(w http.ResponseWriter, e *sigv4.Error) {
	id := rand.Text()[:16]
	w.Header().Set("Content-Type", "text/xml")
	w.Header().Set("X-Amzn-Requestid", id)
	w.WriteHeader(e.Status)
	_, _ = w.Write(e.AppendQuery(nil, "https://iam.amazonaws.com/doc/2010-05-08/", id)) // a client that is gone needs none
}

// readdress sends out what came in to the store, which proves the client's signature: Host,
// target and header fields stay. Two further fields tell of the client's connection.
func readdress(out, in *http.Request, store *url.URL) {
	target, query, _ := strings.Cut(in.RequestURI, "?")
	out.URL = &url.URL{Scheme: store.Scheme, Host: store.Host, Opaque: target, RawQuery: query}
	out.Host = in.Host
	out.Header.Set("X-Forwarded-For", "unknown")
	if client := forwarded.Address(in.RemoteAddr); client.IsValid() {
		out.Header.Set("X-Forwarded-For", client.String())
	}
	out.Header.Set("X-Forwarded-Proto", "http")
	if in.TLS != nil {
		out.Header.Set("X-Forwarded-Proto", "https")
	}
}

// stateHeader is the field in which the store hears what the S3 server has of a bucket.
const stateHeader = "X-Doorward-Bucket"

// witnessHeader is the field that proves to the store that it hears a gateway, and not its client.
const witnessHeader = "X-Doorward-Witness"

// vouch gets that proof, which the store wants where only the S3 server can know something.
func (x *exchange) vouch() (err error) {
	if x.witness, err = x.gateway.config.Sidecar.Witness(x.in.Context(), &x.question); err == nil {
		return nil
	}
	if refused, is := errors.AsType[*sigv4.Error](err); is {
		return refused
	}
	return refusal(iam.ServiceUnavailable, http.StatusServiceUnavailable, "The store cannot be reached. Please try again.")
}

// tellStore sends a call on a bucket to the store as the client signed it.
func (x *exchange) tellStore(state string) (*http.Response, error) {
	g := x.gateway
	out := x.in.Clone(x.in.Context())
	out.RequestURI = ""
	out.Body, out.ContentLength, out.TransferEncoding = io.NopCloser(bytes.NewReader(x.raw)), int64(len(x.raw)), nil
	if len(x.raw) == 0 {
		out.Body = http.NoBody
	}
	readdress(out, x.in, g.config.Store)
	if out.Header.Del(stateHeader); state != "" {
		out.Header.Set(stateHeader, state)
	}
	if out.Header.Del(witnessHeader); x.witness != "" {
		out.Header.Set(witnessHeader, x.witness)
	}
	response, err := g.nodes.RoundTrip(out)
	if err != nil {
		g.config.Logger.Warn("the store is not responding", "store", g.config.Store.Host, "reason", err)
		return nil, refusal(iam.ServiceUnavailable, http.StatusServiceUnavailable, "The store cannot be reached. Please try again.")
	}
	g.reached(x.in.Context(), response.Header.Get("X-Doorward-Index"))
	return response, nil
}

// reached notes the index of a change, which later requests have to see. Tenants are not told it: the sidecar
// then says what it has once it knows everything that was changed before. If it cannot be sure, requests are
// decided by what it has, as while it is disconnected.
func (g *Gateway) reached(ctx context.Context, index string) {
	at, err := strconv.ParseUint(index, 10, 64)
	if err != nil {
		return
	}
	if released.ReadIndex(iam.Index(at)).Newest {
		q := sidecar.FromHTTP(&http.Request{Method: http.MethodOptions, Host: "any", RequestURI: "/any/any"}) // a preflight, which counts as no client's request
		q.SourceRewritten, q.MinIndex = true, iam.Index(at)
		var d sidecar.Decision
		g.config.Sidecar.AuthorizeObjects(ctx, &q, &d, func(*sidecar.Decision) {})
		at = uint64(d.Index)
	}
	for {
		least := g.least.Load()
		if at <= least || g.least.CompareAndSwap(least, at) {
			return
		}
	}
}

// bucketCalls are the calls that change or tell the store's record of a bucket, by the action
// that they need.
var bucketCalls = map[string]func(*exchange) error{
	"s3:CreateBucket": (*exchange).createBucket, "s3:DeleteBucket": (*exchange).deleteBucket,
	"s3:PutBucketPolicy": (*exchange).putBucketPolicy, "s3:DeleteBucketPolicy": (*exchange).storeAnswers,
	"s3:GetBucketPolicy": (*exchange).storeAnswers, "s3:GetBucketPolicyStatus": (*exchange).storeAnswers,
	"s3:PutBucketPublicAccessBlock": (*exchange).putBucketPolicy, "s3:GetBucketPublicAccessBlock": (*exchange).storeAnswers,
}

// ownCalls are those whose answer is not the server's alone.
var ownCalls = map[string]func(*exchange) error{
	"s3:ListAllMyBuckets": (*exchange).listBuckets, "s3:GetBucketLocation": (*exchange).location,
}

// bucketCall returns what does such a call, nil for any other.
func (x *exchange) bucketCall() func(*exchange) error {
	if x.decision.Key != "" {
		return nil
	}
	if call := ownCalls[x.decision.Action]; call != nil || x.gateway.config.Store == nil {
		return call
	}
	return bucketCalls[x.decision.Action]
}

// storeAnswers has the store answer.
func (x *exchange) storeAnswers() (err error) {
	if _, err = x.whole(); err != nil {
		return err
	}
	if x.response, err = x.tellStore(""); err != nil {
		return err
	}
	return x.answer()
}

// createBucket makes the record before the server's bucket, so that nobody else can have the
// name, and takes it back if the server refuses; see package api, "Buckets".
func (x *exchange) createBucket() (err error) {
	if _, err = x.whole(); err != nil {
		return err
	}
	state := ""
	switch exists, err := x.exists(); {
	case err != nil:
		return err
	case exists:
		state = "exists"
	}
	if err := x.vouch(); err != nil {
		return err
	}
	if x.response, err = x.tellStore(state); err != nil {
		return err
	}
	if x.response.StatusCode != http.StatusOK {
		return x.answer()
	}
	x.response.Body.Close()
	out, err := x.request()
	if err == nil {
		err = x.forward(out)
	}
	if err == nil && x.response.StatusCode < 300 {
		return x.answer()
	}
	refused := x.response
	if exists, unknown := x.exists(); unknown == nil && !exists {
		if taken, failed := x.tellStore("refused"); failed == nil {
			taken.Body.Close()
		}
	}
	if x.response = refused; err != nil {
		return err
	}
	return x.answer()
}

// exists asks whether the server has the bucket.
func (x *exchange) exists() (bool, error) {
	out := x.to(http.MethodHead, x.decision.Bucket, "", http.Header{contentSum: {sigv4.UnsignedPayload}}, "")
	if err := x.forward(out); err != nil {
		return false, err
	}
	x.response.Body.Close()
	switch status := x.response.StatusCode; {
	case status == http.StatusNotFound:
		return false, nil
	case status == http.StatusBadRequest:
		return false, refusal(s3.InvalidBucketName, http.StatusBadRequest, "The S3 server does not accept this bucket name.")
	case status >= 500:
		return false, refusal(iam.ServiceUnavailable, http.StatusServiceUnavailable, "The S3 server did not report whether the bucket exists. Please try again.")
	}
	return true, nil
}

// deleteBucket deletes the server's bucket, and then the record. It needs to be believed before
// anything is gone.
func (x *exchange) deleteBucket() error {
	if err := x.vouch(); err != nil {
		return err
	}
	out, err := x.request()
	if err == nil {
		err = x.forward(out)
	}
	if err != nil {
		return err
	}
	deleted := x.response
	if deleted.StatusCode >= 300 && deleted.StatusCode != http.StatusNotFound {
		return x.answer()
	}
	told, err := x.tellStore("")
	if err != nil {
		deleted.Body.Close()
		return err
	}
	if told.StatusCode >= 300 {
		deleted.Body.Close()
		x.response = told
		return x.answer()
	}
	told.Body.Close()
	return x.answer()
}

// putBucketPolicy sets or changes what the store keeps of a bucket that the server has.
func (x *exchange) putBucketPolicy() error {
	exists, err := x.exists()
	if err == nil && !exists {
		err = refusal("NoSuchBucket", http.StatusNotFound, "The specified bucket does not exist.")
	}
	if err != nil {
		return err
	}
	return x.storeAnswers()
}
