package gateway

import (
	"net/http"
	"sync"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
)

// maxBodyStall is how long one read from a client can take.
const maxBodyStall = 10 * time.Minute

var errRequestTimeout = newS3Error("RequestTimeout", http.StatusBadRequest, "The client has sent no byte of the request body for ten minutes.")

// bodyWatcher ends the bodies that stall for too long, or whose credential is revoked while they stall. All requests share one
// timer, so that a small upload allocates nothing for it. The zero value is ready to use.
type bodyWatcher struct {
	mu      sync.Mutex
	bodies  map[*exchange]stall
	isArmed bool
}

// stall is the state of a body at the last check.
type stall struct {
	out    http.ResponseWriter
	waits  int64 // [upload.waits]
	length time.Duration
}

func (w *bodyWatcher) add(x *exchange) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.bodies == nil {
		w.bodies = map[*exchange]stall{}
	}
	w.bodies[x] = stall{out: x.out}
	if !w.isArmed {
		w.isArmed = true
		time.AfterFunc(downloadInterval, w.tick)
	}
}

func (w *bodyWatcher) remove(x *exchange) {
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.bodies, x)
}

func (w *bodyWatcher) tick() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.checkLocked()
	w.isArmed = len(w.bodies) > 0
	if w.isArmed {
		time.AfterFunc(downloadInterval, w.tick)
	}
}

func (w *bodyWatcher) checkLocked() {
	for x, last := range w.bodies {
		now := stall{out: last.out, waits: x.body.waits.Load()}
		if now.waits == last.waits {
			now.length = last.length + downloadInterval
		}
		w.bodies[x] = now
		switch {
		case now.waits%2 == 0: // the gateway is not waiting for the client
		case now.length >= maxBodyStall:
			w.endLocked(x, errRequestTimeout)
		case x.isSlow() && x.body.isConfirmable.CompareAndSwap(true, false):
			go w.confirm(x)
		}
	}
}

func (w *bodyWatcher) confirm(x *exchange) {
	revoked := x.findRevocation(x.in.Context())
	if revoked == nil {
		x.body.isConfirmable.Store(true)
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.endLocked(x, revoked)
}

// endLocked fails the blocked read, unless the request has finished.
func (w *bodyWatcher) endLocked(x *exchange, cause *sigv4.Error) {
	if last, isRunning := w.bodies[x]; isRunning {
		x.body.endedBy.Store(cause)
		_ = http.NewResponseController(last.out).SetReadDeadline(time.Unix(1, 0))
		delete(w.bodies, x)
	}
}
