package main

import (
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
	pictures string            // the folder for plots
	failed   map[string]string // errors by part
	repeated []laterRun
}

// laterRun has the parts that were measured again in one run.
type laterRun struct {
	run   report.Run
	parts []string
}

func (l laterRun) String() string {
	return fmt.Sprintf("`%s` (%s, %s, commit %s)", strings.Join(l.parts, "`, `"), l.run.Started.Format(time.DateOnly), l.run.Processor, l.run.Commit)
}

//go:embed text/*.tmpl
var texts embed.FS

// render returns the page with the named parts from their saved files in dir, and writes its plots. If parts have
// failed, it returns both the page and an error.
func render(dir, pictures string, names []string) (string, error) {
	p, err := loadPage(dir, names)
	if err != nil {
		return "", err
	}
	p.pictures = pictures
	templates, err := template.New("").Funcs(template.FuncMap{
		"table": p.table, "picture": p.picture, "summary": p.summary, "run": p.describeRun,
		"rounds": func() int { return p.rounds },
	}).ParseFS(texts, "text/*.tmpl")
	if err != nil {
		return "", err
	}
	var text strings.Builder
	for _, name := range append([]string{"head"}, names...) {
		err = errors.Join(err, templates.ExecuteTemplate(&text, name+".tmpl", nil))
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

// loadPage joins the saved parts. The oldest part defines the run.
func loadPage(dir string, names []string) (*page, error) {
	p, runs := &page{figures: new(report.Report), failed: map[string]string{}}, map[string]report.Run{}
	for _, name := range names {
		s, err := readSaved(dir, name)
		if errors.Is(err, os.ErrNotExist) {
			p.failed[name] = "it was not measured"
			continue
		} else if err != nil {
			return nil, err
		}
		all := p.figures
		runs[name] = s.Report.Run
		if all.Run.ID == "" || s.Report.Run.Started.Before(all.Run.Started) {
			all.Run, p.rounds = s.Report.Run, s.Rounds
		}
		all.Tables, all.Curves = append(all.Tables, s.Report.Tables...), append(all.Curves, s.Report.Curves...)
		p.failed[name] = s.Error
	}
	if len(runs) == 0 {
		return nil, fmt.Errorf("%s has no saved measurements: run make bench first", dir)
	}
	for _, name := range names {
		if run, ok := runs[name]; ok && run.ID != p.figures.Run.ID {
			p.addRepeated(name, run)
		}
	}
	return p, nil
}

func (p *page) addRepeated(part string, run report.Run) {
	at := slices.IndexFunc(p.repeated, func(l laterRun) bool { return l.run.ID == run.ID })
	if at < 0 {
		at = len(p.repeated)
		p.repeated = append(p.repeated, laterRun{run: run})
	}
	p.repeated[at].parts = append(p.repeated[at].parts, part)
}

func (p *page) describeRun() string {
	text := fmt.Sprintf("Measured by `make bench` on %s.", p.figures.Run)
	var later []string
	for _, run := range p.repeated {
		later = append(later, run.String())
	}
	if len(later) > 0 {
		text += " These parts are from later runs: " + strings.Join(later, "; ") + "."
	}
	return text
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
	case slices.ContainsFunc(summary, func(c comparison) bool { return c.ratio().isSame(at) }):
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
