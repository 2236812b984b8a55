package middleware

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"runtime/debug"
	"strconv"
	"sync/atomic"
)

// transport passes the gateway's requests to a handler, as an HTTP server would.
type transport struct{ next http.Handler }

// RoundTrip implements [http.RoundTripper].
func (t transport) RoundTrip(out *http.Request) (*http.Response, error) {
	in, err := toServerRequest(out)
	if err != nil {
		return nil, err
	}
	w := &writer{ctx: out.Context(), header: http.Header{}, response: http.Response{Request: out}, started: make(chan error, 1)}
	if in.Body != http.NoBody {
		in.Body = requestBody{in.Body, &w.hasStarted}
	}
	go w.serve(t.next, in)
	select {
	case err = <-w.started:
	case <-w.ctx.Done():
		err = w.ctx.Err()
	}
	if err != nil {
		return nil, err
	}
	return &w.response, nil
}

func toServerRequest(out *http.Request) (*http.Request, error) {
	target := out.URL.RequestURI()
	parsed, err := url.ParseRequestURI(target)
	if err != nil {
		return nil, err
	}
	in := out.WithContext(out.Context()) // a copy
	in.RequestURI, in.URL = target, parsed
	in.Body = cmp.Or[io.ReadCloser](out.Body, http.NoBody)
	in.Header = canonicalize(out.Header)
	delete(in.Header, "Authorization")
	restoreClientInfo(in)
	if in.ContentLength > 0 || in.ContentLength == 0 && in.Method == http.MethodPut {
		in.Header.Set("Content-Length", strconv.FormatInt(in.ContentLength, 10))
	}
	return in, nil
}

// canonicalize returns a copy with the names in canonical form, and without the names that have no values.
func canonicalize(header http.Header) http.Header {
	result := make(http.Header, len(header)+1)
	for name, values := range header {
		for _, value := range values {
			result.Add(name, value)
		}
	}
	return result
}

// requestBody fails once the response has started. The gateway's body would block until the response has ended.
type requestBody struct {
	io.ReadCloser
	hasResponded *atomic.Bool
}

func (b requestBody) Read(p []byte) (int, error) {
	if b.hasResponded.Load() {
		return 0, http.ErrBodyReadAfterClose
	}
	n, err := b.ReadCloser.Read(p)
	if errors.Is(err, io.ErrUnexpectedEOF) {
		return n, errIncompleteBody
	}
	return n, err
}

// errIncompleteBody replaces [io.ErrUnexpectedEOF], which a loop of [io.ReadFull] takes for the last block of a complete body.
var errIncompleteBody = errors.New("the request body is incomplete")

// maxBuffered is the size up to which a response is passed on as a whole, when the handler has returned.
const maxBuffered = 16 << 10

// writer turns what a handler writes into a response.
type writer struct {
	ctx        context.Context
	header     http.Header
	response   http.Response
	buffer     []byte
	pipe       *io.PipeWriter // set if the response has started before the handler returns
	stopWatch  func() bool
	started    chan error
	hasStarted atomic.Bool
}

var errAborted = errors.New("the handler aborted its response")

func (w *writer) serve(next http.Handler, r *http.Request) {
	err := errAborted
	defer func() {
		if cause := recover(); cause != nil && cause != http.ErrAbortHandler {
			slog.Error("the S3 handler panicked", "panic", cause, "stack", string(debug.Stack()))
		}
		w.finish(err)
	}()
	next.ServeHTTP(w, r)
	err = nil
}

func (w *writer) finish(err error) {
	if w.pipe != nil {
		w.stopWatch()
		w.pipe.CloseWithError(err)
		return
	}
	w.WriteHeader(http.StatusOK)
	if r := &w.response; r.ContentLength < 0 && r.Request.Method != http.MethodHead {
		r.ContentLength = int64(len(w.buffer))
	}
	w.start(io.NopCloser(bytes.NewReader(w.buffer)), err)
}

func (w *writer) start(body io.ReadCloser, err error) {
	w.response.Body = body
	w.hasStarted.Store(true)
	w.started <- err
}

// Header implements [http.ResponseWriter].
func (w *writer) Header() http.Header { return w.header }

// WriteHeader implements [http.ResponseWriter].
func (w *writer) WriteHeader(status int) {
	r := &w.response
	if w.hasStarted.Load() || r.StatusCode != 0 || status < http.StatusOK {
		return
	}
	r.StatusCode, r.Status = status, strconv.Itoa(status)+" "+http.StatusText(status)
	r.Header, r.ContentLength = canonicalize(w.header), -1
	if length, err := strconv.ParseInt(r.Header.Get("Content-Length"), 10, 64); err == nil {
		r.ContentLength = length
	}
}

// Write implements [http.ResponseWriter].
func (w *writer) Write(b []byte) (int, error) {
	if w.pipe == nil && len(w.buffer)+len(b) <= maxBuffered {
		w.WriteHeader(http.StatusOK)
		w.buffer = append(w.buffer, b...)
		return len(b), nil
	}
	w.Flush()
	return w.pipe.Write(b)
}

// Flush implements [http.Flusher].
func (w *writer) Flush() {
	if w.pipe != nil {
		return
	}
	w.WriteHeader(http.StatusOK)
	rest, pipe := io.Pipe()
	w.pipe = pipe
	w.stopWatch = context.AfterFunc(w.ctx, func() { pipe.CloseWithError(w.ctx.Err()) }) // the gateway may abandon a response
	w.start(struct {
		io.Reader
		io.Closer
	}{io.MultiReader(bytes.NewReader(w.buffer), rest), rest}, nil)
}
