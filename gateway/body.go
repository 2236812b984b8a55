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

// maxDocument is the size of the largest body that is read whole, in bytes: the list of a
// DeleteObjects with a thousand long keys.
const maxDocument = 4 << 20

// whole reads a body that the decision turns on, or that the store gets.
func (x *exchange) whole() (document []byte, err error) {
	if x.document != nil {
		return x.document, nil
	}
	if x.raw, err = io.ReadAll(io.LimitReader(x.in.Body, maxDocument+1)); err != nil {
		return nil, err
	}
	if len(x.raw) > maxDocument {
		return nil, refusal("MaxMessageLengthExceeded", http.StatusBadRequest, "Your request was too big.")
	}
	x.in.Body = io.NopCloser(bytes.NewReader(x.raw))
	body, _, err := x.content()
	if err != nil {
		return nil, err
	}
	if document, err = io.ReadAll(&summed{from: body, sums: payloadSum(x.signedSum())}); err != nil { // the server never sees the client's hash
		return nil, err
	}
	x.document = document
	return document, nil
}

// signedSum returns the SHA-256 that the client says its body has, or [sigv4.UnsignedPayload]. A presigned URL can have it in its query.
func (x *exchange) signedSum() string {
	said := x.in.Header.Get(contentSum)
	if x.in.Header["Authorization"] == nil && x.in.Method != http.MethodGet && x.in.Method != http.MethodHead {
		for name, values := range x.in.URL.Query() {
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

// content returns the body without its aws-chunked framing, and its length, -1 if that is not
// known. What the framing carries is proven here, and all else by the server behind, since
// the hash that the client signed is signed again.
func (x *exchange) content() (body io.ReadCloser, length int64, err error) {
	if !strings.HasPrefix(x.in.Header.Get("X-Amz-Content-Sha256"), "STREAMING-") {
		return x.in.Body, x.in.ContentLength, x.unsaidFraming()
	}
	claim, err := streaming.Parse(&x.seen, iam.At(time.Now()))
	if err != nil {
		return nil, 0, err
	}
	var links sigv4.Links
	if claim.Kind() != sigv4.Anonymous && claim.Body() != sigv4.BodyUnsignedTrailer {
		if links, err = x.gateway.config.Sidecar.Links(x.in.Context(), &claim); err != nil {
			return nil, 0, err
		}
	}
	unframed, err := claim.Unframe(links, x.in.Body)
	if err != nil {
		return nil, 0, err
	}
	length, err = strconv.ParseInt(x.in.Header.Get("X-Amz-Decoded-Content-Length"), 10, 64)
	x.unframed, x.proof = unframed, &proof{from: unframed, left: length}
	return x.proof, length, err
}

// errFraming refuses a body in chunks that is signed as one without.
var errFraming = refusal(sigv4.InvalidArgument, http.StatusBadRequest,
	"The body comes in chunks (aws-chunked), but x-amz-content-sha256 says that it does not. Have the client sign STREAMING-UNSIGNED-PAYLOAD-TRAILER, or send no trailing checksum.")

// unsaidFraming refuses a body whose framing would be stored as content: SDKs send such ones if they are told to leave
// the payload unsigned. A size behind the framing that is the body's own says that there is none.
func (x *exchange) unsaidFraming() error {
	decoded := x.in.Header.Get("X-Amz-Decoded-Content-Length")
	if x.in.Header.Get("X-Amz-Trailer") != "" || decoded != "" && decoded != strconv.FormatInt(x.in.ContentLength, 10) {
		return errFraming
	}
	return nil
}

// streaming reads the credentials of requests that the sidecar has allowed.
var streaming = &sigv4.Rules{Services: []sigv4.Service{sigv4.S3}, AnyRegion: true, SymmetricOnly: true}

// proof hands a body on but for its last byte, until the whole is proven. A server that waits
// for that byte makes no object.
type proof struct {
	from   io.Reader // ends with io.EOF only if all holds
	left   int64
	failed atomic.Pointer[error] // why it is not what was signed
}

func (p *proof) Read(b []byte) (n int, err error) {
	if len(b) == 0 {
		return 0, nil
	}
	if p.left > 1 {
		n, err = p.from.Read(b[:min(int64(len(b)), p.left-1)])
		p.left -= int64(n)
	} else {
		n, err = p.last(b)
	}
	if err != nil && err != io.EOF {
		p.failed.Store(&err)
	}
	return n, err
}

// last reads the last byte, if there is one, and then the end.
func (p *proof) last(b []byte) (n int, err error) {
	if p.left == 1 {
		if _, err := io.ReadFull(p.from, b[:1]); err != nil {
			return 0, err
		}
	}
	if err := ends(p.from); err != nil {
		return 0, err
	}
	n, p.left = int(p.left), 0
	return n, io.EOF
}

// ends returns why a body does not end here, as it has to.
func ends(body io.Reader) error {
	var beyond [1]byte
	switch _, err := io.ReadFull(body, beyond[:]); {
	case errors.Is(err, io.EOF):
		return nil
	case err != nil:
		return err
	}
	return refusal(sigv4.IncompleteBody, http.StatusBadRequest, "The body is longer than x-amz-decoded-content-length.")
}

// Close implements io.Closer. The client's body is closed by the server that read the request.
func (p *proof) Close() error { return nil }
