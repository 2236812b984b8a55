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

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar/protocol"
)

// bucketStands makes a success of the answer that a bucket is the caller's own already, as S3 does in
// us-east-1, where scripts make sure of a bucket that way.
func (x *exchange) bucketStands() {
	d, r := &x.decision, x.response
	if d.Action != "s3:CreateBucket" || r.StatusCode != http.StatusConflict || x.gateway.config.Region != "us-east-1" ||
		d.BucketAccount != d.Account || d.Account == "" {
		return
	}
	text, _ := io.ReadAll(io.LimitReader(r.Body, maxDocument)) // what cannot be read here breaks off for the client, too
	if !bytes.Contains(text, []byte("<Code>BucketAlreadyOwnedByYou</Code>")) {
		r.Body = readAgain(text, r.Body)
		return
	}
	r.Body.Close()
	r.StatusCode, r.Body, r.ContentLength = http.StatusOK, http.NoBody, 0
	r.Header = http.Header{"Location": {"/" + d.Bucket}, "Content-Length": {"0"}}
}

// bucketGone has a bucket no longer count for quotas whose end the answer tells, which measuring would notice later.
func (x *exchange) bucketGone() {
	if d := &x.decision; d.Action == "s3:DeleteBucket" && x.response.StatusCode < 300 {
		_, _ = x.gateway.config.Sidecar.Stored(x.in.Context(), []protocol.Stored{{Bucket: d.Bucket, Gone: true}})
	}
}

// readAgain returns a body of which the beginning was read.
func readAgain(begins []byte, body io.ReadCloser) io.ReadCloser {
	return struct {
		io.Reader
		io.Closer
	}{io.MultiReader(bytes.NewReader(begins), body), body}
}

// answer passes the server's answer on.
func (x *exchange) answer() error {
	x.bucketStands()
	x.bucketGone()
	response := x.response
	defer response.Body.Close()
	header := x.out.Header()
	dropHopByHop(response.Header)
	header["Content-Type"] = nil // otherwise net/http guesses a missing type from the body
	for name, values := range response.Header {
		if !x.console || !aboutOrigins(name) {
			header[spelled(name)] = values
		}
	}
	if header[bucketRegion] != nil || x.looksUpRegion(response.StatusCode) { // clients sign for it next
		header[bucketRegion] = []string{x.gateway.config.Region}
	}
	x.record.Status = response.StatusCode
	x.identify()
	x.out.WriteHeader(response.StatusCode)
	if x.in.Method == http.MethodHead || response.ContentLength == 0 {
		return nil
	}
	out := io.Writer(x.out)
	if response.ContentLength < 0 { // the server may send blanks for minutes to keep the client waiting
		out = prompt{x.out}
	}
	length := response.ContentLength
	if x.down != nil {
		out, length = flowing{out, x.down}, smallBuffer
	}
	n, err := stream(out, response.Body, length)
	if x.record.Sent = n; err != nil {
		x.record.Broken = true
		breakOff(x.out, x.in)
	}
	return nil
}

const bucketRegion = "X-Amz-Bucket-Region"

// looksUpRegion reports whether a response of this status names the region. Clients discover it by a HEAD or GET of a bucket,
// often without credentials, so denials name it too.
func (x *exchange) looksUpRegion(status int) bool {
	reads := x.in.Method == http.MethodHead || x.in.Method == http.MethodGet
	return reads && x.decision.Key == "" && (status == http.StatusOK || status == http.StatusForbidden)
}

// breakOff ends the handler and an answer that has begun, so that the client does not take a part for the whole.
func breakOff(w http.ResponseWriter, r *http.Request) {
	if !r.ProtoAtLeast(1, 1) { // which has no chunks: an orderly close would be the end of the body
		if conn, _, err := http.NewResponseController(w).Hijack(); err == nil {
			reset(conn)
		}
	}
	panic(http.ErrAbortHandler)
}

