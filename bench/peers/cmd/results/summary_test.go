package main

import (
	"strings"
	"testing"

	"github.com/doorward/doorward/bench/report"
)

// newSeries returns rounds whose CPU time and rate have the same value.
func newSeries(name string, values ...float64) series {
	s := series{name: name}
	for _, v := range values {
		s.samples = append(s.samples, sample{cpu: v, rate: v})
	}
	return s
}

func TestTablesMarkLossesAndTheSummaryHasTheExtremes(t *testing.T) {
	p := &page{figures: new(report.Report), failed: map[string]string{"stack": "it did not run\nand more"}}
	minio, etcd := newSeries("MinIO", 100, 100, 100, 100, 100), newSeries("etcd", 100, 100, 100, 100, 100)
	calls := p.figures.Add("calls")
	calls.Row("a win", cpuMetric.compare(newSeries("Doorward", 25, 25, 25, 25, 200), minio)...)
	calls.Row("a small loss", cpuMetric.compare(newSeries("Doorward", 90, 102, 103, 104, 105), minio)...)
	calls.Row("noise", cpuMetric.compare(newSeries("Doorward", 90, 99, 150, 160, 170), minio)...)
	writes := p.figures.Add("write")
	writes.Row("a higher rate", rateMetric.compare(newSeries("Doorward", 200, 200, 200, 200, 200), etcd)...)
	writes.Row("a lower rate", rateMetric.compare(newSeries("Doorward", 50, 50, 50, 50, 50), etcd, newSeries("etcd, shared", 150, 150, 150, 150, 150))...)
	p.figures.Add("forms").Row("noise", cpuMetric.compare(newSeries("Doorward", 70, 80, 90, 100, 110), minio)...)

	text := p.summary() + p.table("calls") + p.table("write")
	for _, want := range []string{
		"| a win | 25 ns | 100 ns | 0.25 |",
		"| a small loss | 103 ns | 100 ns | **1.03** |",
		"| noise | 150 ns | 100 ns | 1.50 (level) |",
		"| a higher rate | 200/s | 100/s | 2.00 | | |",
		"| a lower rate | 50/s | 100/s | **0.50** | 150/s | **0.33** |",
		"| [Identity calls](#identity-calls-beside-minio) | MinIO | 4.0× better | **1.03× worse** |",
		"a connection for each writer | 2.0× better | **2.0× worse** |",
		"shared connections | **3.0× worse** | **3.0× worse** |",
		"(#one-process) | MinIO | level | level |",
		"(#the-whole-stack) | MinIO | not measured: it did not run | |",
	} {
		if !strings.Contains(text, want+"\n") {
			t.Errorf("no row ends with %q in\n%s", want, text)
		}
	}
}
