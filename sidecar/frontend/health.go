package frontend

import (
	"errors"
	"fmt"
	"net/http"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/doorward/doorward/internal/health"
	"github.com/doorward/doorward/internal/health/gauge"
	"github.com/doorward/doorward/sidecar"
)

// Diagnose returns the health conditions of an authorizer. ready returns why it must not be used.
func Diagnose(a *sidecar.Authorizer, ready func() error) []health.Finding {
	switch err := ready(); {
	case errors.Is(err, sidecar.ErrStale):
		return health.FromError(err, health.HostStale)
	case err != nil:
		return health.FromError(err, health.HostLoading)
	}
	return append(health.HostLagging.When(a.Status().Trouble()), health.HostDiskStalled.When(a.DescribeStall())...)
}

// NewGauge returns the gauge of the conditions that [Diagnose] and findDrift report.
func NewGauge(a *sidecar.Authorizer, ready func() error, findDrift func() []health.Finding) prometheus.Collector {
	return gauge.Gauge{
		Conditions: health.All(health.Host, health.Process),
		Find:       func() []health.Finding { return append(Diagnose(a, ready), findDrift()...) },
	}
}

// Health returns the handler of /livez, /readyz and /metrics.
func Health(a *sidecar.Authorizer, ready func() error, metrics http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/livez":
			w.WriteHeader(http.StatusOK)
		case "/readyz":
			if v := health.Assess(Diagnose(a, ready), false); len(v.Stopped) > 0 {
				http.Error(w, v.Stopped[0].String(), http.StatusServiceUnavailable)
			} else if len(v.Listed) > 0 {
				fmt.Fprintln(w, "ok, but "+v.Listed[0].String())
			}
		case "/metrics":
			metrics.ServeHTTP(w, r)
		default:
			http.NotFound(w, r)
		}
	})
}
