package gateway

import (
	"net/http"
	"slices"
	"strings"

	"github.com/doorward/doorward/internal/health"
)

// Health serves /livez, /readyz and /metrics. findHost returns the conditions of the gateway's authorizer. Other gateways may use the
// same S3 servers, so /readyz fails because of the servers only if needsServer is set, and none of them can be used.
func (g *Gateway) Health(findHost func() []health.Finding, needsServer bool, metrics http.Handler) http.Handler {
	mux := http.NewServeMux()
	mux.Handle("/metrics", metrics)
	mux.HandleFunc("/livez", func(http.ResponseWriter, *http.Request) {})
	mux.HandleFunc("/readyz", func(w http.ResponseWriter, r *http.Request) {
		host := findHost()
		lacksServer := len(health.Assess(host, false).Stopped) == 0 && g.Reach(r.Context()) != nil
		v := health.Assess(append(host, g.Findings()...), lacksServer && needsServer)
		status := http.StatusOK
		if len(v.Stopped) > 0 {
			status = http.StatusServiceUnavailable
		}
		if lines := health.Lines(slices.Concat(v.Stopped, v.Listed)); len(lines) > 0 {
			http.Error(w, strings.Join(lines, "\n"), status)
		}
	})
	return mux
}
