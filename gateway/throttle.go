package gateway

import (
	"context"
	"errors"
	"io"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/sidecar"
	"github.com/doorward/doorward/sidecar/protocol"
)

// This file implements throttling: requests over a rate limit are queued, and bodies are slowed to their bandwidth limits.

// maxQueued is the maximum number of queued requests across all clients. Each holds a connection and a few kilobytes.
// The sidecar bounds the queue of each individual limit.
const maxQueued = 8192

var errQueueFull = newS3Error(sigv4.SlowDown, http.StatusServiceUnavailable, "Please reduce your request rate: too many requests are queued.")

// waitForTurn blocks until the rate limits admit the given number of requests. paid means that the client had a turn before that number was known.
func (x *exchange) waitForTurn(requests int, allowed, paid bool) error {
	g := x.gateway
	defer g.waiting.Add(-1)
	if g.waiting.Add(1) > maxQueued {
		return errQueueFull
	}
	t := protocol.Turn{AccessKey: string(x.decision.AccessKey), Requests: uint64(requests), Paid: paid}
	if allowed {
		t.Bucket = x.decision.Bucket // bodies are charged as they stream; here they only wait for earlier transfers
		switch {
		case x.body != nil:
			t.Upload = 1
		case x.in.Method == http.MethodGet:
			t.Download = 1
		}
	}
	err := sidecar.TakeTurn(x.in.Context(), t, g.config.Sidecar.Turn)
	if _, refused := errors.AsType[*sigv4.Error](err); refused {
		x.record.setDecision(&x.decision, x.operation, false)
	}
	return err
}

// flow throttles one direction of an exchange whose client or bucket has a limit.
type flow struct {
	x        *exchange
	download bool
	moved    atomic.Uint64 // bytes charged so far
	fast     atomic.Bool   // piece is at its maximum

	mu            sync.Mutex
	unpaid, piece uint64
	lastCharge    time.Time
}

// A piece is the number of bytes transferred between calls to the sidecar. It doubles while the limits have headroom, so fast
// transfers need few calls, and halves when many transfers share a limit, so each makes progress every few seconds.
const (
	minPiece, firstPiece, maxPiece = 4 << 10, 64 << 10, 1 << 20
	shortRest, longRest            = 10 * time.Millisecond, time.Second
)

// throttleBodies applies the caller's and the bucket's bandwidth limits to both bodies of an allowed exchange.
func (x *exchange) throttleBodies() {
	x.downloadFlow = &flow{x: x, download: true, piece: firstPiece}
	if x.body != nil {
		x.body.flow = &flow{x: x, piece: firstPiece}
	}
}

// pass counts n transferred bytes, and blocks until the limits allow more.
func (f *flow) pass(n int) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.unpaid += uint64(n); f.unpaid < f.piece {
		return nil
	}
	began := time.Now()
	ctx := f.x.in.Context()
	if f.payLocked(ctx, f.x.gateway.config.Sidecar.Turn) != nil && ctx.Err() != nil { // an unavailable sidecar does not abort a transfer in progress
		return ctx.Err()
	}
	switch took := time.Since(began); {
	case took > longRest:
		f.piece = max(f.piece/2, minPiece)
	case began.Sub(f.lastCharge) < shortRest:
		f.piece = min(f.piece*2, maxPiece)
	}
	f.lastCharge = began
	f.fast.Store(f.piece == maxPiece)
	return nil
}

// isFast reports whether the limits have so much headroom that a large buffer pays. A nil flow is unlimited.
func (f *flow) isFast() bool { return f == nil || f.fast.Load() }

// chargeRemainder charges the remaining bytes of both directions in one call to the sidecar, without waiting for a turn.
func (x *exchange) chargeRemainder() {
	t := protocol.Turn{AccessKey: string(x.decision.AccessKey), Bucket: x.decision.Bucket, Download: x.downloadFlow.takeUncharged()}
	if x.body != nil {
		t.Upload = x.body.flow.takeUncharged()
	}
	if t.Upload > 0 || t.Download > 0 {
		_, _ = x.gateway.config.Sidecar.Turn(context.WithoutCancel(x.in.Context()), &t)
	}
}

// takeUncharged returns the bytes not yet charged and marks them as charged.
func (f *flow) takeUncharged() uint64 {
	if f == nil || !f.mu.TryLock() { // pass is still waiting, for bytes that are already charged
		return 0
	}
	defer f.mu.Unlock()
	rest := f.unpaid
	f.moved.Add(rest)
	f.unpaid = 0
	return rest
}

func (f *flow) payLocked(ctx context.Context, ask func(context.Context, *protocol.Turn) (protocol.TurnAnswer, error)) error {
	d := &f.x.decision
	t := protocol.Turn{AccessKey: string(d.AccessKey), Bucket: d.Bucket}
	if f.download {
		t.Download = f.unpaid
	} else {
		t.Upload = f.unpaid
	}
	f.moved.Add(f.unpaid)
	f.unpaid = 0
	return sidecar.TakeTurn(ctx, t, ask)
}

// throttledWriter is a writer throttled by a [flow].
type throttledWriter struct {
	io.Writer
	*flow
}

func (w throttledWriter) Write(b []byte) (int, error) {
	n, err := w.Writer.Write(b)
	if err == nil {
		err = w.pass(n)
	}
	return n, err
}

// Turn implements [Sidecar].
func (s Inside) Turn(_ context.Context, t *protocol.Turn) (protocol.TurnAnswer, error) {
	return s.Authorizer.Turn(t), nil
}

// Turn implements [Sidecar].
func (s Socket) Turn(ctx context.Context, t *protocol.Turn) (protocol.TurnAnswer, error) {
	answer, err := s.Client.Turn(ctx, t)
	if err != nil {
		return answer, s.mapSidecarError(ctx, err)
	}
	return answer, nil
}
