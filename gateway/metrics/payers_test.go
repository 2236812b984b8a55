package metrics

import (
	"fmt"
	"maps"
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

func TestEveryPayerKeepsItsOwnCountersBeyondTheLimit(t *testing.T) {
	t.Parallel()
	const accounts, rounds = 3 * maxPayers, 2
	p := newPayers()
	for range rounds {
		for n := range accounts {
			p.observe(&gateway.Record{Account: iam.AccountID(fmt.Sprint(n)), Bucket: "b", Received: 3, Sent: 5})
		}
	}
	want := map[[2]string]float64{{otherPayers, otherPayers}: maxPayers * rounds}
	for n := range maxPayers {
		want[[2]string{fmt.Sprint(n), "b"}] = rounds
		want[[2]string{fmt.Sprint(maxPayers + n), otherPayers}] = rounds
	}
	for each, counter := range map[float64]prometheus.Collector{1: p.requests, 3: p.received, 5: p.sent} {
		got := series(t, counter)
		if !maps.EqualFunc(got, want, func(value, requests float64) bool { return value == each*requests }) {
			t.Errorf("with %v for each request: %d series, and %v for the others", each, len(got), got[[2]string{otherPayers, otherPayers}])
		}
	}
}
