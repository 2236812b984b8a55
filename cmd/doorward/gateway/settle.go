package gateway

import (
	"context"
	"net"
	"net/http"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

// Clients wait while a new program replaces this one. A reload therefore waits for long transfers to finish, for at
// most settleLimit.
const (
	settleLimit      = time.Hour
	settlePause      = 50 * time.Millisecond
	shortRequestTime = time.Second            // the maximum duration of a short request
	reconnectGrace   = 250 * time.Millisecond // time for busy clients to receive Connection: close
)

// inFlight counts a server's requests by the generation in which they started, and can pause the acceptance of new
// connections.
type inFlight struct {
	server     *http.Server
	generation atomic.Uint32
	count      [2]atomic.Int64
	closing    atomic.Bool // the gate is closed, and each connection closes after its next response
	closed     atomic.Bool // new requests are aborted
	acceptGate sync.RWMutex
}

func (f *inFlight) countRequests(handler http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		count := &f.count[f.generation.Load()%2]
		count.Add(1)
		defer count.Add(-1)
		if f.closed.Load() {
			panic(http.ErrAbortHandler) // as if the connection had already been closed
		}
		if f.closing.Load() {
			w.Header().Set("Connection", "close")
		}
		handler.ServeHTTP(w, r)
	})
}

// settle waits until no request is in flight, and leaves the gate closed. Requests are served meanwhile. It returns
// early on a signal, when ctx is done, after settleLimit, or if check fails.
func (f *inFlight) settle(ctx context.Context, told <-chan os.Signal, check func() error) error {
	ctx, cancel := context.WithTimeout(ctx, settleLimit)
	defer cancel()
	for {
		settled := f.waitForLongRequests(ctx, told)
		if err := check(); err != nil || !settled || f.pause(ctx) {
			return err
		}
	}
}

// waitForLongRequests waits until all requests in flight have started recently. It reports false if a signal arrives
// or ctx is done first.
func (f *inFlight) waitForLongRequests(ctx context.Context, told <-chan os.Signal) bool {
	pause := time.NewTicker(settlePause)
	defer pause.Stop()
	for {
		began, before := time.Now(), f.generation.Add(1)-1
		for f.count[before%2].Load() > 0 {
			select {
			case <-pause.C:
			case <-told:
				return false
			case <-ctx.Done():
				return false
			}
		}
		if time.Since(began) < shortRequestTime {
			return true
		}
	}
}

// pause closes the gate and then the connections, so that no request starts that the reload would interrupt. If a
// request in flight takes too long, it reopens the gate and reports false.
func (f *inFlight) pause(ctx context.Context) bool {
	f.acceptGate.Lock()
	f.closing.Store(true)
	ctx, cancel := context.WithTimeout(ctx, shortRequestTime)
	defer cancel()
	pause := time.NewTicker(settlePause)
	defer pause.Stop()
	for began := time.Now(); time.Since(began) < reconnectGrace || !f.close(); {
		select {
		case <-pause.C:
		case <-ctx.Done():
			f.open()
			return false
		}
	}
	return true
}

// close closes idle connections, and reports whether no request is in flight and none can begin.
func (f *inFlight) close() bool {
	f.server.SetKeepAlivesEnabled(false)
	if f.isBusy() {
		return false
	}
	f.closed.Store(true)
	if f.isBusy() { // a request started before closed was set
		f.closed.Store(false)
		return false
	}
	return true
}

func (f *inFlight) isBusy() bool { return f.count[0].Load()+f.count[1].Load() > 0 }

// open opens the gate if it is closed.
func (f *inFlight) open() {
	if f.closing.CompareAndSwap(true, false) {
		f.closed.Store(false)
		f.server.SetKeepAlivesEnabled(true)
		f.acceptGate.Unlock()
	}
}

// waitForGate returns when the gate is open. It releases the lock, because Accept may block for a long time.
func (f *inFlight) waitForGate() {
	f.acceptGate.RLock()
	defer f.acceptGate.RUnlock()
}

// gateListener returns a listener that accepts no connections while the gate is closed.
func (f *inFlight) gateListener(listener net.Listener) net.Listener {
	return gatedListener{listener, f}
}

type gatedListener struct {
	net.Listener
	requests *inFlight
}

func (a gatedListener) Accept() (net.Conn, error) {
	a.requests.waitForGate()
	return a.Listener.Accept()
}

func (a gatedListener) Close() error {
	defer a.requests.open()
	return a.Listener.Close()
}
