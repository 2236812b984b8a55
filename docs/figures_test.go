package docs

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/manual"
)

// TestReferenceFigures holds the headline figures of the README to the tables of the results
// that they are from.
func TestReferenceFigures(t *testing.T) {
	readme, results := text(t, "../README.md"), text(t, "../bench/RESULTS.md")
	_, rest, found := strings.Cut(readme, "## Performance\n\n| | |\n|---|--:|\n")
	rows, _, ends := strings.Cut(rest, "\n\n")
	if !found || !ends {
		t.Fatal("README.md has no table of figures")
	}
	stackRatio := func(row string, column int) string {
		return fmt.Sprintf(`(?s)## The whole stack.*?\n\| %s \|(?: [^|]+ \|){%d} ([^|]+) \|`, row, column)
	}
	sources := map[string]string{
		"slowest console page with 5,000 users, node CPU time":             `\| slowest console page, node CPU time \| ([^|]+) \|`,
		"policy decision, 1,000 statements":                                `\| 1000 \| ([^|]+) \| 0 \|`,
		"whole request: signature, operation, decision":                    `\| end to end; 1000 statements \| ([^|]+) \|`,
		"decisions over the socket, two processors":                        `\| batch \| 4 \| ([^|]+) \|`,
		"gateway CPU time for a GET of 4 KiB, with TLS and the access log": `\| gateway CPU time per GET of 4 KiB, [^|]+ \| ([^|]+) \|`,
		"the same for nginx, which only forwards the request":              `\| gateway CPU time per GET of 4 KiB, [^|]+ \| [^|]+ \| nginx \| ([^|]+) \|`,
		"gateway and built-in S3 server, CPU time ÷ MinIO's: GET of 4 KiB": stackRatio("GET of 4 KiB", 3),
		"the same for a PUT of 4 KiB":                                      stackRatio("PUT of 4 KiB", 3),
		"the same for a PUT of 32 MiB":                                     stackRatio("PUT of 32 MiB", 3),
		"the same for a versioned overwrite of 4 KiB":                      stackRatio("versioned overwrite of 4 KiB", 2),
		"sidecar memory for each of a million access keys":                 `\| 1000000 keys \| [^|]+ s \| ([^|]+ B) \|`,
		"write downtime after the leader is killed, 99th percentile":       `\| leader killed, until a write \|(?: [^|]+ \|){3} ([^|]+) \|`,
	}
	figures := regexp.MustCompile(`(?m)^\| (.+) \| (.+) \|$`).FindAllStringSubmatch(rows, -1)
	if len(figures) != len(sources) {
		t.Errorf("README.md has %d figures, want %d", len(figures), len(sources))
	}
	right := rows
	for _, figure := range figures {
		measured := regexp.MustCompile(sources[figure[1]]).FindStringSubmatch(results)
		if len(measured) < 2 {
			t.Fatalf("bench/RESULTS.md has no figure for %s", figure[1])
		}
		right = strings.Replace(right, figure[0], "| "+figure[1]+" | "+measured[1]+" |", 1)
	}
	manual.Page(t, "../README.md", strings.Replace(readme, rows, right, 1))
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
