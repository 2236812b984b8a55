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
	p.figures.Add(table).Row("1 writers", report.Figure{Name: "number", Unit: report.PerSecond, Value: value})
}

func TestAFailingPartLosesNoOtherFigures(t *testing.T) {
	o := options{figures: t.TempDir(), runID: "run"}
	for _, part := range []part{
		{"caches", func(p *page) error { addRate(p, "caches", 1001); return errors.New("MinIO is missing") }},
		{"burst", func(p *page) error { addRate(p, "burst", 1002); panic("a bug") }},
		{"scale", func(p *page) error {
			addRate(p, "scale/store", math.NaN())
			addRate(p, "scale/sidecar", 1003)
			addRate(p, "scale/sessions", 1004)
			p.addPoint("sessions", "Doorward", 1, 1)
			p.addPoint("sessions", "Doorward", 10, 5)
			return nil
		}},
	} {
		if err := o.measureHere(t.Context(), part); err != nil {
			t.Fatal(err)
		}
	}
	later := report.Run{ID: "later", Processor: "Z80", Commit: "abc", Started: report.NewRun("").Started.AddDate(0, 0, 1)}
	if err := o.measureParts(t.Context(), "false", later, capacitySheet.selectParts([]string{"fleet"}).parts); err != nil { // a process that crashes
		t.Fatal(err)
	}
	text, err := render(o.figures, o.figures, capacitySheet)
	if err == nil || strings.Contains(err.Error(), "template") {
		t.Errorf("got %v, want only the errors of the parts", err)
	}
	for _, want := range []string{
		"| | count |\n|---|--:|\n| 1 writer | 1,001/s |", "1,002/s", "1,003/s", "1,004/s", "](sessions.svg)",
		"incomplete:** MinIO is missing", "incomplete:** panic: a bug", "number is NaN", "saved nothing: exit status 1", "incomplete:** it was not measured",
		"*From another run: Z80, 0 cores, ", "commit abc.*",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("the page lacks %q", want)
		}
	}
	if _, err := os.Stat(filepath.Join(o.figures, "sessions.svg")); err != nil {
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
func TestTheSummaryAndThePageCoverEveryComparison(t *testing.T) {
	const dir = "../../../measurements"
	p, err := loadPage(dir, peerSheet)
	if err != nil {
		t.Fatal(err)
	}
	text, _ := render(dir, t.TempDir(), peerSheet)
	for _, s := range subjects {
		if len(listComparisons(p.figures, s.covers)) == 0 {
			t.Errorf("nothing is compared for %s", s.name)
		}
	}
	listComparisons(p.figures, func(table, column string) bool {
		if !slices.ContainsFunc(subjects, func(s subject) bool { return s.covers(table, column) }) {
			t.Errorf("no subject covers %s in %s", column, table)
		}
		return false
	})
	for _, table := range p.figures.Tables {
		if !strings.Contains(text, p.table(table.Name)) {
			t.Errorf("the page lacks the table %s", table.Name)
		}
	}
}

func TestAnotherBuildNeverWritesThePages(t *testing.T) {
	t.Chdir(t.TempDir())
	o := options{figures: ".", saved: true, only: []string{"calls"}, programs: "bin", doorward: "bin/old/doorward"}
	err := o.run(t.Context())
	if written, _ := os.ReadDir("."); err == nil || len(written) > 0 {
		t.Errorf("got %v and the files %v, want an error and none", err, written)
	}
}

func TestAMissingPartLeavesThePageUnchanged(t *testing.T) {
	t.Chdir(t.TempDir())
	o := options{figures: t.TempDir(), saved: true, doorward: "doorward"}
	if err := (saved{Report: report.New(report.NewRun("run"))}).write(o.figures, "caches"); err != nil {
		t.Fatal(err)
	}
	err := o.run(t.Context())
	if _, missing := os.Stat(capacitySheet.file); err == nil || missing == nil {
		t.Errorf("the page was written from one part: %v", err)
	}
}
