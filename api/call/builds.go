package call

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/doorward/doorward/api/nodeapi"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// OlderBuilds reports whether a node or a connected sidecar may run a build older than iam.WitnessLevel.
func (c *Request) OlderBuilds() bool {
	if c.View.Level() < iam.WitnessLevel {
		return true
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(c.Context), FenceTime) // a client that disconnects must not hide an old sidecar
	defer cancel()
	return slices.ContainsFunc(c.Node.Sidecars.Sidecars(ctx).Sidecars, func(s nodeapi.Sidecar) bool { return s.Connected && !s.Witnesses })
}

// buildCache caches the result of OlderBuilds.
type buildCache struct {
	sync.Mutex
	older bool
	until iam.Time
}

// buildCacheTTL is how long sign-ins use the cached result. Without the cache, each sign-in would wait for a node that is down.
const buildCacheTTL = 10 * time.Second

// OpensJWT reports whether all nodes and sidecars accept session tokens that are JSON Web Tokens.
func (c *Request) OpensJWT() bool {
	known := &c.Node.builds
	known.Lock()
	defer known.Unlock()
	if c.Now >= known.until {
		known.older, known.until = c.OlderBuilds(), c.Now.Add(buildCacheTTL)
	}
	return !known.older
}

// checkSidecarsEnforce rejects changes with a restricting field while a connected sidecar is too old to enforce it. The nodes would
// disconnect that sidecar, so this prevents an outage. If the store already has such a field, older sidecars are already rejected.
func (c *Request) checkSidecarsEnforce(changes []iam.Change) error {
	required := state.RequiredLevel(changes)
	if required == 0 || required <= c.View.RequiredLevel() {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(c.Context), FenceTime)
	defer cancel()
	if slices.ContainsFunc(c.Node.Sidecars.Sidecars(ctx).Sidecars, func(s nodeapi.Sidecar) bool { return s.Connected && s.Level < required }) {
		return iam.Errorf(iam.InvalidInput, "Nothing was changed, because a sidecar is too old to enforce this change. The operator must first upgrade the sidecars that `doorward status --sidecars` lists as outdated.")
	}
	return nil
}
