package gateway

import (
	"context"
	"io"
	"net/http"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"
)

const (
	// lingerTime bounds how long a client may go on sending after its answer.
	lingerTime = 10 * time.Second
	// lingerRate is how many bytes a second of such clients are read, of all together: reading a flood of refused
	// uploads as fast as it comes had others wait for a second instead of a millisecond.
	lingerRate = 64 << 20
	// lingerPart is how much is read at a time.
	lingerPart = 64 << 10
)

func newLingering() *rate.Limiter { return rate.NewLimiter(lingerRate, lingerRate) }

// upload is the body of a client's request. The server that read the request closes it.
type upload struct {
	from         io.Reader
	begun, ended atomic.Bool
	read         atomic.Int64 // bytes
	whole        atomic.Bool  // all of it
	flow         *flow        // nil: as fast as it gets
	answered     atomic.Bool  // what follows is thrown away
}

func (u *upload) Read(b []byte) (int, error) {
	u.begun.Store(true)
	n, err := u.from.Read(b)
	u.read.Add(int64(n))
	if err != nil {
		u.ended.Store(true)
		u.whole.Store(err == io.EOF)
	}
	if u.flow != nil && !u.answered.Load() {
		if gone := u.flow.pass(n); err == nil {
			err = gone
		}
	}
	return n, err
}

// Close implements io.Closer.
func (u *upload) Close() error { return nil }

// continueEmpty tells a client that waits for it to send its empty body, which net/http does only for others.
// Without it botocore takes the answer for that of its next upload too, and waits until it times out.
func continueEmpty(w http.ResponseWriter, r *http.Request) {
	if r.ContentLength == 0 && r.Header["Expect"] != nil && r.ProtoAtLeast(1, 1) { // net/http refuses other expectations
		w.WriteHeader(http.StatusContinue)
	}
}

// linger reads the rest of an upload that was answered early. Many clients send all of it before
// they read the answer, which they lose if the connection is closed meanwhile.
func (x *exchange) linger(body *upload) {
	waits := x.in.Header.Get("Expect") != "" && !body.begun.Load() // for a word that it may send
	if body.ended.Load() || waits || x.record.Status == 0 || x.record.Broken {
		return
	}
	control := http.NewResponseController(x.out)
	if control.Flush() == nil && control.SetReadDeadline(time.Now().Add(lingerTime)) == nil {
		x.gateway.discard(x.in.Context(), body)
	}
}

// discard reads a body to its end, or until there is no time left for it.
func (g *Gateway) discard(ctx context.Context, body io.Reader) {
	ctx, cancel := context.WithTimeout(ctx, lingerTime)
	defer cancel()
	for {
		n, err := io.CopyN(io.Discard, body, lingerPart)
		if err != nil || g.lingering.WaitN(ctx, int(n)) != nil {
			return
		}
	}
}
