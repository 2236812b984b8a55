package gateway

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"io"
	"net/http"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
)

// maxDocument is the maximum size in bytes of a body that is buffered in memory. It fits a DeleteObjects request
// with 1,000 long keys.
const maxDocument = 4 << 20

// bufferBody reads the body into x.raw, from which it can be read again.
func (x *exchange) bufferBody() error {
	if x.raw != nil {
		return nil
	}
	raw, err := io.ReadAll(io.LimitReader(x.in.Body, maxDocument+1))
	if err != nil {
		return err
	}
	if len(raw) > maxDocument {
		return newS3Error("MaxMessageLengthExceeded", http.StatusBadRequest, "Your request was too big.")
	}
	x.raw = raw
	x.in.Body = io.NopCloser(bytes.NewReader(raw))
	return nil
}

// readDocument buffers and verifies a body that is needed for authorization or is sent to the store.
func (x *exchange) readDocument() (document []byte, err error) {
	if x.document != nil {
		return x.document, nil
	}
	if err := x.bufferBody(); err != nil {
		return nil, err
	}
	body, _, err := x.decodeBody()
	if err != nil {
		return nil, err
	}
	if document, err = io.ReadAll(&checksumReader{from: body, sums: payloadSum(declaredPayloadHash(x.in))}); err != nil { // verified here: the S3 server never receives the client's hash
		return nil, err
	}
	x.document = document
	return document, nil
}

// declaredPayloadHash returns the SHA-256 that the client declares for its body, or [sigv4.UnsignedPayload]. A presigned URL can declare it in the query.
func declaredPayloadHash(r *http.Request) string {
	said := r.Header.Get(contentSum)
	if r.Header["Authorization"] == nil && r.Method != http.MethodGet && r.Method != http.MethodHead {
		for name, values := range r.URL.Query() {
			if strings.EqualFold(name, contentSum) && len(values[0]) == 2*sha256.Size {
				said = values[0]
			}
		}
	}
	if len(said) != 2*sha256.Size {
		return sigv4.UnsignedPayload
	}
	return strings.ToLower(said)
}

// decodeBody returns the body without its aws-chunked framing, and its length, or -1 if unknown. The gateway verifies
// the signatures and checksums in the framing. The S3 server verifies an unframed body, because the gateway
// signs the client's payload hash again.
func (x *exchange) decodeBody() (body io.ReadCloser, length int64, err error) {
	if !strings.HasPrefix(x.in.Header.Get("X-Amz-Content-Sha256"), "STREAMING-") {
		return x.in.Body, x.in.ContentLength, checkUndeclaredFraming(x.in)
	}
	claim, err := streaming.Parse(&x.signedRequest, iam.At(time.Now()))
	if err != nil {
		return nil, 0, err
	}
	var links sigv4.Links
	if claim.Kind() != sigv4.Anonymous && claim.Body() != sigv4.BodyUnsignedTrailer {
		if links, err = x.gateway.config.Sidecar.Links(x.in.Context(), new(claim)); err != nil {
			return nil, 0, err
		}
	}
	unframed, err := claim.Unframe(links, x.in.Body)
	if err != nil {
		return nil, 0, err
	}
	length, err = strconv.ParseInt(x.in.Header.Get("X-Amz-Decoded-Content-Length"), 10, 64)
	x.unframed, x.verifier = unframed, &verifyingReader{from: unframed, left: length}
	return x.verifier, length, err
}

// errFraming rejects an aws-chunked body that is signed as an unframed body.
var errFraming = newS3Error(sigv4.InvalidArgument, http.StatusBadRequest,
	"The body has aws-chunked encoding, but x-amz-content-sha256 does not declare it. Configure the client to sign STREAMING-UNSIGNED-PAYLOAD-TRAILER, or to send no trailing checksum.")

// checkUndeclaredFraming rejects undeclared framing, which would be stored as object content. SDKs send it when configured to leave
// the payload unsigned. A body is unframed if it has no trailer and its decoded length is absent or equals Content-Length.
func checkUndeclaredFraming(r *http.Request) error {
	decoded := r.Header.Get("X-Amz-Decoded-Content-Length")
	if r.Header.Get("X-Amz-Trailer") != "" || decoded != "" && decoded != strconv.FormatInt(r.ContentLength, 10) {
		return errFraming
	}
	return nil
}

// streaming parses the credentials of requests, including denied ones. It does not verify their signatures.
var streaming = &sigv4.Rules{Services: []sigv4.Service{sigv4.S3}, AnyRegion: true, SymmetricOnly: true}

// verifyingReader is a reader that withholds the last byte of a body until the whole body is verified. The S3 server does not
// create the object without that byte.
type verifyingReader struct {
	from   io.Reader // returns io.EOF only if verification succeeds
	left   int64
	failed atomic.Pointer[error] // the read or verification error, if any
	beyond [1]byte
}

func (p *verifyingReader) Read(b []byte) (n int, err error) {
	if len(b) == 0 {
		return 0, nil
	}
	if p.left > 1 {
		n, err = p.from.Read(b[:min(int64(len(b)), p.left-1)])
		p.left -= int64(n)
	} else {
		n, err = p.readLastByte(b)
	}
	if err != nil && err != io.EOF {
		p.failed.Store(new(err))
	}
	return n, err
}

// readLastByte reads the last byte, if any, and returns it only if the body then ends without an error.
func (p *verifyingReader) readLastByte(b []byte) (n int, err error) {
	if p.left == 1 {
		if _, err := io.ReadFull(p.from, b[:1]); err != nil {
			return 0, err
		}
	}
	if err := expectEOF(p.from, &p.beyond); err != nil {
		return 0, err
	}
	n, p.left = int(p.left), 0
	return n, io.EOF
}

// expectEOF returns nil if body is at EOF, and an error if it has more bytes or the read fails. It overwrites beyond.
func expectEOF(body io.Reader, beyond *[1]byte) error {
	switch _, err := io.ReadFull(body, beyond[:]); {
	case errors.Is(err, io.EOF):
		return nil
	case err != nil:
		return err
	}
	return newS3Error(sigv4.IncompleteBody, http.StatusBadRequest, "The body is longer than x-amz-decoded-content-length.")
}

// Close implements io.Closer. The HTTP server closes the client's body.
func (p *verifyingReader) Close() error { return nil }
