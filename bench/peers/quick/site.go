package quick

import (
	"context"

	"github.com/doorward/doorward/bench"
	"github.com/doorward/doorward/bench/measure"
	"github.com/doorward/doorward/bench/workload"
)

// newSiteWork returns an operation that decides the requests of a site with 1,000 bucket policies, with warm caches.
func newSiteWork() (measure.Work, func() error, error) {
	ctx := context.Background()
	host, err := bench.NewSiteHost(ctx, workload.SiteSize{Users: 100, Groups: 50, GroupsPerUser: 20, Buckets: 1000, Sessions: 100}, 0)
	if err != nil {
		return measure.Work{}, nil, err
	}
	_, decide := host.Works(ctx)
	return decide, host.Close, host.Allow(ctx, host.Requests)
}
