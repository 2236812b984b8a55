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
	proxies := p.figures.Add(peersTable)
	proxies.Row(tlsGet, ns("gateway", 102), ns("HAProxy", 100), ns("nginx", 200))
	proxies.Row("any loss", ns("gateway", 300), ns("HAProxy", 400), ns("nginx", 200))
	proxies.Row("any win", ns("gateway", 100), ns("HAProxy", 400), ns("nginx", 200))
	p.figures.Add("changes").Row("a rate", report.Figure{Name: "Doorward", Unit: report.PerSecond, Value: 1},
		report.Figure{Name: "etcd", Unit: report.PerSecond, Value: 3}, report.Figure{Name: "÷ etcd", Unit: report.Ratio, Value: 0.4})
	p.figures.Add("failover").Row(leaderKilled, ns("p50", 600e6))
	write := p.figures.Add("write")
	write.Row("Doorward API, 128 writers", report.Figure{Name: "rate", Unit: report.PerSecond, Value: 2000})
	write.Row("Doorward over HTTP, 128 writers", report.Figure{Name: "rate", Unit: report.PerSecond, Value: 6000})
	write.Row("etcd, 128 writers", report.Figure{Name: "rate", Unit: report.PerSecond, Value: 4000})
	write.Row("Doorward API, 1024 writers", report.Figure{Name: "rate", Unit: report.PerSecond, Value: 2000})
	write.Row("etcd, 1024 writers", report.Figure{Name: "rate", Unit: report.PerSecond, Value: 6000})
	table := p.summary()
	for _, want := range []string{
		"| policy decision, statements: 1000 | OPA | 250× better |",
		tlsGet + " | HAProxy | level |",
		"| gateway: any loss | nginx | **1.5× worse** |",
		"| three nodes: a rate | etcd | **2.5× worse** |",
		tlsPutUnsigned + " | | not measured: nginx is not installed |",
		"| built-in server, 32 clients: GET of 4 KiB | | not measured |",
		"until the next write | | not measured: no etcd |",
		"| three nodes: Doorward API, 128 writers | etcd | **2.0× worse** |",
		"| three nodes: Doorward API, 1024 writers | etcd | **3.0× worse** |",
	} {
		if !strings.Contains(table, want+"\n") {
			t.Errorf("no row ends with %q in\n%s", want, table)
		}
	}
	if strings.Contains(table, "any win") || strings.Contains(table, "over HTTP") {
		t.Errorf("the table has a win that is no headline:\n%s", table)
	}
}
