package gateway

import (
	"context"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/sidecar"
)

// Inside is a [Sidecar] that runs in the gateway's process.
type Inside struct{ *sidecar.Authorizer }

// Links implements [Sidecar].
func (s Inside) Links(ctx context.Context, claim *sigv4.Credential) (sigv4.Links, error) {
	held, err := s.SigningKey(ctx, claim.AccessKeyID(), claim.Token(), claim.Scope(), 0)
	if err != nil {
		return nil, err
	}
	key := sigv4.NewSigningKey(held.Key, claim.Scope())
	chain, err := sigv4.ResumeChain(&key, claim.SignedAt(), claim.Signature())
	return &chain, err
}
