package metrics

import (
	"fmt"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/doorward/doorward/gateway"
)

func TestNamesOfAccountsAndBucketsNeedTheirOption(t *testing.T) {
	t.Parallel()
	for _, namesAccounts := range []bool{false, true} {
		m, registry := New(namesAccounts), prometheus.NewRegistry()
		m.WatchQuotas(func() map[string]uint16 { return map[string]uint16{"layoffs": 85} })
		registry.MustRegister(m)
		m.Observe(&gateway.Record{Status: 200, Account: "111111111111", Bucket: "merger"})
		all, err := registry.Gather()
		if text := fmt.Sprint(all); strings.Contains(text, "layoffs") != namesAccounts || strings.Contains(text, "value:0.85") != namesAccounts {
			t.Errorf("the quota with %v: %v", namesAccounts, text)
		}
		if text := fmt.Sprint(all); err != nil || strings.Contains(text, "merger") != namesAccounts || strings.Contains(text, "111111111111") != namesAccounts {
			t.Errorf("with %v: %v, %v", namesAccounts, text, err)
		}
	}
}

func TestTheQuotasOfTooManyBucketsIncludeTheFullest(t *testing.T) {
	t.Parallel()
	percents := map[string]uint16{"z-full": 99}
	for n := range maxPayers {
		percents[fmt.Sprint("bucket-", n)] = 1
	}
	registry := prometheus.NewRegistry()
	registry.MustRegister(quotaCollector(func() map[string]uint16 { return percents }))
	all, err := registry.Gather()
	if err != nil || len(all[0].Metric) != maxPayers || !strings.Contains(all[0].String(), "z-full") {
		t.Errorf("%d series, %v", len(all[0].Metric), err)
	}
	if name := all[0].GetName(); name != "doorward_gateway_account_quota_used_ratio" {
		t.Errorf("the alert rule does not read %s", name)
	}
}
