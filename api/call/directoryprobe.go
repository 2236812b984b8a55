package call

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/doorward/doorward/api/ldap"
	"github.com/doorward/doorward/api/nodeapi"
)

const (
	directoryProbeTimeout = 2 * time.Second
	// The times for which a result is reused. Frequent binds with an outdated password could lock the lookup account.
	probeLifetime         = 30 * time.Second
	rejectedProbeLifetime = 10 * time.Minute
)

// directoryProbe is the last result of [Node.ProbeDirectory].
type directoryProbe struct {
	sync.Mutex
	of    nodeapi.Directory // changed settings make a new one
	err   error
	until time.Time
}

// ProbeDirectory returns why this node cannot query a directory. With mayReuse, it returns a recent result instead of connecting.
func (n *Node) ProbeDirectory(ctx context.Context, d nodeapi.Directory, mayReuse bool) error {
	last := &n.directoryProbe
	last.Lock()
	err, isRecent := last.err, last.of == d && n.Now().Before(last.until)
	last.Unlock()
	if mayReuse && isRecent {
		return err
	}
	probing, cancel := context.WithTimeout(ctx, directoryProbeTimeout)
	defer cancel()
	_, err = d.Check(probing)
	if ctx.Err() != nil { // the result says nothing about the directory
		return err
	}
	lifetime := probeLifetime
	if errors.Is(err, ldap.ErrLookupRejected) {
		lifetime = rejectedProbeLifetime
	}
	last.Lock()
	defer last.Unlock()
	last.of = d
	last.err = err
	last.until = n.Now().Add(lifetime)
	return err
}
