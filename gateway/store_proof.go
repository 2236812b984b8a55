package gateway

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/doorward/doorward/internal/forwarded"
)

// gatewayProof shows the nodes that the gateway is a member of the store, so that they trust its forwarding headers.
type gatewayProof struct {
	text    string
	fetched time.Time
}

const (
	proofLifetime = 10 * time.Minute // the minimum time for which nodes accept a proof
	proofRenewal  = time.Minute
	// A call to the store waits up to proofTimeout for a proof, and tries to fetch one at each proofRetry.
	proofTimeout = 3 * time.Second
	proofRetry   = 100 * time.Millisecond
)

func (g *Gateway) needsProof() bool { return g.config.FetchProof != nil && g.config.Store != nil }

func (g *Gateway) fetchProof(ctx context.Context) error {
	began := time.Now()
	text, err := g.config.FetchProof(ctx)
	if err == nil {
		g.proof.Store(&gatewayProof{text, began})
	}
	return err
}

// renewProof fetches the gateway's proof until ctx is done.
func (g *Gateway) renewProof(ctx context.Context) {
	for g.needsProof() && ctx.Err() == nil {
		pause := time.Second
		if g.fetchProof(ctx) == nil {
			pause = proofRenewal
		}
		select {
		case <-ctx.Done():
		case <-time.After(pause):
		}
	}
}

// awaitProof reports whether the gateway can forward a call to the store. Without a proof, a node would authorize the call
// with the gateway's address instead of the client's.
func (g *Gateway) awaitProof(ctx context.Context) bool {
	if p := g.proof.Load(); !g.needsProof() || p != nil && time.Since(p.fetched) < proofLifetime {
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, proofTimeout)
	defer cancel()
	for {
		err := g.fetchProof(ctx)
		if err == nil {
			return true
		}
		select {
		case <-ctx.Done():
			g.warnOfStore(fmt.Errorf("the gateway has no connection to a node's peer port: %w", err))
			return false
		case <-time.After(proofRetry):
		}
	}
}

// setProof replaces whatever proof a client has sent by the gateway's own.
func (g *Gateway) setProof(header http.Header) {
	header.Del(forwarded.ProofHeader)
	if proof := g.proof.Load(); proof != nil && proof.text != "" {
		header.Set(forwarded.ProofHeader, proof.text)
	}
}
