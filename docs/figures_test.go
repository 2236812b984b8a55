package docs

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/doorward/doorward/bench/report"
	"github.com/doorward/doorward/internal/manual"
)

// headlines are the rows of the README's table. Each figure is one of the committed measurements.
var headlines = []struct {
	name, peer   string
	ours, theirs cell
}{
	{"CPU time to verify and authorize a signed request, with 1,000 statements", "MinIO's libraries", cell{"requests", "end to end; 1000 statements", cpuTime}, cell{"requests", "minio-go signer, then minio/pkg policy; 1000 statements", cpuTime}},
	{"CPU time of a decision over the Unix socket, with 100 statements", "OPA", cell{"decision", "CPU time", "Doorward"}, cell{"decision", "CPU time", "OPA"}},
	{"IAM changes on three nodes, from 128 clients", "etcd, a connection for each client", cell{"write", changes, "Doorward"}, cell{"write", changes, "etcd"}},
	{"the same", "etcd, 32 shared connections", cell{"write", changes, "Doorward"}, cell{"write", changes, "etcd, shared"}},
	{"median time from killing the leader to the next write", "etcd", cell{"failover/etcd", outage, "Doorward"}, cell{"failover/etcd", outage, "etcd"}},
	{"whole stack: CPU time of a 4 KiB download", "MinIO", cell{"stack/32", "GET of 4 KiB", "built-in"}, cell{"stack/32", "GET of 4 KiB", "MinIO"}},
	{"whole stack: CPU time of a versioned delete", "MinIO", cell{"stack/32", "versioned DELETE of 4 KiB", "built-in"}, cell{"stack/32", "versioned DELETE of 4 KiB", "MinIO"}},
}

const (
	cpuTime = "processor time"
	changes = "CreateUser, 128 writers"
	outage  = "median time until a write"
)

// cell is a figure in bench/measurements. The name of its table begins with that of the file.
type cell struct{ table, row, column string }

func (c cell) read(t *testing.T) string {
	t.Helper()
	part, _, _ := strings.Cut(c.table, "/")
	var saved struct{ Report report.Report }
	if err := json.Unmarshal([]byte(text(t, "../bench/measurements/"+part+".json")), &saved); err != nil {
		t.Fatal(err)
	}
	for _, row := range cmp.Or(saved.Report.Find(c.table), &report.Table{}).Rows {
		for _, f := range row.Figures {
			if row.Name == c.row && f.Name == c.column {
				return f.String()
			}
		}
	}
	t.Fatalf("%v is not measured", c)
	return ""
}

// TestReferenceFigures copies the README's table from the measurements.
func TestReferenceFigures(t *testing.T) {
	const heading = "| | Doorward | compared with | |\n|---|--:|---|--:|"
	before, rest, found := strings.Cut(text(t, "../README.md"), heading)
	_, after, ends := strings.Cut(rest, "\n\n")
	if !found || !ends {
		t.Fatal("README.md has no table of figures")
	}
	table := heading
	for _, h := range headlines {
		table += fmt.Sprintf("\n| %s | %s | %s | %s |", h.name, h.ours.read(t), h.peer, h.theirs.read(t))
	}
	manual.Page(t, "../README.md", before+table+"\n\n"+after)
}

// TestReferenceFiguresOfSizing copies the sizing table from the measurements.
func TestReferenceFiguresOfSizing(t *testing.T) {
	table := "| | 5,000 users, 2,000 buckets | ten times the identities and buckets |\n|---|--:|--:|\n"
	addRow := func(from, name string) {
		table += fmt.Sprintf("| %s | %s | %s |\n", name, cell{from, name, "usual"}.read(t), cell{from, name, "tenfold"}.read(t))
	}
	for _, name := range []string{
		"node memory", "node memory, live heap", "node memory, peak while serving", "node memory, peak during import and undo", "sidecar memory, peak", "node disk",
	} {
		addRow("used/sizing", name)
	}
	addRow("used/summary", "restart just before a snapshot")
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

// TestReferenceFiguresOfCaches copies the memory of cached policies from the measurements.
func TestReferenceFiguresOfCaches(t *testing.T) {
	table := "| in use at the host | live heap |\n|---|--:|\n"
	for _, row := range []string{
		"a bucket policy of ten statements", "a user in 2 groups", "a user in 20 groups", "a user in 200 groups", "a session with its own policy",
	} {
		table += fmt.Sprintf("| %s | %s |\n", row, cell{"caches/memory", row, "memory"}.read(t))
	}
	manual.Part(t, "sizing.md", "caches", table)
}
