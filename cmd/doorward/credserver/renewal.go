package credserver

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/doorward/doorward/api/client"
)

const (
	// maxWait is how long a request waits for the store. SDKs wait two seconds for the response.
	maxWait = time.Second
	// maxTick is how often the server reads the clock. A timer for the whole wait would stand still while the machine sleeps.
	maxTick = 10 * time.Second
	// verifyInterval is how often the server looks for a revocation while two of its sessions are valid.
	verifyInterval = time.Minute
)

var errAlreadyExpired = errors.New("the session that the store issued has already expired; check the clocks of this host and the store")

// Temporary is an error of a [Source] that the server treats like an outage, even if the store has rejected the call.
type Temporary struct{ Err error }

func (e Temporary) Error() string { return e.Err.Error() }
func (e Temporary) Unwrap() error { return e.Err }

func isRejection(err error) bool {
	_, isRejected := client.AsRejection(err)
	_, isTemporary := errors.AsType[Temporary](err)
	return isRejected && !isTemporary
}

type heldSession struct {
	client.Session
	expires, renews time.Time
	previousExpires time.Time // applications may use the previous session until then
}

// isDue reports whether the session must be renewed or verified at this tick. The verifications include the last tick at which a
// revocation of the previous session shows.
func (h *heldSession) isDue(tick time.Duration) bool {
	left := time.Until(h.previousExpires)
	return !time.Now().Before(h.renews) || left > 0 && left%verifyInterval <= tick
}

// renew gets the next session. After a rejection, the server has none.
func (s *Server) renew(ctx context.Context) error {
	session, err := s.source.Issue(ctx)
	s.recordResult(err)
	if err != nil {
		if isRejection(err) {
			s.held.Store(nil)
		}
		return err
	}
	expires, err := time.Parse(time.RFC3339, session.Expiration)
	if err != nil {
		return fmt.Errorf("expiration of the session: %w", err)
	}
	now := time.Now()
	if !expires.After(now) {
		return errAlreadyExpired
	}
	next := &heldSession{Session: session, expires: expires, renews: now.Add(expires.Sub(now) / 2)}
	if previous := s.held.Load(); previous != nil {
		next.previousExpires = previous.expires
	}
	s.held.Store(next)
	return nil
}

func (s *Server) recordResult(err error) { s.isStoreDown.Store(err != nil && !isRejection(err)) }

// current returns the session to serve, or nil. During an outage, the held session counts as valid.
func (s *Server) current(ctx context.Context) *heldSession {
	held := s.held.Load()
	if held == nil || s.isStoreDown.Load() && time.Now().Before(held.expires) {
		return held
	}
	ctx, cancel := context.WithTimeout(ctx, maxWait)
	defer cancel()
	s.refresh(ctx, held)
	return s.held.Load()
}

// refresh replaces a session that is missing, due or revoked.
func (s *Server) refresh(ctx context.Context, held *heldSession) {
	if held == nil || !time.Now().Before(held.renews) {
		s.replace(ctx, held, false)
		return
	}
	err := s.source.Verify(ctx, held.Session)
	s.recordResult(err)
	if isRejection(err) {
		s.replace(ctx, held, true)
	}
}

// replace gets another session, unless a concurrent call has. A revoked session is discarded even if that fails.
func (s *Server) replace(ctx context.Context, held *heldSession, isRevoked bool) {
	select {
	case s.renewing <- struct{}{}:
		defer func() { <-s.renewing }()
	case <-ctx.Done():
		s.recordResult(ctx.Err())
		return
	}
	if s.held.Load() != held {
		return
	}
	if isRevoked {
		s.held.Store(nil)
	}
	switch err := s.renew(ctx); {
	case err == nil && s.lastFailure != "":
		s.lastFailure = ""
		s.log.Info("session was renewed")
	case err != nil && !errors.Is(err, context.Canceled) && err.Error() != s.lastFailure:
		s.lastFailure = err.Error()
		s.log.Error("session could not be renewed", "revoked", isRevoked, "error", err)
	}
}

// keepRenewed runs until ctx is done.
func (s *Server) keepRenewed(ctx context.Context) {
	interval := maxTick
	if held := s.held.Load(); held != nil { // a very short session gets several attempts too
		interval = min(interval, held.expires.Sub(held.renews)/4+time.Millisecond)
	}
	tick := time.NewTicker(interval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		if held := s.held.Load(); held == nil || held.isDue(interval) || s.isStoreDown.Load() {
			s.refresh(ctx, held)
		}
	}
}
