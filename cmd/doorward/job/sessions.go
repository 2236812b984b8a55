package job

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/doorward/doorward/api/client"
	"github.com/doorward/doorward/cmd/doorward/credserver"
	"github.com/doorward/doorward/iam"
)

// Source issues and revokes the sessions of a job.
type Source interface {
	credserver.Source
	Revoke(context.Context, client.Session) error
}

// These errors end the renewals of a job. They are rejections, so the server discards its session.
var (
	errRevoked = &client.Error{Code: iam.InvalidClientTokenID, Message: "The command's session was revoked, and is not replaced."}
	errExpired = &client.Error{Code: iam.ExpiredToken, Message: "The command's session expired before it could be renewed, and is not replaced."}
)

// isRevocation reports whether the store rejects a session permanently. The sessions of a disabled account return when it is enabled.
func isRevocation(err error) bool {
	return errors.Is(err, &client.Error{Code: iam.InvalidClientTokenID}) &&
		!errors.Is(err, &client.Error{Code: iam.InvalidClientTokenID, Reason: iam.ReasonAccountDisabled})
}

func isExpiration(err error) bool { return errors.Is(err, &client.Error{Code: iam.ExpiredToken}) }

// sessions is the [credserver.Source] of one job. The revocation of any session revokes the others, and ends the renewals. The
// expiration of the last session ends them too, because the store does not report whether an expired session was revoked.
type sessions struct {
	source    Source
	hasIssued bool // written only by the first Issue, before the server starts

	mu        sync.Mutex
	issued    []client.Session
	isRevoked bool
}

// Issue returns the next session. A denied renewal is temporary, so that the previous session is still served.
func (s *sessions) Issue(ctx context.Context) (client.Session, error) {
	if !s.hasIssued {
		s.hasIssued = true
		return s.add(ctx)
	}
	if err := s.check(ctx); err != nil {
		return client.Session{}, err
	}
	session, err := s.add(ctx)
	if err != nil {
		return session, credserver.Temporary{Err: err}
	}
	return session, s.check(ctx) // a revocation may have come between the first check and the new session
}

// Verify checks all unexpired sessions, because the program may still use an older one.
func (s *sessions) Verify(ctx context.Context, _ client.Session) error { return s.check(ctx) }

func (s *sessions) add(ctx context.Context) (client.Session, error) {
	session, err := s.source.Issue(ctx)
	if err == nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.issued = append(s.issued, session)
	}
	return session, err
}

// check returns nil if the store accepts every unexpired session.
func (s *sessions) check(ctx context.Context) error {
	live, isRevoked := s.listLive()
	switch {
	case isRevoked:
		return s.endRenewals(ctx)
	case len(live) == 0:
		return errExpired
	}
	for i, session := range live {
		err := s.source.Verify(ctx, session)
		switch {
		case isRevocation(err):
			return s.endRenewals(ctx)
		case isExpiration(err) && i < len(live)-1: // the store's clock is ahead
		case err != nil:
			return credserver.Temporary{Err: err}
		}
	}
	return nil
}

// endRenewals records a revocation, and revokes the other sessions. If that fails, the next check tries again.
func (s *sessions) endRenewals(ctx context.Context) error {
	s.mu.Lock()
	s.isRevoked = true
	s.mu.Unlock()
	s.revokeAll(ctx, func(string, ...any) {})
	return errRevoked
}

// listLive returns the sessions that may still be valid, oldest first, and whether one is known to be revoked.
func (s *sessions) listLive() (live []client.Session, isRevoked bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.issued = slices.DeleteFunc(s.issued, func(session client.Session) bool {
		expires, err := time.Parse(time.RFC3339, session.Expiration)
		return err == nil && !time.Now().Before(expires)
	})
	return slices.Clone(s.issued), s.isRevoked
}

// revokeAll revokes the sessions, and calls warn for each that may still be valid.
func (s *sessions) revokeAll(ctx context.Context, warn func(format string, args ...any)) {
	live, _ := s.listLive()
	for _, session := range live {
		if err := s.source.Revoke(ctx, session); err != nil && !isRevocation(err) && !isExpiration(err) {
			warn("Warning: the session %s could not be revoked, and expires at %s: %v", session.AccessKeyID, session.Expiration, err)
			continue
		}
		s.mu.Lock()
		s.issued = slices.DeleteFunc(s.issued, func(other client.Session) bool { return other.AccessKeyID == session.AccessKeyID })
		s.mu.Unlock()
	}
}
