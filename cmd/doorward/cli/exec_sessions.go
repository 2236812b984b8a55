package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/doorward/doorward/api/client"
	"github.com/doorward/doorward/iam"
)

// These errors end the renewals of a job. They are rejections, so a [dispenser] stops serving its session.
var (
	errJobRevoked = &client.Error{Code: iam.InvalidClientTokenID, Message: "The command's session was revoked, and is not replaced."}
	errJobExpired = &client.Error{Code: iam.ExpiredToken, Message: "The command's session expired before it could be renewed, and is not replaced."}
)

// issuer is a [sessionSource].
type issuer interface {
	issue(context.Context) (client.Session, error)
	verify(context.Context, client.Session) error
	revoke(context.Context, client.Session) error
}

// jobSessions are the sessions of one `exec --renew`. The revocation of any of them ends the renewals. So does the expiration of the
// last one, because the store does not report whether an expired session was revoked.
type jobSessions struct {
	source issuer

	mu        sync.Mutex
	issued    []client.Session
	isRevoked bool
}

// attach gives a dispenser the first session, and makes it get the later ones from j.
func (j *jobSessions) attach(ctx context.Context, d *dispenser) error {
	d.fetch = j.issue
	err := d.renew(ctx)
	d.fetch = j.renew
	d.honours = func(ctx context.Context, _ client.Session) error { return j.check(ctx) }
	return err
}

func (j *jobSessions) issue(ctx context.Context) (client.Session, error) {
	session, err := j.source.issue(ctx)
	if err == nil {
		j.mu.Lock()
		defer j.mu.Unlock()
		j.issued = append(j.issued, session)
	}
	return session, err
}

// renew returns the next session. If the store denies it, the error is no rejection, so that the previous session is still served.
func (j *jobSessions) renew(ctx context.Context) (client.Session, error) {
	if err := j.check(ctx); err != nil {
		return client.Session{}, err
	}
	session, err := j.issue(ctx)
	if err != nil {
		return session, asTemporary(err)
	}
	return session, j.check(ctx) // a revocation may have come between the first check and the new session
}

// check returns nil if the store accepts every unexpired session.
func (j *jobSessions) check(ctx context.Context) error {
	live, isRevoked := j.listLive()
	switch {
	case isRevoked:
		return errJobRevoked
	case len(live) == 0:
		return errJobExpired
	}
	for i, session := range live {
		err := j.source.verify(ctx, session)
		switch {
		case errors.Is(err, errJobRevoked): // compares the code
			j.mu.Lock()
			defer j.mu.Unlock()
			j.isRevoked = true
			return errJobRevoked
		case errors.Is(err, errJobExpired) && i < len(live)-1: // the store's clock is ahead
		case err != nil:
			return asTemporary(err)
		}
	}
	return nil
}

// listLive returns the sessions that have not expired, oldest first, and whether one is known to be revoked.
func (j *jobSessions) listLive() (live []client.Session, isRevoked bool) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.issued = slices.DeleteFunc(j.issued, func(s client.Session) bool {
		expires, err := time.Parse(time.RFC3339, s.Expiration)
		return err == nil && !time.Now().Before(expires)
	})
	return slices.Clone(j.issued), j.isRevoked
}

// revokeAll revokes the sessions that have not expired, and calls warn for each that may still be valid.
func (j *jobSessions) revokeAll(ctx context.Context, warn func(format string, args ...any)) {
	live, _ := j.listLive()
	for _, session := range live {
		if err := j.source.revoke(ctx, session); err != nil && !errors.Is(err, errJobRevoked) && !errors.Is(err, errJobExpired) {
			warn("Warning: the session %s could not be revoked, and expires at %s: %v", session.AccessKeyID, session.Expiration, err)
		}
	}
}

// asTemporary keeps a [dispenser] from taking an error for the end of its session.
func asTemporary(err error) error {
	if refused(err) {
		return fmt.Errorf("%v", err)
	}
	return err
}
