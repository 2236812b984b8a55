package middleware

import (
	"context"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar"
)

// Caller identifies the sender of a request. All fields are empty for an anonymous request.
type Caller struct {
	Principal iam.ARN
	Account   iam.AccountID
	// POSIX is nil unless the caller has IDs that the operator has approved.
	POSIX *iam.POSIX
}

type callerKey struct{}

// CallerFrom returns the caller of a request that the handler receives. It reports false for the middleware's background
// requests, such as listings for quotas.
func CallerFrom(ctx context.Context) (Caller, bool) {
	caller, found := ctx.Value(callerKey{}).(Caller)
	return caller, found
}

func withCaller(ctx context.Context, d *sidecar.Decision) context.Context {
	var caller Caller
	if d.Principal != "" {
		caller = Caller{Principal: d.Principal, Account: d.Account}
		if d.POSIX != nil && d.POSIXApproved {
			caller.POSIX = new(*d.POSIX)
		}
	}
	return context.WithValue(ctx, callerKey{}, caller)
}
