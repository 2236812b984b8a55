package config

import "testing"

func TestOtherHostsGetNamesInMetricsOnlyWithTheSetting(t *testing.T) {
	for address, isLocal := range map[string]bool{DefaultGateway().HTTP: true, "[::1]:1": true, "localhost:1": true, ":8476": false, "0.0.0.0:1": false, "10.0.0.1:1": false} {
		without, with := Gateway{HTTP: address}, Gateway{HTTP: address, AccountMetrics: true}
		if without.NamesAccountsInMetrics() != isLocal || !with.NamesAccountsInMetrics() {
			t.Errorf("at %s: %v, and %v with the setting", address, without.NamesAccountsInMetrics(), with.NamesAccountsInMetrics())
		}
	}
}
