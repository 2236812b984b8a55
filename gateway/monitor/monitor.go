// Package monitor reports the status of a gateway and its S3 server to the sidecar, for `doorward status`.
package monitor

import (
	"context"
	"net"
	"net/http"
	"slices"
	"sync/atomic"
	"time"

	"github.com/doorward/doorward/gateway"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/health"
)

// interval is the time between two reports. The error rate covers the last minute.
const (
	interval  = 5 * time.Second
	intervals = int(time.Minute / interval)
)

// minRequests is the number of requests in a minute below which their error rate means nothing.
const minRequests = 20

// A quiet site has no error rate. There, minStreak errors without a success are a warning, until streakIntervals pass without another.
const (
	minStreak       = 5
	streakIntervals = 2 * intervals
)

// Gateway is the part of [gateway.Backend] that is monitored.
type Gateway interface {
	Reach(context.Context) error
	Probe(context.Context) error
	Findings() []health.Finding
	DescribeBuckets(*iam.GatewayStatus)
	DescribeDisk(*iam.GatewayStatus)
}

// Listener is the part of [net.Listener] that identifies a gateway.
type Listener interface{ Addr() net.Addr }

// Monitor counts a gateway's requests to one S3 server, and reports the status of both.
type Monitor struct {
	// Clients accepts the S3 clients. If it has a method Expiry, that is the expiration of its certificate.
	Clients Listener
	// Name and Backend are the name and the HOST:PORT of the S3 server.
	Name, Backend string
	// Report delivers a report. A lost report is superseded by the next one.
	Report func(context.Context, iam.GatewayStatus)

	succeeded, failed atomic.Uint32 // in the current interval
	past              [intervals]struct{ succeeded, failed uint32 }

	streak atomic.Uint32 // responses with status 500 or 507 since the last success
	quiet  int           // intervals since the last failure
}

// Observe counts a finished request. Denied requests never reach the S3 server, and status 501 is no malfunction.
func (m *Monitor) Observe(r *gateway.Record) {
	switch {
	case r.Refused || r.Action == "" || r.Status == http.StatusNotImplemented:
	case r.Status >= http.StatusInternalServerError:
		m.failed.Add(1)
		if r.Status == http.StatusInternalServerError || r.Status == http.StatusInsufficientStorage {
			m.streak.Add(1)
		}
	case r.Code == "": // otherwise the gateway has rejected the request
		m.succeeded.Add(1)
		m.streak.Store(0)
	}
}

func (m *Monitor) run(ctx context.Context, g Gateway) {
	tick := time.NewTicker(interval)
	defer tick.Stop()
	for {
		status := m.endInterval(ctx, g)
		if ctx.Err() == nil {
			sending, cancel := context.WithTimeout(ctx, interval)
			m.Report(sending, status)
			cancel()
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}

// endInterval returns the status at the end of an interval. It probes the S3 server unless requests have shown that it works.
func (m *Monitor) endInterval(ctx context.Context, g Gateway) iam.GatewayStatus {
	copy(m.past[1:], m.past[:])
	last := &m.past[0]
	last.succeeded, last.failed = m.succeeded.Swap(0), m.failed.Swap(0)
	s := iam.GatewayStatus{Address: m.Clients.Addr().String(), Name: m.Name, Backend: m.Backend}
	g.DescribeBuckets(&s)
	g.DescribeDisk(&s)
	for _, counts := range m.past {
		s.Requests, s.Failed = s.Requests+counts.succeeded+counts.failed, s.Failed+counts.failed
	}
	if secured, ok := m.Clients.(interface{ Expiry() time.Time }); ok {
		s.CertificateExpires = iam.At(secured.Expiry())
	}
	if last.succeeded == 0 || last.failed > 0 || slices.ContainsFunc(g.Findings(), isServerOutage) {
		_ = g.Reach(ctx) // Findings has the result
	}
	var outages, others []health.Finding
	for _, f := range g.Findings() {
		if isServerOutage(f) {
			outages = append(outages, f)
		} else {
			others = append(others, f)
		}
	}
	// One client can make most requests fail, but it cannot make the gateway's own request fail.
	if len(outages) == 0 && s.Requests >= minRequests && s.Failed >= s.Requests-s.Failed {
		outages = health.FromError(g.Probe(ctx), health.MostRequestsFail)
	}
	if streak := m.ageStreak(last.failed); len(outages) == 0 && streak >= minStreak {
		others = append(others, health.SomeRequestsFail.New("%d requests have failed with status 500 or 507 since the last success", streak))
	}
	s.Problem = health.Encode(outages, iam.MaxStatusText)
	s.Warning = health.Encode(others, iam.MaxStatusText)
	return s
}

// ageStreak returns the streak after an interval with that many failures.
func (m *Monitor) ageStreak(failed uint32) uint32 {
	m.quiet++
	if failed > 0 {
		m.quiet = 0
	}
	if m.quiet == streakIntervals {
		m.streak.Store(0)
	}
	return m.streak.Load()
}

// isServerOutage selects the findings of [iam.GatewayStatus.Problem]. A node shows an unknown code in that field as an outage.
func isServerOutage(f health.Finding) bool {
	return f.Component == health.S3Server && f.Severity == health.Outage
}
