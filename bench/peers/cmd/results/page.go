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

	// While measuring:
	rounds   int
	ctx      context.Context
	short    bool // a dry run
	doorward string
	programs string // the folder of the peers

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
		"table": p.table, "picture": p.picture, "summary": p.summary,
		"run": func() report.Run { return p.figures.Run },
	}).ParseFS(texts, "text/*.tmpl")
	if err != nil {
		return "", err
	}
	var text strings.Builder
	for _, part := range append([]part{{name: s.name}}, s.parts...) {
		name := part.name
		err = errors.Join(err, templates.ExecuteTemplate(&text, name+".tmpl", nil))
		if run, ok := p.runs[name]; ok && run.ID != p.figures.Run.ID {
			fmt.Fprintf(&text, "\n*From another run: %s, %d cores, %s, commit %s.*\n", run.Processor, run.Processors, run.Started.Format(time.DateOnly), run.Commit)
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
			all.Run = s.Report.Run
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

// details are the columns that only the saved measurements have.
var details = []string{"p90", "p99.9", "max", "failed"}

// table returns a table as Markdown, with all its rows, or nothing if it was not measured.
func (p *page) table(name string) string {
	t := p.figures.Find(name)
	if t == nil || len(t.Rows) == 0 {
		return ""
	}
	columns := listColumns(t)
	var b strings.Builder
	b.WriteString("| |")
	for _, column := range columns {
		fmt.Fprintf(&b, " %s |", label(column))
	}
	b.WriteString("\n|---|" + strings.Repeat("--:|", len(columns)) + "\n")
	for _, row := range t.Rows {
		fmt.Fprintf(&b, "| %s |", label(row.Name))
		for _, column := range columns {
			b.WriteString(formatCell(row, column) + " |")
		}
		b.WriteString("\n")
	}
	return b.String()
}

func listColumns(t *report.Table) (columns []string) {
	for _, row := range t.Rows {
		for _, f := range row.Figures {
			if !isQuartile(f) && !slices.Contains(details, f.Name) && !slices.Contains(columns, f.Name) {
				columns = append(columns, f.Name)
			}
		}
	}
	return columns
}

// formatCell returns the text of a cell after a space, or nothing if the row lacks the column.
func formatCell(row report.Row, column string) string {
	at := slices.IndexFunc(row.Figures, func(f report.Figure) bool { return f.Name == column && f.Unit != "" })
	if at < 0 {
		return ""
	}
	f := row.Figures[at]
	text := f.String()
	if f.Unit == report.Ratio && f.Value < 0.1 {
		text = fmt.Sprintf("%.2g", f.Value)
	}
	if c, ok := readComparison(row, f); ok {
		text = c.mark(text)
	}
	return " " + text
}
