package gateway

import (
	"bytes"
	"context"
	"io"
	"net/http"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar"
)

// A write that was allowed before its bucket was frozen may still be running afterwards, and the operator's last copy may miss it.
// So the gateway acknowledges a write only if the bucket is still writable at that server after the server has responded. Every
// acknowledged write is then stored before this gateway's sidecar confirms the freeze.

var errMoved = newS3Error(iam.ServiceUnavailable, http.StatusServiceUnavailable,
	"The bucket was frozen or moved during this request, so the change may be lost. Please try again.")

// checkStillWritable returns an error unless a bucket accepts writes at a server.
func (g *Gateway) checkStillWritable(ctx context.Context, bucket, backend string) error {
	if p, err := g.locate(ctx, bucket); err != nil || p.Frozen || p.Backend != backend {
		return errMoved
	}
	return nil
}

// confirmWrite withholds the server's successful response to a write until [Gateway.checkStillWritable] has passed.
func (x *exchange) confirmWrite(out *http.Request, r *http.Response) error {
	switch r.StatusCode {
	case http.StatusOK, http.StatusCreated, http.StatusAccepted, http.StatusNoContent:
	default:
		return nil
	}
	d := &x.decision
	isRead := out.Method == http.MethodGet || out.Method == http.MethodHead || out.Method == http.MethodOptions
	if d.Placement.Backend == "" || isRead {
		return nil
	}
	if !x.operation.Has(s3.Stores) && !sidecar.ChangesData(d.Action) { // the action of a copy is the read of its source
		return nil
	}
	body := &confirmedBody{ReadCloser: r.Body, confirm: func() error {
		err := x.gateway.checkStillWritable(x.in.Context(), d.Bucket, d.Placement.Backend)
		x.outcomeUnknown = x.outcomeUnknown || err != nil
		return err
	}}
	r.Body = body
	if r.ContentLength < 0 { // the server may send the status long before the result
		return nil
	}
	err := body.readRest(nil)
	if err != nil {
		body.Close()
	}
	return err
}

// confirmedBody passes on the padding with which a server keeps a connection alive, and the result only after a confirmation.
type confirmedBody struct {
	io.ReadCloser
	confirm func() error
	result  io.Reader // set after the confirmation
}

func (b *confirmedBody) Read(p []byte) (int, error) {
	if b.result == nil {
		n, err := b.ReadCloser.Read(p)
		if err != io.EOF && (err != nil || isPadding(p[:n])) {
			return n, err
		}
		if err := b.readRest(p[:n]); err != nil {
			return 0, err
		}
	}
	return b.result.Read(p)
}

// readRest reads the body after its first bytes, and confirms the write.
func (b *confirmedBody) readRest(first []byte) error {
	rest, err := io.ReadAll(io.LimitReader(b.ReadCloser, maxListed))
	if err == nil {
		err = b.confirm()
	}
	if err == nil {
		b.result = bytes.NewReader(append(bytes.Clone(first), rest...))
	}
	return err
}

// isPadding reports whether text has only white space and the XML declaration.
func isPadding(text []byte) bool {
	text = bytes.TrimSpace(text)
	return len(text) == 0 || bytes.HasPrefix(text, []byte("<?xml")) && bytes.Count(text, []byte("<")) == 1
}
