package gateway

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar/protocol"
)

// reportTraffic is the interval between traffic reports to the sidecar.
const reportTraffic = time.Second

// maxTraffic is the number of pending rows that triggers an immediate report.
const maxTraffic = 1 << 14

// traffic holds the request and byte counts since the last report, aggregated by [trafficKey].
type traffic struct {
	mu   sync.Mutex
	rows map[trafficKey]*protocol.Traffic
}

type trafficKey struct {
	by             iam.AccessKeyID
	bucket, action string
	payer          iam.AccountID // the bucket's owner at the time of the request; it may change before the report
	refused        bool
}

// add counts a finished request, and reports whether the table is full and must be reported.
func (t *traffic) add(r *Record) (full bool) {
	if r.Action == "" { // the request cannot be attributed
		return false
	}
	bucket, payer := r.Bucket, r.Account
	if r.Refused { // charged to the caller regardless of the bucket, so a flood across many buckets shares one row
		bucket = ""
	}
	if bucket == "" {
		payer = ""
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	key := trafficKey{r.AccessKey, bucket, r.Action, payer, r.Refused}
	row := t.rows[key]
	if row == nil {
		if t.rows == nil {
			t.rows = make(map[trafficKey]*protocol.Traffic)
		}
		row = &protocol.Traffic{AccessKey: string(r.AccessKey), Bucket: bucket, Action: r.Action, Account: string(payer), Refused: r.Refused}
		t.rows[key] = row
	}
	row.Requests++
	if r.Status >= 400 || r.Broken {
		row.Failed++
	}
	if !r.Refused { // the body of a denied request is not accepted, so it is not counted
		row.Received += uint64(r.Received)
	}
	row.Sent += uint64(r.Sent)
	row.Flowed += r.flowed
	return len(t.rows) >= maxTraffic
}

func (t *traffic) take() (all []protocol.Traffic) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, row := range t.rows {
		all = append(all, *row)
	}
	t.rows = nil
	return all
}

// Report sends traffic counts to the sidecar every second, and a final time when ctx is done.
func (g *Gateway) Report(ctx context.Context) {
	tick := time.NewTicker(reportTraffic)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			g.report()
		case <-ctx.Done():
			g.report()
			return
		}
	}
}

func (g *Gateway) report() {
	for part := range slices.Chunk(g.traffic.take(), protocol.MaxItems) {
		if g.config.Sidecar.Traffic(part) != nil {
			g.traffic.requeue(part) // retry with the next report: the sidecar may be restarting
		}
	}
}

// requeue puts back rows that could not be reported. It drops rows with new keys once the table is half full.
func (t *traffic) requeue(rows []protocol.Traffic) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.rows == nil {
		t.rows = make(map[trafficKey]*protocol.Traffic)
	}
	for i := range rows {
		row := &rows[i]
		key := trafficKey{iam.AccessKeyID(row.AccessKey), row.Bucket, row.Action, iam.AccountID(row.Account), row.Refused}
		switch now := t.rows[key]; {
		case now != nil:
			now.Requests += row.Requests
			now.Failed += row.Failed
			now.Received += row.Received
			now.Sent += row.Sent
			now.Flowed += row.Flowed
		case len(t.rows) < maxTraffic/2: // with a full table, every request would trigger a report
			t.rows[key] = row
		}
	}
}

// Traffic implements [Sidecar].
func (s Inside) Traffic(all []protocol.Traffic) error {
	for i := range all {
		s.Moved(&all[i])
	}
	return nil
}

// Traffic implements [Sidecar].
func (s Socket) Traffic(all []protocol.Traffic) error {
	if err := s.Client.Traffic(context.Background(), all); err != nil {
		s.warn(err)
		return err
	}
	return nil
}
