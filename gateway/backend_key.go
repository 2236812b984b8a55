package gateway

import (
	"context"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
)

// KeySource supplies renewable credentials for the S3 server.
type KeySource interface {
	// Get returns the current credentials and their expiration, which is zero if they have none. It
	// is called about once a second from one goroutine, so it should cache. Rejected reports that the
	// S3 server does not accept the credentials in use.
	Get(ctx context.Context, rejected bool) (key sigv4.Credentials, expires time.Time, err error)
}

// The intervals at which the gateway polls its key source, and retries rejected credentials.
const (
	keyPollInterval  = time.Second
	keyRetryInterval = 5 * time.Second
)

// backendSigner signs requests to the S3 server with the current credentials.
type backendSigner struct {
	region    string
	isOff     bool // the server is in this process
	current   atomic.Pointer[signingKey]
	rejection condition // the S3 server rejects the credentials
	renewal   condition // the key source fails
}

type signingKey struct {
	*sigv4.Signer
	credentials sigv4.Credentials
	expires     time.Time
}

func newBackendSigner(key sigv4.Credentials, region string) *backendSigner {
	s := &backendSigner{region: region}
	s.use(key, time.Time{})
	return s
}

// use switches to the given credentials, and reports whether they differ from the former ones.
func (s *backendSigner) use(key sigv4.Credentials, expires time.Time) (changed bool) {
	old := s.current.Load()
	changed = old == nil || old.credentials != key
	if changed || !old.expires.Equal(expires) {
		s.current.Store(&signingKey{sigv4.NewSigner(key, s.region, sigv4.S3), key, expires})
	}
	return changed
}

// Sign is [sigv4.Signer.Sign].
func (s *backendSigner) Sign(r *http.Request, payloadHash string, now iam.Time) error {
	if s.isOff {
		return nil
	}
	return s.current.Load().Sign(r, payloadHash, now)
}

func (s *backendSigner) isExpired() bool {
	expires := s.current.Load().expires
	return !expires.IsZero() && time.Now().After(expires)
}

// maintainKey keeps the credentials current until ctx is done. Requests never wait for it.
func (s *backendServer) maintainKey(ctx context.Context) {
	poll, retry := time.NewTicker(keyPollInterval), time.NewTicker(keyRetryInterval)
	defer poll.Stop()
	defer retry.Stop()
	for {
		select {
		case <-poll.C:
			s.renewKey(ctx)
		case <-retry.C:
			_ = s.checkKey(ctx) // which records the result
		case <-ctx.Done():
			return
		}
	}
}

// renewKey polls the key source. If the source fails, the former credentials stay in use.
func (s *backendServer) renewKey(ctx context.Context) {
	if s.config.KeySource == nil {
		return
	}
	key, expires, err := s.config.KeySource.Get(ctx, s.signer.rejection.get() != nil)
	if ctx.Err() != nil {
		return
	}
	if err != nil {
		if s.signer.renewal.set(err) {
			s.config.Logger.Warn("cannot renew the backend credentials", "error", err)
		}
		return
	}
	s.signer.renewal.set(nil)
	if s.signer.use(key, expires) {
		s.config.Logger.Info("renewed the backend credentials", "access_key", key.AccessKeyID.Masked())
		_ = s.verifyKey(ctx) // so that a wrong key shows without traffic
	}
}

// checkKey returns the reason if the S3 server rejects the gateway's credentials. It sends a
// request only after a rejection, because cloud providers bill requests.
func (s *backendServer) checkKey(ctx context.Context) error {
	if s.signer.rejection.get() == nil && !s.signer.isExpired() {
		return nil
	}
	return s.verifyKey(ctx)
}

// verifyKey tries the credentials at the S3 server, and records the result.
func (s *backendServer) verifyKey(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, reachTimeout)
	defer cancel()
	wasRejected := s.signer.rejection.get() != nil
	s.signer.rejection.clearAfter(func() error {
		_, _, err := s.requestRoot(ctx, true) // which records a rejection
		return err
	})
	err := s.signer.rejection.get()
	if d := s.detected.Load(); wasRejected && err == nil && d != nil && d.isProvisional {
		s.detected.CompareAndSwap(d, nil)
	}
	return err
}
