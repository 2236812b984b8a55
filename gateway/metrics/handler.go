// Package metrics exports a gateway's metrics to Prometheus. The package gateway does not import it, so that the middleware links
// neither Prometheus nor expvar, which registers /debug/vars.
package metrics

import (
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/doorward/doorward/gateway"
	"github.com/doorward/doorward/internal/health"
	"github.com/doorward/doorward/internal/health/gauge"
)

// Handler serves the counters, and the metrics of a gateway and its process. findHost returns the conditions of the gateway's authorizer.
func Handler(g *gateway.Gateway, findHost func() []health.Finding, counters ...prometheus.Collector) http.Handler {
	registry := prometheus.NewRegistry()
	registry.MustRegister(counters...)
	registry.MustRegister(newBackgroundCollectors(g)...)
	registry.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}), gauge.Gauge{
		Conditions: health.All(health.Host, health.Gateway, health.Process, health.S3Server),
		Find:       func() []health.Finding { return append(findHost(), g.Findings()...) },
	})
	return promhttp.HandlerFor(registry, promhttp.HandlerOpts{Timeout: 10 * time.Second})
}
