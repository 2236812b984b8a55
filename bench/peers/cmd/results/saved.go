package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/doorward/doorward/bench/report"
)

// saved is the file of one part.
type saved struct {
	Took   time.Duration  `json:"took_ns"`
	Rounds int            `json:"rounds"`
	Error  string         `json:"error,omitempty"`
	Report *report.Report `json:"report"`
}

func savedFile(dir, part string) string { return filepath.Join(dir, part+".json") }

func readSaved(dir, part string) (s saved, err error) {
	text, err := os.ReadFile(savedFile(dir, part))
	if err != nil {
		return s, err
	}
	if err := json.Unmarshal(text, &s); err != nil {
		return s, fmt.Errorf("%s: %w", savedFile(dir, part), err)
	}
	if s.Report == nil {
		return s, fmt.Errorf("%s has no report", savedFile(dir, part))
	}
	return s, nil
}

func (s saved) write(dir, part string) error {
	text, err := json.Marshal(s)
	if err != nil {
		return err
	}
	return os.WriteFile(savedFile(dir, part), append(text, '\n'), 0o644)
}

// dropNonFinite removes the rows and points that JSON cannot hold, and returns an error that names the rows.
func dropNonFinite(r *report.Report) (err error) {
	isNonFinite := func(x float64) bool { return math.IsNaN(x) || math.IsInf(x, 0) }
	for _, t := range r.Tables {
		t.Rows = slices.DeleteFunc(t.Rows, func(row report.Row) bool {
			at := slices.IndexFunc(row.Figures, func(f report.Figure) bool { return isNonFinite(f.Value) })
			if at >= 0 {
				err = errors.Join(err, fmt.Errorf("%s, %s: %s is %v", t.Name, row.Name, row.Figures[at].Name, row.Figures[at].Value))
			}
			return at >= 0
		})
	}
	for i := range r.Curves {
		r.Curves[i].Points = slices.DeleteFunc(r.Curves[i].Points, func(at [2]float64) bool { return isNonFinite(at[0] + at[1]) })
	}
	return err
}
