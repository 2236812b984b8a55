package store

import (
	"net"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/doorward/doorward/api/audit"
	"github.com/doorward/doorward/api/audit/forward"
	"github.com/doorward/doorward/api/nodeapi"
	"github.com/doorward/doorward/cluster"
)

// metrics is what a store node counts, in a registry of its own.
type metrics struct {
	registry *prometheus.Registry
	calls    *prometheus.CounterVec
	took     *prometheus.HistogramVec
}

func newMetrics(node *cluster.Node, records *audit.Recorder, sender *forward.Forwarder, listener net.Listener) (*metrics, error) {
	m := &metrics{
		registry: prometheus.NewRegistry(),
		calls: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "doorward_api_calls_total", Help: "API calls by action and error code; an empty code is success.",
		}, []string{"action", "code"}),
		took: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name: "doorward_api_call_seconds", Help: "Duration of API calls, writes and reads.",
			Buckets: prometheus.ExponentialBuckets(0.0005, 2, 16),
		}, []string{"wrote"}),
	}
	dropped := prometheus.NewCounterFunc(prometheus.CounterOpts{
		Name: "doorward_audit_records_dropped_total", Help: "Audit records of denied or rejected calls and of reads that this node dropped for lack of capacity.",
	}, func() float64 { return float64(records.Dropped()) })
	pending := prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "doorward_audit_records_not_forwarded", Help: "Records of the audit log that were not forwarded yet; all of them without audit.forward.url.",
	}, func() float64 { return float64(records.Store.Place().Sequence) - float64(node.Forwarded()) })
	all := []prometheus.Collector{
		m.calls, m.took, dropped, pending, node, collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}),
	}
	if sender.Receiver != nil {
		all = append(all, prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "doorward_audit_forwarding_failing", Help: "1 while this node is the leader and the audit log receiver does not accept its records; absent without audit.forward.url.",
		}, func() float64 {
			if sender.Failing() {
				return 1
			}
			return 0
		}))
	}
	if certified, ok := listener.(interface{ Expiry() time.Time }); ok {
		all = append(all, prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "doorward_api_certificate_expiry_timestamp_seconds", Help: "Expiry of the certificate that the API presents (tls.certificate); absent without TLS.",
		}, func() float64 { return float64(certified.Expiry().Unix()) }))
	}
	for _, c := range all {
		if err := m.registry.Register(c); err != nil {
			return nil, err
		}
	}
	return m, nil
}

// observe counts a call.
func (m *metrics) observe(o nodeapi.Outcome) {
	m.calls.WithLabelValues(o.Action, string(o.Code)).Inc()
	wrote := "no"
	if o.Index != 0 {
		wrote = "yes"
	}
	m.took.WithLabelValues(wrote).Observe(o.Took.Seconds())
}

func readable(metrics prometheus.Gatherer) http.Handler {
	return promhttp.HandlerFor(metrics, promhttp.HandlerOpts{})
}
