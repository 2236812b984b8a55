package quick

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
)

func TestOnlyCompleteBatchesAreCounted(t *testing.T) {
	const warmUp = "totals: 5\n"
	for _, row := range []struct {
		name     string
		profiles []string
		want     []float64 // nil for an error
	}{
		{"the warm-up is left out", []string{warmUp, "events: Ir\ntotals: 1200\n", "totals: 1100\n"}, []float64{1200, 1100}},
		{"callgrind has not found the end of any batch", nil, nil},
		{"the last batch is missing", []string{warmUp, "totals: 1200\n"}, nil},
		{"a batch has no instructions", []string{warmUp, "totals: 1200\n", "totals: 0\n"}, nil},
	} {
		t.Run(row.name, func(t *testing.T) {
			profile := filepath.Join(t.TempDir(), "profile")
			for i, text := range row.profiles {
				if err := os.WriteFile(profile+"."+strconv.Itoa(i+1), []byte(text), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			got, err := readBatches(profile)
			if !slices.Equal(got, row.want) || (err != nil) != (row.want == nil) {
				t.Errorf("got %v and the error %v, want %v", got, err, row.want)
			}
		})
	}
}
