package gateway

import (
	"context"
	"errors"
	"net/http"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar"
)

// checkReady returns an error unless the sidecar has a usable state at an index or later. It waits briefly for that index.
func checkReady(ctx context.Context, s Sidecar, at iam.Index) error {
	q := sidecar.FromHTTP(&http.Request{Method: http.MethodOptions, Host: "any", RequestURI: "/any/any"}) // a preflight does not count as a client request
	q.SourceRewritten, q.MinIndex = true, at
	var d sidecar.Decision
	s.AuthorizeObjects(ctx, &q, &d, func(*sidecar.Decision) {})
	if d.Refusal != nil && d.Refusal.Status >= http.StatusInternalServerError {
		return errors.New(d.Message())
	}
	return nil
}
