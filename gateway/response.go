package gateway

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/transfer"
	"github.com/doorward/doorward/sidecar/protocol"
)

// acceptExistingBucket turns BucketAlreadyOwnedByYou into a success for the bucket's owner, as S3 does in us-east-1.
// Scripts rely on this to ensure that a bucket exists.
func (x *exchange) acceptExistingBucket(r *http.Response) {
	d := &x.decision
	if d.Action != "s3:CreateBucket" || r.StatusCode != http.StatusConflict || x.gateway.config.Region != "us-east-1" ||
		d.BucketAccount != d.Account || d.Account == "" {
		return
	}
	text, _ := io.ReadAll(io.LimitReader(r.Body, maxDocument)) // a read error recurs when the body is relayed
	if !bytes.Contains(text, []byte("<Code>BucketAlreadyOwnedByYou</Code>")) {
		r.Body = prependBody(text, r.Body)
		return
	}
	r.Body.Close()
	r.StatusCode, r.Body, r.ContentLength = http.StatusOK, http.NoBody, 0
	r.Header = http.Header{"Location": {"/" + d.Bucket}, "Content-Length": {"0"}}
}

// reportDeletedBucket removes a deleted bucket from quota usage without waiting for the next scan.
func (x *exchange) reportDeletedBucket(status int) {
	if d := &x.decision; d.Action == "s3:DeleteBucket" && status < 300 {
		x.backend.existingBuckets.Remove(d.Bucket)
		_, _ = x.gateway.config.Sidecar.Stored(x.in.Context(), []protocol.Stored{{Bucket: d.Bucket, Gone: true}})
	}
}

// prependBody returns body preceded by the bytes that were already read from it.
func prependBody(begins []byte, body io.ReadCloser) io.ReadCloser {
	return struct {
		io.Reader
		io.Closer
	}{io.MultiReader(bytes.NewReader(begins), body), body}
}

// relayResponse sends the server's response to the client.
func (x *exchange) relayResponse(response *http.Response) error {
	x.acceptExistingBucket(response)
	x.reportDeletedBucket(response.StatusCode)
	defer response.Body.Close()
	header := x.out.Header()
	dropHopByHop(response.Header)
	header["Content-Type"] = nil // otherwise net/http guesses a missing type from the body
	for name, values := range response.Header {
		if !x.console || !isCORSHeader(name) {
			header[name] = values
		}
	}
	if header[bucketRegion] != nil || x.isRegionLookup(response.StatusCode) { // clients sign later requests for this region
		header[bucketRegion] = []string{x.gateway.config.Region}
	}
	x.writeHeader(response.StatusCode)
	if x.in.Method == http.MethodHead || response.ContentLength == 0 {
		return nil
	}
	if x.decision.AccessKey != "" && (response.ContentLength > transfer.LargeBuffer || x.downloadFlow != nil || x.operation == s3.OpSelectObjectContent) {
		defer x.watchDownload()() // socket buffers take a smaller body at once
	}
	n, err := x.relayBody(response)
	x.record.Sent = n
	if err != nil {
		x.record.Broken = true
		abortResponse(x.out, x.in)
	}
	return nil
}

// relayBody sends the body of the server's response in the cheapest way that suits it.
func (x *exchange) relayBody(response *http.Response) (int64, error) {
	out, length, limit := io.Writer(x.out), response.ContentLength, x.downloadFlow
	if body, is := response.Body.(*directBody); is && body.canSplice() && x.in.TLS == nil && limit == nil {
		return body.splice(out)
	}
	switch {
	case length < 0: // the server may send whitespace as a keepalive for minutes
		out = flushWriter{x.out}
	case length > 2<<10 && length <= transfer.SmallBuffer:
		out = transfer.ConnFrom(x.in.Context()).WithHeaders(x.out)
	case length > transfer.SmallBuffer && x.in.TLS != nil:
		out = transfer.ConnFrom(x.in.Context()).Batch(out)
	}
	if limit != nil {
		out = throttledWriter{out, limit}
	}
	return transfer.Copy(out, response.Body, func() bool { return length > transfer.SmallBuffer && limit.isFast() })
}

const bucketRegion = "X-Amz-Bucket-Region"

// isRegionLookup reports whether a response of this status names the region. Clients discover it by a HEAD or GET of a bucket,
// often without credentials, so denials name it too.
func (x *exchange) isRegionLookup(status int) bool {
	reads := x.in.Method == http.MethodHead || x.in.Method == http.MethodGet
	return reads && x.decision.Key == "" && (status == http.StatusOK || status == http.StatusForbidden)
}

// abortResponse aborts the handler and a response in progress, so that the client detects the truncation.
func abortResponse(w http.ResponseWriter, r *http.Request) {
	if !r.ProtoAtLeast(1, 1) { // HTTP/1.0 has no chunks: an orderly close would look like the end of the body
		if conn, _, err := http.NewResponseController(w).Hijack(); err == nil {
			closeWithReset(conn)
		}
	}
	panic(http.ErrAbortHandler)
}

// closeWithReset closes a connection with a TCP reset, so that the peer's read fails.
func closeWithReset(conn net.Conn) {
	if secure, is := conn.(*tls.Conn); is {
		conn = secure.NetConn()
	}
	if tcp, is := conn.(interface{ SetLinger(int) error }); is {
		_ = tcp.SetLinger(0) // the connection is closed even if this fails
	}
	conn.Close()
}

