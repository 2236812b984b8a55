package store

import (
	"math"
	"slices"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/internal/health"
)

// nodeMetrics lists the metrics that tenants can read, each with the step to which it is rounded down. They
// describe the node and the cluster as a whole. Other metrics, such as the log index, would leak the resources
// and activity of accounts, and so would finer steps.
var nodeMetrics = map[string]float64{
	"doorward_node_leader": 1, "doorward_node_has_leader": 1, "doorward_node_term": 1, "doorward_node_leader_contact_seconds": 1,
	"doorward_node_disk_write_seconds": 0.05, "doorward_node_disk_free_bytes": 1e9, "doorward_node_disk_free_inodes": 1000, "doorward_node_disk_full": 1,
	"doorward_node_members": 1, "doorward_node_gossip_members": 1, "doorward_node_sidecars": 1, "doorward_node_feature_level": 1, "doorward_node_healthy": 1,
	"doorward_node_lost_changes": 1, "doorward_node_other_histories": 1, "doorward_node_last_backup_timestamp_seconds": 1,
	"doorward_node_certificate_expiry_timestamp_seconds": 1, "doorward_api_certificate_expiry_timestamp_seconds": 1,
	"doorward_audit_forwarding_failing": 1, "doorward_node_closes_buckets": 1, "doorward_health_condition": 1,
}

// openMetrics returns the metrics exposed to any caller that reaches the API: all of them, or only nodeMetrics once there are tenants.
func openMetrics(all prometheus.Gatherer, tenants func() bool) prometheus.Gatherer {
	return prometheus.GathererFunc(func() ([]*dto.MetricFamily, error) {
		families, err := all.Gather()
		if !tenants() {
			return families, err
		}
		var open []*dto.MetricFamily
		for _, f := range families {
			step, ok := nodeMetrics[f.GetName()]
			if !ok || f.GetType() != dto.MetricType_GAUGE {
				continue
			}
			for _, m := range f.GetMetric() {
				m.Gauge.Value = new(math.Floor(m.GetGauge().GetValue()/step) * step)
			}
			if f.GetName() == "doorward_health_condition" {
				f.Metric = withholdConditions(f.GetMetric())
			}
			open = append(open, f)
		}
		return open, err
	})
}

// withholdConditions keeps the conditions that a node's /readyz shows anyway. The others describe accounts, or show an intruder that
// a control is down. It merges them into one series for each severity, which the two general alerts need.
func withholdConditions(all []*dto.Metric) (open []*dto.Metric) {
	merged := map[health.Severity]*dto.Metric{}
	for _, m := range all {
		code := m.GetLabel()[slices.IndexFunc(m.GetLabel(), func(l *dto.LabelPair) bool { return l.GetName() == "code" })]
		c := health.Lookup(code.GetValue(), nil)
		switch {
		case c.Readiness != health.Unlisted && (c.Component == health.Node || c.Component == health.Cluster):
			open = append(open, m)
		case c.Alert != "":
		case merged[c.Severity] == nil:
			m.Label = slices.Clone(m.GetLabel())
			m.Label[slices.Index(m.Label, code)] = &dto.LabelPair{Name: code.Name, Value: new("withheld")}
			merged[c.Severity] = m
			open = append(open, m)
		case m.GetGauge().GetValue() > 0:
			merged[c.Severity].Gauge = m.GetGauge()
		}
	}
	return open
}

// hasTenants reports whether there is an account other than the operator's and the access log's.
func hasTenants(v *state.View) bool {
	for account := range v.Accounts("") {
		if account.ID != v.Store().Account && !v1.IsAccessLogAccount(account.ID) {
			return true
		}
	}
	return false
}
