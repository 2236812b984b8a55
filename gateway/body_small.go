package gateway

import (
	"bytes"
	"cmp"
	"io"
	"net/http"
	"sync"

	"github.com/doorward/doorward/authz/s3"
)

// maxSmallUpload is the size of the largest upload that is read and verified before it is forwarded. It fits into the
// buffers of a socket, so the write does not wait for a server that has already responded.
const maxSmallUpload = 32 << 10

// smallUpload is a complete, verified body, which [direct] sends together with its headers.
type smallUpload struct {
	bytes.Reader
	buffer [maxSmallUpload]byte
	beyond [1]byte
}

var smallUploads = sync.Pool{New: func() any { return new(smallUpload) }}

// Close implements [io.Closer].
func (*smallUpload) Close() error { return nil }

// isSmallUpload reports whether out has a small body that the server reads completely before it reports success.
func (x *exchange) isSmallUpload(out *http.Request) bool {
	if !x.operation.Has(s3.StoresBody) || out.ContentLength <= 0 || out.ContentLength > maxSmallUpload {
		return false
	}
	transport, isDirect := x.backend.config.Transport.(*direct)
	return isDirect && transport.canSend(out)
}

// forwardSmallUpload reads the body of out, and forwards it unless it is rejected.
func (x *exchange) forwardSmallUpload(out *http.Request) (*http.Response, error) {
	body := smallUploads.Get().(*smallUpload)
	defer smallUploads.Put(body) // direct reads it only during RoundTrip
	content := body.buffer[:out.ContentLength]
	_, err := io.ReadFull(out.Body, content)
	if err == nil {
		err = expectEOF(out.Body, &body.beyond)
	}
	if failed := x.verificationFailure(); failed != nil {
		return nil, failed
	}
	if err != nil {
		return nil, cmp.Or(x.in.Context().Err(), io.ErrUnexpectedEOF)
	}
	body.Reset(content)
	out.Body = body
	delete(out.Header, "Expect")
	return x.forward(out)
}
