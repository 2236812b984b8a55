package metrics

import (
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/gateway"
	"github.com/doorward/doorward/iam"
)

func TestOnlyThrottledAndUnsupportedRequestsCountAsRejected(t *testing.T) {
	t.Parallel()
	m := New(false)
	for _, r := range []gateway.Record{
		{Status: 503, Code: sigv4.SlowDown, Refused: true},
		{Status: 503, Code: iam.ServiceUnavailable, Refused: true}, // the sidecar is stale
		{Status: 503}, // from the S3 server
		{Status: 501},
	} {
		m.Observe(&r)
	}
	response := httptest.NewRecorder()
	registry := prometheus.NewRegistry()
	registry.MustRegister(m)
	promhttp.HandlerFor(registry, promhttp.HandlerOpts{}).ServeHTTP(response, httptest.NewRequest("GET", "/metrics", nil))
	for _, want := range []string{`{status="5xx"} 4`, `{reason="throttled"} 1`, `{reason="unsupported"} 1`} {
		if !strings.Contains(response.Body.String(), want+"\n") {
			t.Errorf("the metrics lack %s", want)
		}
	}
}
