package main

import (
	"strings"
	"testing"

	"github.com/doorward/doorward/bench/report"
)

// TestTheFirstScreenShowsWinsAndLosses compares with the best peer, and shows what is missing.
func TestTheFirstScreenShowsWinsAndLosses(t *testing.T) {
	p := &page{figures: report.New(report.NewRun("")), failed: map[string]string{"datapath": "nginx is not installed\nand more", "failover": "no etcd"}}
	ns := func(name string, value float64) report.Figure {
		return report.Figure{Name: name, Unit: report.Nanoseconds, Value: value}
	}
	p.figures.Add("policies").Row("1000", ns("Doorward", 120), ns("MinIO", 90_000), ns("OPA", 30_000), report.Figure{Name: "Casbin"})
	p.figures.Add(peersTable).Row(tlsGet, ns("gateway", 102), ns("HAProxy", 100), ns("nginx", 200))
	p.figures.Add("failover").Row(leaderKilled, ns("p50", 600e6))
	write := p.figures.Add("write")
	write.Row("Doorward API, 128 writers", report.Figure{Name: "rate", Unit: report.PerSecond, Value: 2000})
	write.Row("Doorward over HTTP, 128 writers", report.Figure{Name: "rate", Unit: report.PerSecond, Value: 6000})
	write.Row("etcd, 128 writers", report.Figure{Name: "rate", Unit: report.PerSecond, Value: 4000})
	table := p.summary()
	for _, want := range []string{
		"| policy decision, 1,000 statements | 1 | 120 ns | OPA | 30 µs | 250× better |",
		"TLS download | 2 | 102 ns | HAProxy | 100 ns | level |",
		"1 GiB, download without TLS | 2 | | | | not measured: nginx is not installed |",
		"| whole stack, GET of 4 KiB | 32 | | | | not measured |",
		"| whole stack without syncs, GET of 4 KiB | 1 | | | | not measured |",
		"| gateway, GET of 4 KiB with TLS and the access log | 16 | | | | not measured |",
		"until the next write | 1 | 600 ms | | | not compared: no etcd |",
		"| unauthenticated writes over HTTP | 128 | 6,000/s | etcd, unauthenticated puts | 4,000/s | 1.5× better |",
		"| IAM API changes | 128 | 2,000/s | etcd, unauthenticated puts | 4,000/s | **2.0× worse** |",
	} {
		if !strings.Contains(table, want+"\n") {
			t.Errorf("no row ends with %q in\n%s", want, table)
		}
	}
}
