package bench

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/doorward/doorward/bench/measure"
	"github.com/doorward/doorward/bench/workload"
	"github.com/doorward/doorward/sidecar"
)

// SiteHost is an authorizer of a site with many policies, and requests that reach each of its callers and buckets.
type SiteHost struct {
	*Host
	Site     *workload.Site
	Requests []workload.Request // in the order of [workload.Site.Downloads]
	Compiled int                // how often a bucket policy was compiled
}

// NewSiteHost starts a host whose caches are empty. budget is [sidecar.Config.BucketPolicyBytes].
func NewSiteHost(ctx context.Context, size workload.SiteSize, budget int) (h *SiteHost, err error) {
	h = &SiteHost{}
	if h.Site, err = workload.NewSite(size, time.Now()); err != nil {
		return nil, err
	}
	if h.Requests, err = h.Site.Downloads(2*max(size.Users+size.Sessions, size.Buckets), time.Now()); err != nil {
		return nil, err
	}
	h.Host, err = NewHost(ctx, h.Site, func(c *sidecar.Config) {
		c.BucketPolicyBytes = budget
		c.Events.BucketPolicyCompiled = func() { h.Compiled++ }
	})
	return h, err
}

// Allow decides requests, and returns an error unless all are allowed.
func (h *SiteHost) Allow(ctx context.Context, requests []workload.Request) error {
	var d sidecar.Decision
	for i := range requests {
		q := &requests[i].Sidecar
		h.Authorizer.Authorize(ctx, q, &d)
		if !d.Allowed() {
			return fmt.Errorf("%s %s is not allowed: %s", q.Method, q.Target, d.Message())
		}
	}
	return nil
}

// Works returns two operations on the requests in random order, as [Mixed] does: one only reads their text, and one also decides.
func (h *SiteHost) Works(ctx context.Context) (read, decide measure.Work) {
	requests := slices.Clone(h.Requests)
	rand.New(rand.NewPCG(1, 1)).Shuffle(len(requests), func(a, b int) { requests[a], requests[b] = requests[b], requests[a] })
	var d sidecar.Decision
	read = newRoundRobinWork("", requests, func(int, *sidecar.Request) {})
	decide = newRoundRobinWork("", requests, func(_ int, q *sidecar.Request) { h.Authorizer.Authorize(ctx, q, &d) })
	return read, decide
}

// Baseline returns an operation that reads each request, and does only the cryptography of its verification.
func (h *SiteHost) Baseline() (work measure.Work, err error) {
	key := hmac.New(sha256.New, []byte(Secret))
	baselines := make([]cryptoBaseline, len(h.Requests))
	for i := range h.Requests {
		baselines[i], err = newCryptoBaseline(&h.Requests[i].Sidecar, key)
		if err != nil {
			return work, err
		}
	}
	return newRoundRobinWork(baselineName, h.Requests, func(i int, _ *sidecar.Request) { baselines[i].do() }), nil
}
