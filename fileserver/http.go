package fileserver

import (
	"io"
	"net/http"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/fileserver/internal/fault"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/transfer"
)

// The limits for reading a body that has been rejected.
const (
	maxDrainedBody = 128 << 20
	drainTimeout   = 10 * time.Second
)

// httpHandler verifies the signatures of requests from the network, and writes the responses of a [Handler].
type httpHandler struct {
	*Handler
	key atomic.Pointer[sigv4.SigningKey] // as last derived
}

var signatureRules = sigv4.S3Rules(region)

// ServeHTTP implements [http.Handler].
func (h *httpHandler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	x := h.newExchange(r)
	response := x.respond(h.authenticate(x))
	defer response.Body.Close()
	if response.StatusCode >= http.StatusBadRequest {
		drain(w, r)
	}
	header := w.Header()
	for name, values := range response.Header {
		if strings.HasPrefix(name, metadataPrefix) { // clients treat these names as case-sensitive
			name = strings.ToLower(name)
		}
		header[name] = values
	}
	w.WriteHeader(response.StatusCode)
	if response.Body != http.NoBody && sendBody(w, r, response) != nil {
		panic(http.ErrAbortHandler) // the client must see that the body is incomplete
	}
}

// drain reads the rest of a rejected upload, such as a part of an upload that has expired. net/http would close the connection,
// so the gateway would see a failed server instead of the error.
func drain(w http.ResponseWriter, r *http.Request) {
	control := http.NewResponseController(w)
	if 0 < r.ContentLength && r.ContentLength <= maxDrainedBody && control.SetReadDeadline(time.Now().Add(drainTimeout)) == nil {
		if _, err := io.Copy(io.Discard, r.Body); err == nil { // otherwise net/http closes the connection, and must not wait either
			_ = control.SetReadDeadline(time.Time{})
		}
	}
}

// sendBody sends a small body in one write with its headers, and a large one with sendfile.
func sendBody(w http.ResponseWriter, r *http.Request, response *http.Response) (err error) {
	var out io.Writer = flushingWriter{w}
	switch length := response.ContentLength; {
	case length > transfer.SmallBuffer:
		_ = http.NewResponseController(w).Flush() // the copy fails too
		_, err = w.(io.ReaderFrom).ReadFrom(response.Body)
		return err
	case length > 0:
		out = transfer.ConnFrom(r.Context()).WithHeaders(w)
	}
	_, err = transfer.Copy(out, response.Body, func() bool { return false })
	return err
}

type flushingWriter struct{ response http.ResponseWriter }

func (w flushingWriter) Write(p []byte) (int, error) {
	n, err := w.response.Write(p)
	if err != nil {
		return n, err
	}
	return n, http.NewResponseController(w.response).Flush()
}

var errUnsigned = fault.AccessDenied("This server accepts only requests that have a signature in the header Authorization. Send other requests to the gateway.")

// authenticate replaces the body of a signed request with one that is decoded and verified. A preflight needs no signature.
func (h *httpHandler) authenticate(x *exchange) error {
	if x.in.Method == http.MethodOptions {
		return nil
	}
	request := sigv4.FromHTTP(x.in, make([]sigv4.Header, 0, 16))
	claim, err := signatureRules.Parse(&request, iam.At(time.Now()))
	switch {
	case err != nil:
		return err
	case claim.Kind() != sigv4.HeaderSigned:
		return errUnsigned
	case string(claim.AccessKeyID()) != h.config.AccessKey:
		return claim.Refuse(sigv4.UnknownAccessKey)
	}
	key := h.key.Load()
	if key == nil || !key.Fits(&claim) {
		key = new(sigv4.DeriveSigningKey(h.config.Secret, claim.Scope()))
		h.key.Store(key)
	}
	verified, err := claim.Verify(key)
	if err != nil || x.in.Method == http.MethodGet || x.in.Method == http.MethodHead {
		return err
	}
	body, err := sigv4.NewBody(&verified, key, x.in.Body)
	if err != nil {
		return err
	}
	x.body.decoded = body
	if mode := claim.Body(); mode != sigv4.BodySigned && mode != sigv4.BodyUnsigned {
		x.length, err = strconv.ParseInt(x.get("X-Amz-Decoded-Content-Length"), 10, 64) // NewBody has checked it
	} else if x.get("X-Amz-Trailer") != "" {
		err = fault.InvalidRequest("A request with x-amz-trailer must declare its chunks in x-amz-content-sha256.")
	}
	return err
}
