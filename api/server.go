package api

import (
	"context"
	"net/http"
	"strings"
	"time"

	"github.com/doorward/doorward/api/bucket"
	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/form"
	"github.com/doorward/doorward/api/ldapsync"
	"github.com/doorward/doorward/api/minio"
	"github.com/doorward/doorward/api/provision"
	"github.com/doorward/doorward/iam"
)

// Server is the API as an http.Handler. It is safe for concurrent use.
type Server struct {
	node    *call.Node
	v1      *http.ServeMux
	buckets *bucket.Server
	minio   minio.Gate
	scim    *provision.Server
}

// New returns a Server for c.
func New(c call.Config) (*Server, error) {
	n, err := call.NewNode(c, newAuditFilter())
	if err != nil {
		return nil, err
	}
	s := &Server{node: n, scim: provision.New(n)}
	s.v1 = s.routes()
	s.buckets, err = bucket.New(n)
	return s, err
}

// CheckDirectory is [ldapsync.CheckDirectory].
func (s *Server) CheckDirectory(ctx context.Context, account iam.AccountID, since time.Time) error {
	return ldapsync.CheckDirectory(ctx, s.node, account, since)
}

// Settle runs the follow-up steps that are outstanding because time has passed, or a node crashed after a commit.
func (s *Server) Settle(ctx context.Context) error { return s.node.Settle(ctx) }

// DirectoryAccounts returns the accounts that have a directory or LDAP users.
func (s *Server) DirectoryAccounts() []iam.AccountID { return ldapsync.DirectoryAccounts(s.node) }

// ServeHTTP serves one request: health and metrics to anybody, all else to whom
// has signed it.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	r = s.node.Proxies.ResolveFrom(r, s.isFromGateway(r))
	id := s.node.NewRequestID()
	w.Header().Set("X-Amzn-RequestId", id)
	switch {
	case strings.HasPrefix(r.URL.Path, minioAdmin):
		s.serveMinIO(w, r, id)
	case provision.Handles(r.URL.Path):
		s.scim.ServeHTTP(w, r)
	case strings.HasPrefix(r.URL.Path, minioHealth):
		s.serveMinIOHealth(w, r)
	case r.URL.Path == cephUsage:
		s.serveCeph(w, r, id)
	case bucket.AsksS3(r): // also for a bucket that is called console
		s.buckets.Serve(w, r, id)
	case s.node.Console != nil && browses(r):
		s.node.Console.ServeHTTP(w, r)
	case r.URL.Path == "/livez":
		form.WriteText(w, http.StatusOK, "ok\n")
	case r.URL.Path == "/readyz":
		s.serveReady(w, s.node.ReadyForWrites)
	case r.URL.Path == "/readyz/reads":
		s.serveReady(w, func() error { return nil })
	case r.URL.Path == "/metrics":
		s.node.Metrics.ServeHTTP(w, r)
	case strings.HasPrefix(r.URL.Path, "/v1/"):
		s.serveV1(w, r, id)
	case r.URL.Path == "/" && (r.Method == http.MethodPost || r.Method == http.MethodGet):
		s.serveQuery(w, r, id)
	default:
		form.WriteText(w, http.StatusNotFound, "<UnknownOperationException/>\n")
	}
}

// browses reports whether a request is for the console and no call of an API: those at /
// name an action or are signed.
func browses(r *http.Request) bool {
	if r.URL.Path == "/" {
		return (r.Method == http.MethodGet || r.Method == http.MethodHead) && r.URL.RawQuery == "" && r.Header.Get("Authorization") == ""
	}
	return r.URL.Path == "/console" || strings.HasPrefix(r.URL.Path, "/console/")
}

// serveReady says whether the node serves, given what else has to work beside reads.
func (s *Server) serveReady(w http.ResponseWriter, also func() error) {
	if err := s.node.Ready(); err != nil {
		form.WriteText(w, http.StatusServiceUnavailable, "not ready: "+err.Error()+"\n")
		return
	}
	if err := also(); err != nil {
		form.WriteText(w, http.StatusServiceUnavailable, "not ready: reads work, and writes fail: "+err.Error()+"\n")
		return
	}
	if trouble := s.node.Trouble(); trouble != "" {
		form.WriteText(w, http.StatusOK, "ok, but "+trouble+"\n")
		return
	}
	form.WriteText(w, http.StatusOK, "ok\n")
}
