package metrics

import (
	"net/http"
	"strconv"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/gateway"
)

// Metrics is a Prometheus collector of request metrics.
type Metrics struct {
	requests               [6]prometheus.Counter // by the first digit of the status
	took                   prometheus.Histogram
	received, sent         prometheus.Counter
	broken                 prometheus.Counter
	throttled, unsupported prometheus.Counter
	payers                 *payers
	all                    []prometheus.Collector
}

// New returns a Metrics with all counters at zero. The metrics with the names of accounts and buckets need namesAccounts.
func New(namesAccounts bool) *Metrics {
	requests := prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "doorward_gateway_requests_total", Help: "Requests from S3 clients, by HTTP status class.",
	}, []string{"status"})
	counter := func(name, help string) prometheus.Counter {
		return prometheus.NewCounter(prometheus.CounterOpts{Name: "doorward_gateway_" + name, Help: help})
	}
	m := &Metrics{
		took: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name: "doorward_gateway_request_seconds", Help: "Duration of requests, bodies included.",
			Buckets: prometheus.ExponentialBuckets(0.0005, 4, 10),
		}),
		received: counter("received_bytes_total", "Bytes received in request bodies."),
		sent:     counter("sent_bytes_total", "Bytes sent in response bodies."),
		broken:   counter("broken_answers_total", "Responses that were truncated because the S3 server or the client closed the connection."),
	}
	for i := range m.requests {
		m.requests[i] = requests.WithLabelValues(strconv.Itoa(i) + "xx")
	}
	rejected := prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "doorward_gateway_rejected_requests_total", Help: "Requests with status 5xx that are not failures, by reason: throttled by a limit, or unsupported (501).",
	}, []string{"reason"})
	m.throttled, m.unsupported = rejected.WithLabelValues("throttled"), rejected.WithLabelValues("unsupported")
	m.all = []prometheus.Collector{requests, rejected, m.took, m.received, m.sent, m.broken}
	if namesAccounts {
		m.payers = newPayers()
		m.all = append(m.all, m.payers.requests, m.payers.received, m.payers.sent)
	}
	return m
}

// Observe records a finished request. Use it as [gateway.Config.Observe].
func (m *Metrics) Observe(r *gateway.Record) {
	m.requests[min(r.Status/100, len(m.requests)-1)].Inc()
	m.took.Observe(r.Took.Seconds())
	m.received.Add(float64(r.Received))
	m.sent.Add(float64(r.Sent))
	if m.payers != nil {
		m.payers.observe(r)
	}
	switch {
	case r.Status == http.StatusNotImplemented:
		m.unsupported.Inc()
	case r.Status == http.StatusServiceUnavailable && r.Refused && r.Code == sigv4.SlowDown:
		m.throttled.Inc()
	}
	if r.Broken {
		m.broken.Inc()
	}
}

// Describe implements [prometheus.Collector].
func (m *Metrics) Describe(out chan<- *prometheus.Desc) {
	for _, c := range m.all {
		c.Describe(out)
	}
}

// Collect implements [prometheus.Collector].
func (m *Metrics) Collect(out chan<- prometheus.Metric) {
	for _, c := range m.all {
		c.Collect(out)
	}
}
