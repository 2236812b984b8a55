package main

import (
	"testing"

	"github.com/doorward/doorward/bench/peers/used"
	"github.com/doorward/doorward/bench/report"
)

func TestASizeThatWasNotMeasuredIsNotShownAsZero(t *testing.T) {
	p := &page{figures: report.New(report.Run{})}
	p.addUsedTables(&used.Result{LiveHeap: 1, Disk: 1}, &used.Result{LiveHeap: 2})
	if rows := p.figures.Find("used/sizing").Rows; len(rows) != 1 || rows[0].Name != "node memory, live heap" {
		t.Errorf("got %v, want only the live heap", rows)
	}
}
