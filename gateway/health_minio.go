package gateway

import (
	"net/http"
	"strings"
)

// serveMinIOHealth responds to MinIO's health checks with the state of this gateway, which serves objects without the store. Even the
// check of liveness fails while it cannot authorize, because load balancers choose servers by that check. The check
// "cluster" goes to the store, which reports its quorum.
func (g *Gateway) serveMinIOHealth(w http.ResponseWriter, r *http.Request) (served bool) {
	switch strings.TrimPrefix(r.URL.Path, minioHealth) {
	case "live", "ready", "cluster/read":
		if checkReady(r.Context(), g.config.Sidecar, 0) != nil {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		return true
	}
	return false
}
