package metrics

import (
	"fmt"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/doorward/doorward/gateway"
	"github.com/doorward/doorward/iam"
)

// series returns the values of a counter by account and bucket.
func series(t *testing.T, of prometheus.Collector) map[[2]string]float64 {
	t.Helper()
	registry := prometheus.NewRegistry()
	registry.MustRegister(of)
	families, err := registry.Gather()
	if err != nil || len(families) != 1 {
		t.Fatal(len(families), err)
	}
	values := map[[2]string]float64{}
	for _, m := range families[0].GetMetric() {
		values[[2]string{m.GetLabel()[0].GetValue(), m.GetLabel()[1].GetValue()}] = m.GetCounter().GetValue()
	}
	return values
}

// TestMetricsByAccountAreBounded: neither many buckets of one account nor many accounts make series without end.
func TestMetricsByAccountAreBounded(t *testing.T) {
	t.Parallel()
	p := newPayers()
	p.observe(&gateway.Record{Bucket: "b", Status: 403}) // nobody pays
	for n := range maxPayers + 5 {
		p.observe(&gateway.Record{Account: "111111111111", Bucket: fmt.Sprint("bucket-", n), Sent: 2})
	}
	if n := len(series(t, p.requests)); n != maxPayers+1 {
		t.Errorf("%d series for the buckets of an account", n)
	}
	if n := series(t, p.sent)[[2]string{"111111111111", otherPayers}]; n != 10 {
		t.Errorf("%v bytes of other buckets, want 10", n)
	}
	for n := range 2 * maxPayers {
		p.observe(&gateway.Record{Account: iam.AccountID(fmt.Sprint(n)), Bucket: "b"})
	}
	if n := len(series(t, p.requests)); n > 2*maxPayers+1 {
		t.Errorf("%d series for many accounts", n)
	}
	p.observe(&gateway.Record{Account: "111111111111", Bucket: "bucket-1", Refused: true})
	if n := series(t, p.requests)[[2]string{"111111111111", "bucket-1"}]; n != 1 {
		t.Errorf("a refused request counts for the bucket: %v", n)
	}
}