// setRequestID returns the response's request ID, and generates one if the server sent none.
func (x *exchange) setRequestID() string {
	const name = "X-Amz-Request-Id"
	header := x.out.Header()
	if header.Get(name) == "" {
		header[name] = x.newValues(rand.Text()[:16])
	}
	x.record.ID = header.Get(name)
	return x.record.ID
}

// writeXML responds with an XML document that the gateway generated.
func (x *exchange) writeXML(text []byte) error {
	header := x.out.Header()
	header.Set("Content-Type", "application/xml")
	header.Set("Content-Length", strconv.Itoa(len(text)))
	x.addCORSHeaders()
	x.writeHeader(http.StatusOK)
	n, _ := x.out.Write(text) // fails only if the client has disconnected
	x.record.Sent = int64(n)
	return nil
}

// mapBackendError is [exchange.mapQueryError] for the client's own request, which the server may have applied.
func (x *exchange) mapBackendError(err error) error {
	if x.in.Context().Err() == nil && !x.body.hasFailed() && !errors.Is(err, errUnrouted) {
		x.outcomeUnknown = !isDialError(err) && (x.body == nil || x.body.whole.Load())
	}
	return x.mapQueryError(err)
}

// isDialError reports whether a request has failed before the server could receive it.
func isDialError(err error) bool {
	_, isUntrusted := errors.AsType[*tls.CertificateVerificationError](err)
	failed, ok := errors.AsType[*net.OpError](err)
	return isUntrusted || ok && failed.Op == "dial"
}

// mapQueryError logs a failed request to the S3 server, and returns the error for the client.
func (x *exchange) mapQueryError(err error) error {
	if x.in.Context().Err() != nil {
		return context.Canceled // the client has disconnected
	}
	if x.body.hasFailed() {
		return io.ErrUnexpectedEOF
	}
	if errors.Is(err, errUnrouted) {
		return describeUnrouted(x.decision.Placement.Backend)
	}
	reason := err.Error()
	if strings.Contains(reason, "malformed") { // net/http quotes the received bytes, which may be object content
		reason = "the response is malformed"
	}
	x.gateway.config.Logger.Warn("the S3 server is not responding", "backend", x.backend.config.Backend.Host, "reason", reason)
	if failed, ok := errors.AsType[net.Error](err); ok && failed.Timeout() {
		return newS3Error(iam.ServiceUnavailable, http.StatusServiceUnavailable, "The S3 server did not respond in time. Please try again.")
	}
	if err == errClientClosed {
		return newS3Error(iam.ServiceUnavailable, http.StatusServiceUnavailable, "The S3 server canceled the request. Please try again.")
	}
	if _, isDown := errors.AsType[statusError](err); isDown { // during the detection
		return newS3Error(iam.ServiceUnavailable, http.StatusServiceUnavailable, "The S3 server is unavailable. Please try again.")
	}
	if isDialError(err) {
		x.backend.detected.Store(nil) // a different server may replace it
		return newS3Error(iam.ServiceUnavailable, http.StatusServiceUnavailable, "The S3 server cannot be reached. Please try again.")
	}
	return newS3Error(sigv4.InternalError, http.StatusInternalServerError, "The S3 server closed the connection before it responded. Please try again.")
}

// writeError responds with an S3 error.
func (x *exchange) writeError(err error) {
	if x.body != nil && x.body.endedBy.Load() != nil {
		err = x.rejectUpload(x.body.endedBy.Load())
	}
	if errors.Is(err, context.Canceled) && x.in.Context().Err() != nil {
		x.record.Broken = true
		panic(http.ErrAbortHandler)
	}
	e, ok := errors.AsType[*sigv4.Error](err)
	switch {
	case ok:
	case errors.Is(err, io.ErrUnexpectedEOF), x.body.hasFailed():
		e = newS3Error(sigv4.IncompleteBody, http.StatusBadRequest, "The request body is incomplete.")
	default:
		x.gateway.config.Logger.Error("cannot serve a request", "reason", err)
		e = newS3Error(sigv4.InternalError, http.StatusInternalServerError, "We encountered an internal error. Please try again.")
	}
	x.record.Code = e.Code
	header, id := x.out.Header(), x.setRequestID()
	header.Set("Content-Type", "application/xml")
	if x.isRegionLookup(e.Status) {
		header.Set(bucketRegion, x.gateway.config.Region)
	}
	for _, f := range e.Fields {
		if f.Name == "Region" { // clients read the region from the header or from the body
			header.Set(bucketRegion, f.Value)
		}
	}
	switch {
	case e.Status == http.StatusServiceUnavailable && (!x.outcomeUnknown || x.in.Method == http.MethodGet || x.in.Method == http.MethodHead):
		header.Set("Retry-After", "1")
	case e.Status < 500:
		x.addCORSHeaders()
	}
	document := e.AppendS3(nil, x.in.URL.Path, id, "")
	header.Set("Content-Length", strconv.Itoa(len(document)))
	x.writeHeader(e.Status)
	if x.in.Method != http.MethodHead {
		n, _ := x.out.Write(document) // fails only if the client has disconnected
		x.record.Sent = int64(n)
	}
}
