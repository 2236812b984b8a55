package metrics

import (
	"sync"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/doorward/doorward/gateway"
)

// maxPayers limits the cardinality of the account and bucket labels: a tenant can create any number of buckets, and
// each would be a permanent time series. Above the limit, buckets are counted as "others" of their account, and above
// twice the limit, so are accounts.
const maxPayers = 2000

const otherPayers = "others"

// payers counts traffic by billed account and bucket.
type payers struct {
	requests, received, sent *prometheus.CounterVec

	mu    sync.Mutex
	known map[[2]string]bool
}

func newPayers() *payers {
	labels := []string{"account", "bucket"}
	return &payers{
		requests: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "doorward_gateway_account_requests_total", Help: "Requests, by billed account and bucket.",
		}, labels),
		received: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "doorward_gateway_account_received_bytes_total", Help: "Bytes received in request bodies, by account and bucket.",
		}, labels),
		sent: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "doorward_gateway_account_sent_bytes_total", Help: "Bytes sent in response bodies, by account and bucket.",
		}, labels),
		known: make(map[[2]string]bool),
	}
}

func (p *payers) observe(r *gateway.Record) {
	if r.Account == "" {
		return
	}
	bucket, received := r.Bucket, r.Received
	if r.Refused { // not billed to the bucket, and the body was not accepted
		bucket, received = "", 0
	}
	account, bucket := p.labels(string(r.Account), bucket)
	p.requests.WithLabelValues(account, bucket).Inc()
	p.received.WithLabelValues(account, bucket).Add(float64(received))
	p.sent.WithLabelValues(account, bucket).Add(float64(r.Sent))
}

// labels returns the most specific label pair that fits within the limit.
func (p *payers) labels(account, bucket string) (string, string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for at, pair := range [...][2]string{{account, bucket}, {account, otherPayers}} {
		if !p.known[pair] && len(p.known) >= (at+1)*maxPayers {
			continue
		}
		p.known[pair] = true
		return pair[0], pair[1]
	}
	return otherPayers, otherPayers
}
