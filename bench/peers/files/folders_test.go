package files

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/doorward/doorward/bench/measure"
)

func must(b *testing.B, err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}

// addLiveFolders returns a versioned bucket whose folders below live/ have one object each.
func addLiveFolders(b *testing.B, s *Server) *Server {
	s, err := s.AddVersionedBucket(b.Context())
	must(b, err)
	for n := range 1000 {
		must(b, s.Send(b.Context(), 0, http.MethodPut, fmt.Sprintf("/live/%d/part", n), []byte("x")))
	}
	return s
}

// addDeadFolders adds folders below dead/ that have one delete marker each.
func addDeadFolders(b *testing.B, s *Server) {
	must(b, s.Send(b.Context(), 0, http.MethodPut, "/dead/0/part", []byte("x")))
	must(b, s.Send(b.Context(), 0, http.MethodDelete, "/dead/0/part", nil))
	for n := 1; n < 20_000; n++ {
		must(b, s.LinkObjects("dead/0", fmt.Sprint("dead/", n), 1))
	}
}

// listFolders returns the CPU time of one page in milliseconds.
func listFolders(b *testing.B, s *Server, prefix string, want int) float64 {
	before, err := s.ReadCPUTime()
	must(b, err)
	var page strings.Builder
	must(b, s.Do(b.Context(), Request{Method: http.MethodGet, Path: "?list-type=2&delimiter=%2F&prefix=" + prefix + "%2F"}, &page))
	after, err := s.ReadCPUTime()
	must(b, err)
	if got := strings.Count(page.String(), "<CommonPrefixes>"); got != want {
		b.Fatalf("%s lists %d folders below %s, want %d", filepath.Base(s.dir), got, prefix, want)
	}
	return (after - before).Seconds() * 1000
}

// BenchmarkFolders compares the gateway and the built-in server with MinIO, in alternating rounds. It needs `make build builtin-s3`.
func BenchmarkFolders(b *testing.B) {
	const programs = "../../../bin/"
	if _, err := os.Stat(programs + "minio"); err != nil {
		b.Skip("NOT MEASURED: run `make minio`")
	}
	stacks, err := NewStacks(b.TempDir())
	must(b, err)
	b.Cleanup(func() { stacks.Close() })
	own, err := stacks.StartBuiltIn(b.Context(), programs+"doorward", "built-in")
	must(b, err)
	peer, err := stacks.StartMinIO(b.Context(), programs+"minio")
	must(b, err)
	own, peer = addLiveFolders(b, own), addLiveFolders(b, peer)
	addDeadFolders(b, own) // MinIO would list them, and so stop after one page
	var live, ratios, dead []float64
	for range 11 {
		spent := listFolders(b, own, "live", 1000)
		live = append(live, spent)
		ratios = append(ratios, spent/listFolders(b, peer, "live", 1000))
		dead = append(dead, listFolders(b, own, "dead", 0))
	}
	b.ReportMetric(measure.Median(live), "live-CPU-ms")
	b.ReportMetric(measure.Median(ratios), "live/MinIO")
	b.ReportMetric(measure.Median(dead), "dead-CPU-ms")
}