// reset closes a connection so that reading at its other end fails.
func reset(conn net.Conn) {
	if secure, is := conn.(*tls.Conn); is {
		conn = secure.NetConn()
	}
	if tcp, is := conn.(*net.TCPConn); is {
		_ = tcp.SetLinger(0) // it is closed in any case
	}
	conn.Close()
}

// identify gives the answer an id, by which people find it in logs: the server's, if it has one.
func (x *exchange) identify() string {
	const name = "X-Amz-Request-Id"
	header := x.out.Header()
	if header.Get(name) == "" {
		header[name] = []string{rand.Text()[:16]}
	}
	x.record.ID = header.Get(name)
	return x.record.ID
}

// write answers with an XML document of the gateway's own.
func (x *exchange) write(text []byte) error {
	header := x.out.Header()
	header.Set("Content-Type", "application/xml")
	header.Set("Content-Length", strconv.Itoa(len(text)))
	x.record.Status = http.StatusOK
	x.identify()
	x.readable()
	n, _ := x.out.Write(text) // a client that is gone needs no answer
	x.record.Sent = int64(n)
	return nil
}

// unanswered is what the client hears if the server behind has not answered.
func (x *exchange) unanswered(err error) error {
	if x.in.Context().Err() != nil {
		return context.Canceled // the client is gone
	}
	x.doubtful = x.body == nil || x.body.whole.Load()
	reason := err.Error()
	if strings.Contains(reason, "malformed") { // net/http quotes what came, which may be the rest of an object
		reason = "the response is malformed"
	}
	x.gateway.config.Logger.Warn("the S3 server is not responding", "backend", x.gateway.config.Backend.Host, "reason", reason)
	if failed, ok := errors.AsType[net.Error](err); ok && failed.Timeout() {
		return refusal(iam.ServiceUnavailable, http.StatusServiceUnavailable, "The S3 server did not respond in time. Please try again.")
	}
	if failed, ok := errors.AsType[*net.OpError](err); ok && failed.Op == "dial" {
		x.gateway.known.Store(nil) // another server may take its place
		x.doubtful = false
		return refusal(iam.ServiceUnavailable, http.StatusServiceUnavailable, "The S3 server cannot be reached. Please try again.")
	}
	return refusal(sigv4.InternalError, http.StatusInternalServerError, "The S3 server closed the connection before it responded. Please try again.")
}

// refuse answers with an S3 error.
func (x *exchange) refuse(err error) {
	if errors.Is(err, context.Canceled) && x.in.Context().Err() != nil {
		x.record.Broken = true
		panic(http.ErrAbortHandler)
	}
	e, ok := errors.AsType[*sigv4.Error](err)
	switch {
	case ok:
	case errors.Is(err, io.ErrUnexpectedEOF):
		e = refusal(sigv4.IncompleteBody, http.StatusBadRequest, "The request body is incomplete.")
	default:
		x.gateway.config.Logger.Error("cannot serve a request", "reason", err)
		e = refusal(sigv4.InternalError, http.StatusInternalServerError, "We encountered an internal error. Please try again.")
	}
	x.record.Status, x.record.Code = e.Status, e.Code
	header, id := x.out.Header(), x.identify()
	header.Set("Content-Type", "application/xml")
	if x.looksUpRegion(e.Status) {
		header.Set(bucketRegion, x.gateway.config.Region)
	}
	for _, f := range e.Fields {
		if f.Name == "Region" { // clients look for it in either place
			header.Set(bucketRegion, f.Value)
		}
	}
	switch {
	case e.Status == http.StatusServiceUnavailable:
		header.Set("Retry-After", "1")
	case e.Status < 500:
		x.readable()
	}
	document := e.AppendS3(nil, x.in.URL.Path, id, "")
	header.Set("Content-Length", strconv.Itoa(len(document)))
	x.out.WriteHeader(e.Status)
	if x.in.Method != http.MethodHead {
		n, _ := x.out.Write(document) // a client that is gone needs none
		x.record.Sent = int64(n)
	}
}
