package status

import (
	"context"
	"slices"
	"time"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/nodeapi"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/internal/health"
)

// facts is the input of [checkService].
type facts struct {
	now, created       time.Time
	cluster            nodeapi.Diagnosis
	level              uint16 // the cluster version
	maxStaleness       time.Duration
	hosts              *nodeapi.Sidecars // nil if the caller is not allowed to list them
	enrolled           []*iam.Enrolment  // of hosts
	apiExpires         time.Time         // zero without TLS
	caExpires          time.Time         // zero if certificates are issued manually
	backends           []string          // the names of the S3 servers
	frozen             []*iam.Bucket
	findBucket         func(name string) (*iam.Bucket, bool)
	listRecordedBefore func(server string, before time.Time) []string
	pendingRequests    int
	withDeadDenies     []string // buckets of the caller's account
	directories        []directoryFacts
	providers          []health.Finding
	rejectedSteps      []error
	unmatchedSCIM      []iam.AccountID
}

func gatherFacts(ctx context.Context, n *call.Node, v *state.View, withHosts bool) *facts {
	f := &facts{
		now:          n.Now(),
		created:      v.Store().Created.Go(),
		backends:     v.Store().Backends.All(),
		frozen:       listFrozen(v),
		findBucket:   v.Bucket,
		cluster:      n.Cluster.Diagnose(ctx),
		level:        v.Level(),
		maxStaleness: time.Duration(iam.Or(v.Settings().MaxStaleness, iam.DefaultMaxStaleness)) * time.Second,
	}
	f.listRecordedBefore = func(server string, before time.Time) []string { return listRecordedBefore(n, v, server, before) }
	f.providers = findFailingProviders(n, v)
	f.rejectedSteps = n.FindRejectedSteps()
	f.unmatchedSCIM = listUnmatchedSCIM(v)
	if withHosts {
		f.hosts = new(n.Sidecars.Sidecars(ctx))
		f.hosts.Sidecars = slices.DeleteFunc(f.hosts.Sidecars, func(s nodeapi.Sidecar) bool { return s.IsRetired(v) })
	}
	for e := range v.Enrolments() {
		if e.Kind == iam.MemberSidecar && e.Used != 0 {
			f.enrolled = append(f.enrolled, e)
		}
	}
	if n.CertificateExpires != nil {
		f.apiExpires = n.CertificateExpires()
	}
	if ca := v.Authority(); ca != nil {
		f.caExpires = parseExpiry(ca.Certificate)
	}
	return f
}

func (f *facts) isStale() bool { return health.Has(f.cluster.Findings, health.NodeStale) }
