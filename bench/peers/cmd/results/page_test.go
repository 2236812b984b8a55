package main

import (
	"errors"
	"math"
	"os"
	"path/filepath"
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
		{"doors", func(p *page) error { addRate(p, "doors", 1001); return errors.New("wrk is missing") }},
		{"auth", func(p *page) error { addRate(p, "auth", 1002); panic("a bug") }},
		{"overload", func(p *page) error { addRate(p, "overload", math.NaN()); addRate(p, "overload/auth", 1003); return nil }},
		{"write", func(p *page) error {
			addRate(p, "write", 1004)
			p.addCurves("writes", []report.Curve{{Name: "Doorward", Points: [][2]float64{{1, 1}, {10, 5}}}})
			return nil
		}},
	} {
		if err := o.measureHere(t.Context(), part); err != nil {
			t.Fatal(err)
		}
	}
	later := report.Run{ID: "later", Commit: "abc", Started: report.NewRun("").Started.AddDate(0, 0, 1)}
	if err := o.measureParts(t.Context(), "false", later, []string{"fleet", "scale"}); err != nil { // processes that crash
		t.Fatal(err)
	}
	text, err := render(o.figures, o.figures, names())
	if err == nil || strings.Contains(err.Error(), "template") {
		t.Errorf("got %v, want only the errors of the parts", err)
	}
	for _, want := range []string{
		"| | offered rate |\n|---|--:|\n| 1 writer | 1,001/s |", "1,002/s", "1,003/s", "1,004/s", "](writes.svg)",
		"incomplete:** wrk is missing", "incomplete:** panic: a bug", "asked is NaN", "saved nothing: exit status 1", "incomplete:** it was not measured",
		"after that run: `fleet` (commit abc), `scale` (commit abc).",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("the page lacks %q", want)
		}
	}
	if _, err := os.Stat(filepath.Join(o.figures, "writes.svg")); err != nil {
		t.Error(err)
	}
}

func TestThePageIsWrittenAgainFromSavedMeasurements(t *testing.T) {
	t.Chdir(t.TempDir())
	o := options{figures: t.TempDir(), saved: true}
	if err := o.run(t.Context()); err == nil {
		t.Error("no error without measurements")
	}
	if _, err := os.Stat("RESULTS.md"); err == nil {
		t.Fatal("the page was replaced without measurements")
	}
	for _, name := range names() {
		s := saved{Report: report.New(report.NewRun("run"))}
		if name == "scale" {
			s.Report.Add("scale/store").Row("1000000 keys", report.Figure{Name: "store, restore", Unit: report.Nanoseconds, Value: 6e9})
		}
		if err := s.write(o.figures, name); err != nil {
			t.Fatal(err)
		}
	}
	if err := o.run(t.Context()); err != nil {
		t.Fatal(err)
	}
	if text, err := os.ReadFile("RESULTS.md"); err != nil || !strings.Contains(string(text), "6 s instead of ≤ 5 s. "+reasons["restore, 1,000,000 keys"]) {
		t.Errorf("the page lacks the miss and its reason: %v\n%s", err, text)
	}
}

func TestPartsWithoutSavedMeasurementsKeepTheirPublishedFigures(t *testing.T) {
	t.Chdir(t.TempDir())
	publish := func(parts []string, commit string, value float64, failure string) (string, error) {
		dir := t.TempDir()
		for _, name := range parts {
			s := saved{Report: report.New(report.Run{ID: commit, Commit: commit}), Error: failure}
			switch name {
			case "scale":
				s.Report.Add("scale/store").Row("1000000 keys", report.Figure{Name: "store, restore", Unit: report.Nanoseconds, Value: 6e9})
			case "idle":
				s.Report.Add("idle").Row(idleRow, report.Figure{Name: coreShare, Unit: report.Count, Value: value})
			}
			if err := s.write(dir, name); err != nil {
				t.Fatal(err)
			}
		}
		failed := writePage(dir)
		text, err := os.ReadFile("RESULTS.md")
		return string(text), errors.Join(failed, err)
	}
	first, err1 := publish(names(), "first", 777, "")
	second, err2 := publish([]string{"idle"}, "second", 888, "")
	if err := errors.Join(err1, err2); err != nil {
		t.Fatal(err)
	}
	run := "\nMeasured on " + report.Run{Commit: "second"}.String() + ".\n"
	if undone := strings.NewReplacer("888", "777", laterRuns, "", run, "").Replace(second); undone != first || strings.Contains(second, "777") || !strings.Contains(second, run) {
		t.Errorf("the page is\n%s\nafter\n%s", second, first)
	}
	if third, err := publish([]string{"idle"}, "third", 999, "no MinIO"); err == nil || third != second {
		t.Errorf("a failed part has changed the page: %v", err)
	}
}
