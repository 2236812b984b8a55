package main

import (
	"cmp"
	"context"
	"embed"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"text/template"
	"time"

	"github.com/doorward/doorward/bench/report"
)

// page holds the figures of one part while it is measured, or of all parts while the page is written.
type page struct {
	figures *report.Report
	rounds  int

	// While measuring:
	ctx      context.Context
	short    bool // a dry run
	doorward string

	// While writing:
	pictures string                // the folder for plots
	failed   map[string]string     // errors by part
	runs     map[string]report.Run // by part
}

//go:embed text/*.tmpl
var texts embed.FS

// render returns a page from the saved files of its parts in dir, and writes its plots. If parts have failed, it returns both the
// page and an error.
func render(dir, pictures string, s sheet) (string, error) {
	p, err := loadPage(dir, s)
	if err != nil {
		return "", err
	}
	p.pictures = pictures
	templates, err := template.New("").Funcs(template.FuncMap{
		"table": p.table, "picture": p.picture, "summary": p.summary, "setting": p.findSetting,
		"run": func() report.Run { return p.figures.Run }, "rounds": func() int { return p.rounds },
	}).ParseFS(texts, "text/*.tmpl")
	if err != nil {
		return "", err
	}
	var text strings.Builder
	for _, part := range append([]part{{name: s.name}}, s.parts...) {
		name := part.name
		err = errors.Join(err, templates.ExecuteTemplate(&text, name+".tmpl", nil))
		if run, ok := p.runs[name]; ok && !s.isOneRun {
			fmt.Fprintf(&text, "\n*%s, %d cores, %s, commit %s.*\n", run.Processor, run.Processors, run.Started.Format(time.DateOnly), run.Commit)
		}
		if reason := p.failed[name]; reason != "" {
			fmt.Fprintf(&text, "\n**This part is incomplete:** %s\n", firstLine(reason))
			err = errors.Join(err, fmt.Errorf("part %s failed: %s", name, reason))
		}
		text.WriteString("\n")
	}
	return strings.TrimSpace(blankLines.ReplaceAllString(text.String(), "\n\n")) + "\n", err
}

var blankLines = regexp.MustCompile(`\n{3,}`)

func firstLine(text string) string {
	line, _, _ := strings.Cut(text, "\n")
	return line
}

// loadPage joins the saved parts. The first part defines the run.
func loadPage(dir string, from sheet) (*page, error) {
	p := &page{figures: new(report.Report), failed: map[string]string{}, runs: map[string]report.Run{}}
	for _, part := range from.parts {
		s, err := readSaved(dir, part.name)
		if errors.Is(err, os.ErrNotExist) {
			p.failed[part.name] = "it was not measured"
			continue
		} else if err != nil {
			return nil, err
		}
		all := p.figures
		if len(p.runs) == 0 {
			all.Run, p.rounds = s.Report.Run, s.Rounds
		}
		if from.isOneRun && s.Report.Run.ID != all.Run.ID {
			return nil, fmt.Errorf("the part %s is from another run: measure all of %s", part.name, from.name)
		}
		p.runs[part.name] = s.Report.Run
		all.Tables, all.Curves = append(all.Tables, s.Report.Tables...), append(all.Curves, s.Report.Curves...)
		p.failed[part.name] = s.Error
	}
	if len(p.runs) == 0 {
		return nil, fmt.Errorf("%s has no saved measurements: run make bench first", dir)
	}
	return p, nil
}

// findSetting returns the value of a table's setting.
func (p *page) findSetting(table, name string) string {
	for _, s := range cmp.Or(p.figures.Find(table), &report.Table{}).Settings {
		if s.Name == name {
			return s.Value
		}
	}
	return "unknown"
}

// details are the columns that only the saved measurements have.
var details = []string{"lower quartile", "upper quartile", "p90", "p99.9", "max", "allocs", "failed", "wrong signature, p50"}

// table returns a table as Markdown, or nothing if it was not measured. With texts, it has only the rows whose names contain one.
func (p *page) table(name string, texts ...string) string {
	t := p.figures.Find(name)
	if t == nil || len(t.Rows) == 0 {
		return ""
	}
	isDetail := func(f report.Figure) bool { return slices.Contains(details, f.Name) }
	columns := slices.DeleteFunc(slices.Clone(t.Rows[0].Figures), isDetail)
	var b strings.Builder
	b.WriteString("| |")
	for _, f := range columns {
		fmt.Fprintf(&b, " %s |", label(f.Name))
	}
	b.WriteString("\n|---|" + strings.Repeat("--:|", len(columns)) + "\n")
	for _, row := range t.Rows {
		if len(texts) > 0 && !slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(label(row.Name), text) }) {
			continue
		}
		fmt.Fprintf(&b, "| %s |", label(row.Name))
		for _, column := range columns {
			b.WriteString(p.formatCell(place{name, row.Name, column.Name}) + " |")
		}
		b.WriteString("\n")
	}
	return b.String()
}

// formatCell returns the text of a cell after a space, or nothing if the cell has no samples.
func (p *page) formatCell(at place) string {
	f, ok := p.find(at)
	switch {
	case !ok, at.figure == throttleTime && f.Value == 0:
		return ""
	case slices.ContainsFunc(p.listSummary(), func(c comparison) bool { return c.ratio.isSame(at) }):
		return " [above](#benchmark-results)"
	}
	return " " + f.String()
}

// place is the position of a figure in the run.
type place struct{ table, row, figure string }

func (a place) isSame(b place) bool {
	return a.table == b.table && label(a.row) == label(b.row) && label(a.figure) == label(b.figure)
}

// find returns a figure of the run, and whether it was measured.
func (p *page) find(at place) (report.Figure, bool) {
	if t := p.figures.Find(at.table); t != nil {
		for _, row := range t.Rows {
			for _, f := range row.Figures {
				if at.isSame(place{t.Name, row.Name, f.Name}) && f.Unit != "" {
					return f, true
				}
			}
		}
	}
	return report.Figure{}, false
}
