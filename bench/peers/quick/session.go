package quick

import (
	"context"

	"github.com/doorward/doorward/bench"
	"github.com/doorward/doorward/bench/measure"
	"github.com/doorward/doorward/bench/workload"
)

// newSession is the first request of a session that has its own policy of four statements.
const newSession = "new-session"

// newSessionWork returns an operation that uses another session each time. The policies of users and buckets are already compiled.
func newSessionWork() (measure.Work, func() error, error) {
	ctx := context.Background()
	sessions := warmUpTimes + max(memoryTimes, batches*times(newSession))
	host, err := bench.NewSiteHost(ctx, workload.SiteSize{Users: sessions, Groups: 10, GroupsPerUser: 2, Buckets: 10, Sessions: sessions}, 0)
	if err != nil {
		return measure.Work{}, nil, err
	}
	ofUsers, unused := host.Requests[:sessions], host.Requests[sessions:2*sessions]
	work := measure.Work{Do: func(n int) {
		if err := host.Allow(ctx, unused[:n]); err != nil {
			panic(err)
		}
		unused = unused[n:]
	}}
	return work, host.Close, host.Allow(ctx, ofUsers)
}
