package sidecar

import (
	"context"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam/wire"
)

// claimedKey returns the caller's key for the scope that a credential names, ready for
// verification.
func (a *Authorizer) claimedKey(ctx context.Context, who *caller, claim *sigv4.Credential) (*sigv4.SigningKey, error) {
	for i := range who.ready {
		if key := who.ready[i].Load(); key != nil && key.Fits(claim) {
			return key, nil
		}
	}
	return a.signingKey(ctx, who, claim.Scope())
}

// signingKey returns the caller's key for a scope, ready for verification.
func (a *Authorizer) signingKey(ctx context.Context, who *caller, scope sigv4.Scope) (*sigv4.SigningKey, error) {
	for i := range who.ready {
		if key := who.ready[i].Load(); key != nil && key.Scope() == scope {
			return key, nil
		}
	}
	raw, err := a.replica.SigningKey(ctx, who.id, wireScope(scope))
	if err != nil {
		return nil, err
	}
	if raw.IsStrong {
		who.hasStrongSecret.Store(true)
	}
	own := sigv4.Scope{Date: raw.Scope.Date, Region: raw.Scope.Region, Service: sigv4.Service(raw.Scope.Service)}
	key := sigv4.NewSigningKey(sigv4.DayKey(raw.Key), own)
	// Any place will do; by day, yesterday's and today's do not displace each other.
	who.ready[own.Date[len(own.Date)-1]%byte(len(who.ready))].Store(&key)
	return &key, nil
}

func wireScope(s sigv4.Scope) wire.Scope {
	return wire.Scope{Date: s.Date, Region: s.Region, Service: string(s.Service)}
}
