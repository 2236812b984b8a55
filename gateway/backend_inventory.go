package gateway

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cespare/xxhash/v2"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/health"
	"github.com/doorward/doorward/sidecar/protocol"
)

// inventory is what the gateway last saw of the buckets of one S3 server.
type inventory struct {
	mu      sync.Mutex
	buckets []listedBucket // nil before the first listing
	digest  uint64         // of the names, which identifies the server
	// since and until are the first and the last listing with that digest.
	since, until time.Time
	// unserved has the buckets that are not served from this server. The value is true for those that have no record.
	unserved map[string]bool
	// isUnused means that this is not the gateway's first server, and that the store's servers have no names.
	isUnused bool
}

func (v *inventory) record(all []listedBucket, now time.Time) {
	digest := uint64(1) // zero means that there is no digest
	for _, b := range all {
		digest += xxhash.Sum64String(b.Name)
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	if digest != v.digest {
		v.digest, v.since = digest, now
	}
	v.buckets, v.until = append([]listedBucket{}, all...), now
}

// last returns the last list, which the caller must not modify, or nil if there is none.
func (v *inventory) last() []listedBucket {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.buckets
}

func (v *inventory) describe(s *iam.GatewayStatus, now time.Time) {
	v.mu.Lock()
	defer v.mu.Unlock()
	for _, name := range v.listUnservedLocked(false) {
		if len(s.Copies)+len(name) < iam.MaxStatusText {
			s.Copies = strings.TrimPrefix(s.Copies+","+name, ",")
		}
	}
	if v.digest != 0 && !v.isUnused {
		s.Buckets, s.BucketsSince, s.BucketsUntil = v.digest, uint32(now.Sub(v.since).Seconds()), uint32(now.Sub(v.until).Seconds())
	}
}

// findUnserved reports the buckets of a server that clients cannot reach.
func (v *inventory) findUnserved(backend string) (all []health.Finding) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.isUnused {
		return append(all, health.ServerUnused.New("the S3 server %s is not used, because the store's servers have no names", backend))
	}
	if names := v.listUnservedLocked(true); len(names) > 0 {
		all = append(all, health.BucketsUnrecorded.New("the S3 server %s has buckets without a record, which are not served: %s", backend, health.Abridge(names)))
	}
	if len(v.listUnservedLocked(false)) > 0 { // only the store names them, because one may have been switched since
		all = append(all, health.BucketCopies.New("the S3 server %s had copies of buckets when the gateway last checked", backend))
	}
	return all
}

func (v *inventory) listUnservedLocked(isUnrecorded bool) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(v.unserved)), func(name string) bool { return v.unserved[name] != isUnrecorded })
}

// measuringSidecar is the sidecar as the scheduler of one server uses it. It names the server in each report.
type measuringSidecar struct {
	gateway *Gateway
	server  *backendServer
}

// Stored implements [measure.Sidecar].
func (m measuringSidecar) Stored(ctx context.Context, reports []protocol.Stored) ([]protocol.StoredAnswer, error) {
	v := &m.server.inventory
	if isGeneral := len(reports) == 1 && reports[0].Bucket == ""; isGeneral && m.server != m.gateway.first {
		p, err := m.gateway.locate(ctx, "any")
		v.mu.Lock()
		v.isUnused = err == nil && !p.IsNamed
		v.mu.Unlock()
		if !p.IsNamed || reports[0].Measured { // only the first server's listings count as rounds
			return make([]protocol.StoredAnswer, 1), err
		}
	}
	for n := range reports {
		reports[n].Backend = m.server.config.Name
	}
	answers, err := m.gateway.config.Sidecar.Stored(ctx, reports)
	// Under a second name, a server seems to have copies of the very buckets that it serves.
	hasAlias := slices.ContainsFunc(m.gateway.all, func(other *backendServer) bool { return other != m.server && other.isSameAs(m.server) })
	v.mu.Lock()
	defer v.mu.Unlock()
	for n, a := range answers {
		name := reports[n].Bucket
		if !reports[n].Gone && (a.Elsewhere && !hasAlias || a.Unrecorded) {
			v.unserved[name] = a.Unrecorded
		} else {
			delete(v.unserved, name)
		}
	}
	return answers, err
}
