package main

import (
	"errors"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/bench/report"
)

func addRate(p *page, table string, value float64) {
	p.figures.Add(table).Row("1 writers", report.Figure{Name: "asked", Unit: report.PerSecond, Value: value})
}

func TestAFailingPartLosesNoOtherFigures(t *testing.T) {
	o := options{figures: t.TempDir(), runID: "run"}
	for _, part := range []part{
		{"idle", func(p *page) error { addRate(p, "idle", 1001); return errors.New("MinIO is missing") }},
		{"flood", func(p *page) error { addRate(p, "flood", 1002); panic("a bug") }},
		{"overload", func(p *page) error { addRate(p, "overload", math.NaN()); addRate(p, "overload/auth", 1003); return nil }},
		{"authz", func(p *page) error {
			addRate(p, "large", 1004)
			p.addCurves("throughput", []report.Curve{{Name: "Doorward", Points: [][2]float64{{1, 1}, {10, 5}}}})
			return nil
		}},
	} {
		if err := o.measureHere(t.Context(), part); err != nil {
			t.Fatal(err)
		}
	}
	later := report.Run{ID: "later", Processor: "Z80", Commit: "abc", Started: report.NewRun("").Started.AddDate(0, 0, 1)}
	if err := o.measureParts(t.Context(), "false", later, capacitySheet.selectParts([]string{"fleet", "scale"}).parts); err != nil { // processes that crash
		t.Fatal(err)
	}
	text, err := render(o.figures, o.figures, capacitySheet)
	if err == nil || strings.Contains(err.Error(), "template") {
		t.Errorf("got %v, want only the errors of the parts", err)
	}
	for _, want := range []string{
		"| | offered rate |\n|---|--:|\n| 1 writer | 1,001/s |", "1,002/s", "1,003/s", "1,004/s", "](throughput.svg)",
		"incomplete:** MinIO is missing", "incomplete:** panic: a bug", "asked is NaN", "saved nothing: exit status 1", "incomplete:** it was not measured",
		"*Z80, 0 cores, ", "commit abc.*",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("the page lacks %q", want)
		}
	}
	if _, err := os.Stat(filepath.Join(o.figures, "throughput.svg")); err != nil {
		t.Error(err)
	}
}

func TestThePageIsWrittenFromTheCommittedMeasurements(t *testing.T) {
	const maxWords = 3000
	pictures := t.TempDir()
	plots, _ := filepath.Glob("../../../*.svg")
	for _, plot := range plots {
		if err := os.WriteFile(filepath.Join(pictures, filepath.Base(plot)), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, s := range []sheet{peerSheet, capacitySheet} {
		text, err := render("../../../measurements", pictures, s)
		if err != nil || strings.Contains(text, "not measured") {
			t.Fatalf("%v\n%s", err, text)
		}
		if published, err := os.ReadFile("../../../" + s.file); err != nil || string(published) != text {
			t.Errorf("%s is outdated (%v): run make bench SAVED=1", s.file, err)
		}
		if words := len(strings.Fields(strings.ReplaceAll(text, "|", " "))); words > maxWords {
			t.Errorf("%s has %d words; the limit is %d", s.file, words, maxWords)
		}
	}
}

// A wrong name would hide a loss.
func TestEveryComparedColumnIsMeasured(t *testing.T) {
	p, err := loadPage("../../../measurements", peerSheet)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range comparedColumns {
		all := c.listComparisons(p)
		if len(all) == 0 {
			t.Errorf("the table %s has no rows", c.table)
		}
		if !slices.ContainsFunc(all, func(x comparison) bool {
			_, times := x.evaluate(p)
			_, hasRatio := p.find(x.ratio)
			return times > 0 && hasRatio == (c.ratio != "")
		}) {
			t.Errorf("nothing is compared for %v", c)
		}
	}
}

func TestPeersAreComparedInOneRun(t *testing.T) {
	o := options{figures: t.TempDir(), saved: true, only: []string{"calls"}}
	for _, name := range []string{"decision", "calls"} {
		if err := (saved{Report: report.New(report.NewRun(name))}).write(o.figures, name); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := loadPage(o.figures, peerSheet); err == nil {
		t.Error("the page mixes two runs")
	}
	err := o.writeSheet(t.Context(), report.NewRun(""), peerSheet, peerSheet.selectParts(o.only))
	if kept, _ := readSaved(o.figures, "calls"); err == nil || kept.Report.Run.ID != "calls" {
		t.Errorf("one part was measured again: %v", err)
	}
}

func TestAMissingPartLeavesThePageUnchanged(t *testing.T) {
	t.Chdir(t.TempDir())
	o := options{figures: t.TempDir(), saved: true}
	if err := (saved{Report: report.New(report.NewRun("run"))}).write(o.figures, "idle"); err != nil {
		t.Fatal(err)
	}
	err := o.run(t.Context())
	if _, missing := os.Stat(capacitySheet.file); err == nil || missing == nil {
		t.Errorf("the page was written from one part: %v", err)
	}
}

func TestARatioStandsOnce(t *testing.T) {
	p := &page{figures: new(report.Report)}
	figures := []report.Figure{
		{Name: "gateway", Unit: report.Nanoseconds, Value: 510}, {Name: "HAProxy", Unit: report.Nanoseconds, Value: 100},
		{Name: "÷ best peer", Unit: report.Ratio, Value: 4.84},
	}
	table := p.figures.Add(peersTable)
	table.Row(plainPut, figures...)
	table.Row("not in the summary", figures[0], figures[1], report.Figure{Name: "÷ best peer", Unit: report.Ratio, Value: 0.84})
	text := p.summary() + p.table(peersTable)
	for _, want := range []string{"| **4.8× worse** |", plainPut + " | 510 ns | 100 ns | [above]", "summary | 510 ns | 100 ns | 0.84 |"} {
		if !strings.Contains(text, want) {
			t.Errorf("the page lacks %q:\n%s", want, text)
		}
	}
}

func TestACellWithoutSamplesIsEmpty(t *testing.T) {
	p := &page{figures: new(report.Report)}
	p.figures.Add("overload").Row(apiBusy, report.Figure{Name: "throttled", Unit: report.PerSecond}, report.Figure{Name: throttleTime, Unit: report.Nanoseconds})
	if got := p.table("overload"); !strings.HasSuffix(got, "| 0/s | |\n") {
		t.Errorf("got\n%s", got)
	}
}
