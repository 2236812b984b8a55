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
		registry.MustRegister(m)
		m.Observe(&gateway.Record{Status: 200, Account: "111111111111", Bucket: "merger"})
		all, err := registry.Gather()
		if text := fmt.Sprint(all); err != nil || strings.Contains(text, "merger") != namesAccounts || strings.Contains(text, "111111111111") != namesAccounts {
			t.Errorf("with %v: %v, %v", namesAccounts, text, err)
		}
	}
}
