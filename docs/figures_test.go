package docs

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/manual"
)

// headlines are the rows of the README's table. Each figure is a cell of the results.
var headlines = []struct {
	name, peer   string
	ours, theirs cell
	unit         string
}{
	{"upload a new 4 KiB object", "MinIO", cell{manyClients, "PUT of 4 KiB to a new key", "built-in"}, cell{manyClients, "PUT of 4 KiB to a new key", "MinIO"}, ""},
	{"download a 4 KiB object", "MinIO", cell{manyClients, "GET of 4 KiB", "built-in"}, cell{manyClients, "GET of 4 KiB", "MinIO"}, ""},
	{"upload a new version of a 4 KiB object", "MinIO", cell{manyClients, "versioned overwrite of 4 KiB", "built-in"}, cell{manyClients, "versioned overwrite of 4 KiB", "MinIO"}, ""},
	{"stay idle with 300,000 objects in 30 buckets", "MinIO", cell{"`idle`", "Doorward", "% of one core"}, cell{"`idle`", "MinIO", "% of one core"}, "% of a core"},
	{"forward a 4 KiB download from your own S3 server", "nginx", cell{deployed, loggedGet, "gateway"}, cell{deployed, loggedGet, "nginx"}, ""},
	{"check a request against 1,000 policy statements", "OPA", cell{"`policies`", "1000", "Doorward"}, cell{"`policies`", "1000", "OPA"}, ""},
}

const (
	manyClients = "`stack/32`"
	deployed    = "`deployed`"
	loggedGet   = "GET of 4 KiB, with TLS and the access log"
)

// cell is in the first row of its name that follows a text in the same section.
type cell struct{ after, row, column string }

func (c cell) find(results, unit string) string {
	_, rest, _ := strings.Cut(results, c.after)
	section, _, _ := strings.Cut(rest, "\n## ")
	for table := range strings.SplitSeq(section, "\n\n") {
		rows := strings.Split(table, "\n")
		column := slices.Index(strings.Split(rows[0], "|"), " "+c.column+" ")
		for _, row := range rows {
			if column >= 0 && strings.HasPrefix(row, "| "+c.row+" |") {
				return strings.TrimSpace(strings.Split(row, "|")[column]) + unit
			}
		}
	}
	return "not measured"
}

// TestReferenceFigures copies the README's table from the results.
func TestReferenceFigures(t *testing.T) {
	const heading = "| CPU time to | Doorward | compared with | |\n|---|--:|---|--:|"
	readme, results := text(t, "../README.md"), text(t, "../bench/RESULTS.md")
	before, rest, found := strings.Cut(readme, heading)
	_, after, ends := strings.Cut(rest, "\n\n")
	if !found || !ends {
		t.Fatal("README.md has no table of figures")
	}
	table := heading
	for _, h := range headlines {
		table += fmt.Sprintf("\n| %s | %s | %s | %s |", h.name, h.ours.find(results, h.unit), h.peer, h.theirs.find(results, h.unit))
	}
	manual.Page(t, "../README.md", before+table+"\n\n"+after)
}

// TestReferenceFiguresOfSizing copies the sizing table from the results.
func TestReferenceFiguresOfSizing(t *testing.T) {
	_, section, _ := strings.Cut(text(t, "../bench/RESULTS.md"), "## A store that is in use")
	table := "| | 5,000 users, 2,000 buckets | ten times the identities and buckets |\n|---|--:|--:|\n"
	for _, name := range []string{
		"node memory", "node memory, live heap", "node memory, peak while serving", "node memory, peak during import and undo", "sidecar memory, peak", "node disk",
		"restart just before a snapshot",
	} {
		row := regexp.MustCompile(`(?m)^\| ` + name + ` \| [^|]+ \| [^|]+ \|\n`).FindString(section)
		if row == "" {
			t.Fatalf("bench/RESULTS.md has no figures for %s", name)
		}
		table += row
	}
	manual.Part(t, "sizing.md", "sizing", table)
}

func text(t *testing.T, name string) string {
	t.Helper()
	content, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}
