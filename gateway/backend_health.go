package gateway

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/doorward/doorward/internal/health"
)

// reachTimeout is the timeout of a health or credential check of the S3 server.
const reachTimeout = 2 * time.Second

// reach returns an error if the S3 server does not respond, or if it rejects the gateway's credentials.
func (s *backendServer) reach(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, reachTimeout)
	defer cancel()
	// Not HEAD: Ceph follows its response to `HEAD /` with an empty chunk, which breaks the next request on that
	// connection, also at a proxy in between.
	answer, _, err := s.requestRoot(ctx, false)
	if err != nil {
		return fmt.Errorf("the S3 server at %s is not responding: %w", s.config.Backend.Host, err)
	}
	if answer.StatusCode >= http.StatusBadGateway {
		return fmt.Errorf("the S3 server at %s returned %s", s.config.Backend.Host, answer.Status)
	}
	if err := s.checkKey(ctx); err != nil {
		return &health.Error{Finding: health.CredentialsRejected.New("%v", err)}
	}
	return nil
}
