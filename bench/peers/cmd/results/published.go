package main

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
)

const (
	sectionStart   = "\n## "
	reasonsHeading = "\n### Why targets are missed\n\n"
	laterRuns      = " A section that was measured later names its own run."
)

var runLine = regexp.MustCompile("(?m)^Measured by `make bench`.*$")

// writePage writes RESULTS.md from the saved measurements. A part without any keeps its published figures.
func writePage(figures string) error {
	text, failed := render(figures, ".", names())
	if text == "" {
		return failed
	}
	var runs []string
	var incomplete error
	for _, name := range names() {
		s, err := readSaved(figures, name)
		if err != nil { // render has rejected every error but a missing file
			runs = append(runs, "")
			continue
		}
		runs = append(runs, s.Report.Run.String())
		if s.Error != "" {
			incomplete = fmt.Errorf("RESULTS.md is unchanged, because part %s failed: %s", name, s.Error)
		}
	}
	if !slices.Contains(runs, "") {
		return errors.Join(failed, os.WriteFile("RESULTS.md", []byte(text), 0o644))
	}
	if incomplete != nil {
		return incomplete
	}
	published, err := os.ReadFile("RESULTS.md")
	if err != nil {
		return err
	}
	return os.WriteFile("RESULTS.md", []byte(keepPublished(text, string(published), runs)), 0o644)
}

// keepPublished completes a page with the sections and rows of the published page for which there are no saved measurements.
// runs describes the measurement of each part, in the order of their sections.
func keepPublished(page, published string, runs []string) string {
	sections, old := strings.Split(page, sectionStart), strings.Split(published, sectionStart)
	firstPart := len(sections) - len(runs)
	for i, section := range sections {
		before := findByPrefix(old, firstLine(section)+"\n")
		switch {
		case i < firstPart:
			sections[i] = keepRows(section, before)
		case runs[i-firstPart] != "":
			sections[i] += "\nMeasured on " + runs[i-firstPart] + ".\n"
		case before != "":
			sections[i] = before
		}
	}
	run := strings.TrimSuffix(runLine.FindString(published), laterRuns) + laterRuns
	return runLine.ReplaceAllLiteralString(strings.Join(sections, sectionStart), run)
}

// keepRows replaces the rows that were not measured, and lists the reasons of missed targets in the order of their rows.
func keepRows(section, published string) string {
	table, _, _ := strings.Cut(section, reasonsHeading)
	lines, old := strings.Split(table, "\n"), strings.Split(published, "\n")
	var reasons string
	for i, line := range lines {
		cells, source := strings.Split(line, " | "), strings.Split(section, "\n")
		if len(cells) > 1 && strings.Contains(line, "not measured") {
			start := cells[0] + " | "
			if strings.HasPrefix(section, "Targets\n") { // two targets can have the same name
				start += cells[1] + " | "
			}
			if row := findByPrefix(old, start); row != "" {
				lines[i] = row
				cells, source = strings.Split(row, " | "), old
			}
		}
		if strings.HasSuffix(lines[i], "**missed** |") {
			reasons += findByPrefix(source, "- **"+strings.TrimPrefix(cells[0], "| ")+"**: "+cells[2]+" instead of "+cells[1]) + "\n"
		}
	}
	if reasons != "" {
		reasons = reasonsHeading + reasons
	}
	return strings.Join(lines, "\n") + reasons
}

func findByPrefix(texts []string, prefix string) string {
	if i := slices.IndexFunc(texts, func(text string) bool { return strings.HasPrefix(text, prefix) }); i >= 0 {
		return texts[i]
	}
	return ""
}
