package gateway

import (
	"context"
	"errors"
	"io"
	"net/http"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/doorward/doorward/authz/sigv4"
)

const (
	// lingerTime is the maximum time for which the gateway keeps reading an upload after it has sent the response.
	lingerTime = 10 * time.Second
	// lingerRate limits the draining of all such uploads together, in bytes per second. Without a limit, a flood of
	// rejected uploads raises the latency of other requests from a millisecond to a second.
	lingerRate = 64 << 20
	// lingerPart is the number of bytes drained at a time.
	lingerPart = 64 << 10
)

func newDrainLimiter() *rate.Limiter { return rate.NewLimiter(lingerRate, lingerRate) }

// upload wraps the body of a client's request. The HTTP server closes the underlying body.
type upload struct {
	from     io.Reader
	ended    atomic.Bool
	read     atomic.Int64 // bytes
	whole    atomic.Bool  // the body was read to EOF
	flow     *flow        // the bandwidth limit; nil if unlimited
	answered atomic.Bool  // the response was sent; further bytes are discarded and bypass flow

	// For the [bodyWatcher]:
	waits         atomic.Int64 // counts the starts and the ends of reads, so it is odd during one
	isConfirmable atomic.Bool  // this is authorized object content, and no confirmation is running
	endedBy       atomic.Pointer[sigv4.Error]
}

// wrapBody returns a copy of r whose body is an upload. net/http inspects the body of the original.
func wrapBody(r *http.Request) (*http.Request, *upload) {
	both := &struct {
		request http.Request
		body    upload
	}{request: *r, body: upload{from: r.Body}}
	both.request.Body = &both.body
	return &both.request, &both.body
}

func (u *upload) Read(b []byte) (int, error) {
	u.waits.Add(1)
	n, err := u.from.Read(b)
	u.waits.Add(1)
	u.read.Add(int64(n))
	if err != nil {
		u.whole.Store(err == io.EOF)
		u.ended.Store(true)
	}
	if u.flow != nil && !u.answered.Load() {
		gone := u.flow.pass(n)
		if err == nil {
			err = gone
		}
	}
	return n, err
}

// hasFailed reports whether the client has not delivered its body. u is nil for a request without one.
func (u *upload) hasFailed() bool { return u != nil && u.ended.Load() && !u.whole.Load() }

// isClosed reports whether the HTTP server has closed the underlying body.
func (u *upload) isClosed() bool {
	_, err := u.from.Read(nil)
	return errors.Is(err, http.ErrBodyReadAfterClose)
}

// Close implements io.Closer.
func (u *upload) Close() error { return nil }

// continueEmpty sends 100 Continue for an empty body; net/http does so only for non-empty bodies. Without it,
// botocore treats this response as the response to its next upload too, and waits until it times out.
func continueEmpty(w http.ResponseWriter, r *http.Request) {
	if r.ContentLength == 0 && expectsContinue(r) {
		w.WriteHeader(http.StatusContinue)
	}
}

func expectsContinue(r *http.Request) bool {
	return r.Header["Expect"] != nil && r.ProtoAtLeast(1, 1) // net/http rejects any Expect value other than 100-continue
}

// linger drains the rest of an upload after an early response (lingering close). Many clients send the whole body
// before they read the response, and lose the response if the connection is closed first. AWS's CRT does so despite its Expect header.
func (x *exchange) linger(body *upload) {
	if body.ended.Load() || x.record.Status == 0 || x.record.Broken {
		return
	}
	control := http.NewResponseController(x.out)
	if control.Flush() != nil || control.SetReadDeadline(time.Now().Add(lingerTime)) != nil {
		return
	}
	if expectsContinue(x.in) && body.isClosed() {
		x.lingerOnConnection(control)
		return
	}
	x.gateway.discard(x.in.Context(), body)
}

// lingerOnConnection drains and closes the connection itself, because net/http closes a body for which it has sent no
// 100 Continue.
func (x *exchange) lingerOnConnection(control *http.ResponseController) {
	if x.out.Header().Get("Content-Length") == "" { // net/http has yet to send the end of the response
		return
	}
	conn, rest, err := control.Hijack()
	if err != nil {
		return
	}
	defer conn.Close()
	if conn.SetReadDeadline(time.Now().Add(lingerTime)) == nil {
		x.gateway.discard(x.in.Context(), rest)
	}
}

// discard drains body at the shared [lingerRate], until EOF or for at most [lingerTime].
func (g *Gateway) discard(ctx context.Context, body io.Reader) {
	ctx, cancel := context.WithTimeout(ctx, lingerTime)
	defer cancel()
	for {
		n, err := io.CopyN(io.Discard, body, lingerPart)
		if err != nil || g.drainLimiter.WaitN(ctx, int(n)) != nil {
			return
		}
	}
}
