// Package credserver serves a session over HTTP, in the container credentials format of the AWS SDKs, and keeps it renewed.
package credserver

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/doorward/doorward/api/client"
	"github.com/doorward/doorward/internal/service"
)

// Source supplies the sessions of a [Server]. If a method returns the store's rejection, the server discards its session, unless
// the error is [Temporary].
type Source interface {
	Issue(context.Context) (client.Session, error)
	// Verify returns nil if the store still accepts a session.
	Verify(context.Context, client.Session) error
}

// Server serves one session at a time to the requests that have its token.
type Server struct {
	source    Source
	readToken func() (string, error)
	log       *slog.Logger

	held     atomic.Pointer[heldSession] // nil after a rejection
	renewing chan struct{}               // a lock, so that only one caller replaces the session
	// isStoreDown is set from a failed call until the next response. Applications then do not wait for the store.
	isStoreDown atomic.Bool
	hasServed   atomic.Bool
	lastFailure string // of a renewal, which is logged only once in a row; guarded by renewing
}

// New returns a server with the source's first session. The server calls readToken for each request.
func New(ctx context.Context, source Source, readToken func() (string, error), log *slog.Logger) (*Server, error) {
	s := &Server{source: source, readToken: readToken, log: log, renewing: make(chan struct{}, 1)}
	if err := s.renew(ctx); err != nil {
		return nil, err
	}
	return s, nil
}

// URL returns the value of AWS_CONTAINER_CREDENTIALS_FULL_URI for a server on a listener.
func URL(l net.Listener) string { return "http://" + l.Addr().String() + path }

const path = "/credentials"

// HasServed reports whether any request has received a session.
func (s *Server) HasServed() bool { return s.hasServed.Load() }

// Serve responds to requests, and renews the session, until ctx is done.
func (s *Server) Serve(ctx context.Context, l net.Listener) error {
	var renewals sync.WaitGroup
	defer renewals.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	renewals.Go(func() { s.keepRenewed(ctx) })
	server := &http.Server{
		Handler: s, ReadTimeout: 10 * time.Second, WriteTimeout: 10 * time.Second, MaxHeaderBytes: 16 << 10,
		ErrorLog: service.ErrorLog(s.log),
	}
	defer context.AfterFunc(ctx, func() { _ = server.Close() })()
	if err := server.Serve(l); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// credentials is what AWS SDKs read from a container's endpoint. Source: AWS SDKs and Tools Reference Guide, container credential
// provider.
type credentials struct {
	AccessKeyID     string `json:"AccessKeyId"`
	SecretAccessKey string
	Token           string
	Expiration      string
}

// failure is what the SDKs report if they get no credentials.
type failure struct {
	Code    string `json:"code"`
	Message string `json:"message"`
}

// ServeHTTP returns the session. A request without the token is denied, whatever its path.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	header := w.Header()
	header.Set("Content-Type", "application/json")
	header.Set("Cache-Control", "no-store")
	status, body := s.respond(r)
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body) // fails only if the client is gone
}

func (s *Server) respond(r *http.Request) (int, any) {
	token, err := s.readToken()
	if err != nil {
		s.log.Error("requests are denied because the token file is not usable", "error", err)
		return http.StatusForbidden, failure{"AccessDenied", "The token file is not usable; see the log of doorward for the reason."}
	}
	want, got := sha256.Sum256([]byte(token)), sha256.Sum256([]byte(r.Header.Get("Authorization")))
	if subtle.ConstantTimeCompare(want[:], got[:]) != 1 {
		return http.StatusForbidden, failure{"AccessDenied", "The Authorization header does not match the token in the token file."}
	}
	if r.Method != http.MethodGet || r.URL.Path != path {
		return http.StatusNotFound, failure{"NotFound", "Only GET /credentials is served."}
	}
	held := s.current(r.Context())
	if held == nil || !time.Now().Before(held.expires) {
		return http.StatusServiceUnavailable, failure{"ServiceUnavailable", "No session is currently available; see the log of doorward for the reason."}
	}
	s.hasServed.Store(true)
	return http.StatusOK, credentials{held.AccessKeyID, held.SecretAccessKey, held.SessionToken, held.Expiration}
}
