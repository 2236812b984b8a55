package metrics

import (
	"cmp"
	"maps"
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/doorward/doorward/gateway"
	"github.com/doorward/doorward/iam"
)

// newBackgroundCollectors returns the metrics of the gateway's background work, whose failures no request shows.
func newBackgroundCollectors(g *gateway.Gateway) []prometheus.Collector {
	return []prometheus.Collector{
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "doorward_gateway_backend_credentials_renewal_failing", Help: "1 while the gateway cannot renew its credentials for an S3 server.",
		}, func() float64 {
			for _, b := range g.Backends() {
				if b.IsRenewalFailing() {
					return 1
				}
			}
			return 0
		}),
		prometheus.NewCounterFunc(prometheus.CounterOpts{
			Name: "doorward_gateway_access_log_dropped_events_total", Help: "Access log events dropped because the buffer was full. Denials over their limit do not count.",
		}, func() float64 { return float64(g.DroppedEvents()) }),
		diskCollector{g},
	}
}

var diskBytes = describeMetric("object_disk_bytes", "Space on the disk of the built-in S3 server, by state: used or free. Absent while it is unknown.", "backend", "state")

func describeMetric(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc("doorward_gateway_"+name, help, labels, nil)
}

type diskCollector struct{ gateway *gateway.Gateway }

// Describe implements [prometheus.Collector].
func (diskCollector) Describe(to chan<- *prometheus.Desc) { to <- diskBytes }

// Collect implements [prometheus.Collector].
func (c diskCollector) Collect(to chan<- prometheus.Metric) {
	for _, b := range c.gateway.Backends() {
		var s iam.GatewayStatus
		b.DescribeDisk(&s)
		if s.DiskUsed != 0 || s.DiskFree != 0 {
			to <- prometheus.MustNewConstMetric(diskBytes, prometheus.GaugeValue, float64(s.DiskUsed), b.Name(), "used")
			to <- prometheus.MustNewConstMetric(diskBytes, prometheus.GaugeValue, float64(s.DiskFree), b.Name(), "free")
		}
	}
}

var quotaUsed = describeMetric("account_quota_used_ratio", "Highest utilization among the quotas of a bucket and its account; 1 is full. Absent while it is unknown.", "bucket")

// WatchQuotas adds the gauge of [gateway.Gateway.QuotaPercents], if the metrics name accounts. Call it before m is registered.
func (m *Metrics) WatchQuotas(percents func() map[string]uint16) {
	if m.payers != nil {
		m.all = append(m.all, quotaCollector(percents))
	}
}

type quotaCollector func() map[string]uint16

// Describe implements [prometheus.Collector].
func (quotaCollector) Describe(to chan<- *prometheus.Desc) { to <- quotaUsed }

// Collect implements [prometheus.Collector]. Of more than [maxPayers] buckets, it reports the fullest.
func (read quotaCollector) Collect(to chan<- prometheus.Metric) {
	percents := read()
	buckets := slices.SortedFunc(maps.Keys(percents), func(a, b string) int {
		return cmp.Or(cmp.Compare(percents[b], percents[a]), cmp.Compare(a, b))
	})
	for _, bucket := range buckets[:min(len(buckets), maxPayers)] {
		to <- prometheus.MustNewConstMetric(quotaUsed, prometheus.GaugeValue, float64(percents[bucket])/100, bucket)
	}
}
