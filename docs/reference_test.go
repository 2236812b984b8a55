package docs

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/manual"
)

var (
	metricPrefix = regexp.MustCompile(`prometheus\.NewDesc\("(doorward_\w+)"\+name`)
	metricOfFile = regexp.MustCompile(`= \w+\("(\w+)", "([^"]+)"((?:, "\w+")*)\)`)
	metricOpts   = regexp.MustCompile(`Name: "(doorward_\w+)", Help: "([^"]+)"`)
	alert        = regexp.MustCompile(`- alert: (\w+)\n +expr: (.+)\n(?: +for: (\w+)\n)? +annotations:\n +summary: "?(.+?)"?\n`)
)

// TestReferenceListsTheMetrics holds docs/reference/metrics.md to the metrics of the
// source, and to the alerts that ship.
func TestReferenceListsTheMetrics(t *testing.T) {
	var metrics strings.Builder
	metrics.WriteString("| metric | labels | meaning |\n|---|---|---|\n")
	for _, source := range sources(t) {
		text, err := os.ReadFile(source)
		if err != nil {
			t.Fatal(err)
		}
		if prefix := metricPrefix.FindSubmatch(text); prefix != nil {
			for _, m := range metricOfFile.FindAllSubmatch(text, -1) {
				labels := strings.TrimPrefix(strings.ReplaceAll(string(m[3]), `"`, ""), ", ")
				fmt.Fprintf(&metrics, "| `%s%s` | %s | %s |\n", prefix[1], m[1], labels, m[2])
			}
		}
		for _, m := range metricOpts.FindAllSubmatch(text, -1) {
			fmt.Fprintf(&metrics, "| `%s` | | %s |\n", m[1], m[2])
		}
	}
	manual.Part(t, "reference/metrics.md", "metrics", metrics.String())

	rules, err := os.ReadFile("../deploy/prometheus/alerts.yml")
	if err != nil {
		t.Fatal(err)
	}
	var alerts strings.Builder
	alerts.WriteString("| alert | if | for | meaning and action |\n|---|---|---|---|\n")
	found := alert.FindAllStringSubmatch(string(rules), -1)
	filledIn := strings.NewReplacer("{{ $labels.instance }}", "INSTANCE", "{{ $labels.directory }}", "DIRECTORY", "{{ $labels.code }}", "CODE", "{{ $labels.bucket }}", "BUCKET", "{{ $value }}", "NUMBER", "{{ $value | humanizeDuration }}", "TIME", "{{ $value | humanizePercentage }}", "PERCENT")
	for _, a := range found {
		fmt.Fprintf(&alerts, "| %s | `%s` | %s | %s |\n", a[1], a[2], a[3], filledIn.Replace(a[4]))
	}
	if want := strings.Count(string(rules), "- alert:"); len(found) != want {
		t.Errorf("%d alerts of %d were read", len(found), want)
	}
	manual.Part(t, "reference/metrics.md", "alerts", alerts.String())
}

// TestArchitectureIsAShortMap requires a row for each top-level folder, and at most 1,200 words.
func TestArchitectureIsAShortMap(t *testing.T) {
	page := text(t, "../ARCHITECTURE.md")
	if words := len(strings.Fields(page)); words > 1200 {
		t.Errorf("ARCHITECTURE.md has %d words", words)
	}
	folders := map[string]bool{}
	for _, source := range files(t, ".go") {
		folders[strings.Split(filepath.ToSlash(source), "/")[1]] = true
	}
	for folder := range folders {
		if !strings.Contains(page, "\n| `"+folder+"` | ") {
			t.Errorf("ARCHITECTURE.md has no row for %s", folder)
		}
	}
}
