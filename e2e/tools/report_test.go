package tools

import (
	"encoding/xml"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
)

// reportFile is where a test runner writes its results, in JUnit's XML format.
const reportFile = "report.xml"

type report struct {
	Suites []report `xml:"testsuite"`
	Cases  []struct {
		Name     string    `xml:"name,attr"`
		Failures []string  `xml:"failure"`
		Errors   []string  `xml:"error"`
		Skipped  *struct{} `xml:"skipped"`
	} `xml:"testcase"`
}

func (r report) results(t *testing.T) (results []result) {
	for _, inner := range r.Suites {
		results = append(results, inner.results(t)...)
	}
	for _, c := range r.Cases {
		failures := slices.Concat(c.Failures, c.Errors)
		switch {
		case len(failures) > 0:
			results = append(results, result{name: c.Name, failed: true, output: failures[0]})
		case c.Skipped != nil:
			t.Logf("%s skipped itself", c.Name)
		default:
			results = append(results, result{name: c.Name})
		}
	}
	return results
}

// runTests runs a test runner, which writes reportFile into its directory and exits with 1 if a test has failed.
func (p tool) runTests(t *testing.T, kind targetKind, runner *exec.Cmd) {
	t.Helper()
	output, err := runner.CombinedOutput()
	file := filepath.Join(runner.Dir, reportFile)
	if !exists(file) {
		t.Fatalf("%s wrote no report: %v\n%s", runner, err, output)
	}
	var r report
	check(t, xml.Unmarshal([]byte(readFile(t, file)), &r))
	results := r.results(t)
	hasFailure := slices.ContainsFunc(results, func(r result) bool { return r.failed })
	if err != nil && (!hasFailure || runner.ProcessState.ExitCode() != 1) {
		t.Errorf("%s: %v\n%s", runner, err, output)
	}
	p.checkResults(t, kind, results)
}
